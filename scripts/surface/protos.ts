/** Compares the proto files of two surfaces with `buf breaking`. */
import { spawnSync } from 'node:child_process';
import { command, root, workspaceEnv } from '../lib/workspace.mjs';
import type { Break } from './types/compare.ts';

const RULES = 'surface/proto-rules.yaml';
/** The exit status of buf if it has findings. */
const FINDINGS = 100;

/** Compiles all proto files of a checkout into the file `image`. */
export function buildImage(checkout: string, image: string): void {
  command('buf', ['build', checkout, '--exclude-source-info', '--output', image]);
}

/** Returns the findings of the rules. The text of a finding serves as its line. */
export function findProtoBreaks(recorded: string, later: string): Break[] {
  const args = ['breaking', later, '--against', recorded, '--config', RULES, '--error-format', 'json'];
  const { status, stdout, stderr, error } = spawnSync('buf', args, {
    cwd: root,
    env: workspaceEnv(),
    encoding: 'utf8',
  });
  if (status !== 0 && status !== FINDINGS) throw error ?? new Error(`buf breaking failed: ${stderr}`);
  return stdout
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as { readonly type: string; readonly message: string })
    .map(({ type, message }) => ({ line: `proto ${message}`, reason: `buf's rule ${type}` }));
}
