/** Checks that new scripts are TypeScript, and that new shell scripts pass ShellCheck. */
import { spawnSync } from 'node:child_process';
import { lstatSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { escapesTypeCheck, EXEMPT, isShell } from './lib/script-rules.ts';
import { command, root } from './lib/workspace.mjs';

const files = command('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'])
  .split('\0')
  .filter((file) => lstatSync(join(root, file), { throwIfNoEntry: false })?.isFile());

const findings = [...EXEMPT]
  .filter((file) => !files.includes(file))
  .map((file) => `${file}: no longer exists: remove it from scripts/lib/exempt-scripts.txt`);
const shellScripts: string[] = [];
for (const file of files.filter((each) => !EXEMPT.has(each))) {
  const text = readFileSync(join(root, file), 'utf8');
  if (escapesTypeCheck(file, text))
    findings.push(`${file}: the type check does not read it: write a .ts file`);
  if (isShell(file, text)) shellScripts.push(file);
}
for (const finding of findings) console.error(finding);

const { error, status } = spawnSync('shellcheck', ['--external-sources', '--', ...shellScripts], {
  cwd: root,
  stdio: 'inherit',
});
const isMissing = error !== undefined && 'code' in error && error.code === 'ENOENT';
if (isMissing) console.log('skipped: shell scripts (needs shellcheck: apt-get install shellcheck)');
process.exitCode = findings.length === 0 && (isMissing || status === 0) ? 0 : 1;
