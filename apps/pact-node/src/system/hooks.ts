/** Runs the programs that a site can provide in /etc/pact/hooks. */
import { uncheckedLinesIn } from '@pact-journal/boot-files/internal/protocol';
import { statOf } from './files.ts';
import type { Host } from './host.ts';
import type { ProgramOptions } from './programs.ts';

type HookName = 'idle' | 'health' | 'resume' | 'recover' | 'jobs' | 'undone' | 'observe' | 'restart';

export const OUTPUT_LENGTH_MAX = 800;

export const pathOf = ({ root }: Host, name: HookName): string => `${root}/etc/pact/hooks/${name}`;

export const hasHook = (host: Host, name: HookName): boolean => statOf(pathOf(host, name)) !== undefined;

export const failureOf = (name: HookName, status: number, output: string): string =>
  `the hook ${name} has ended with status ${String(status)}\n${output.slice(-OUTPUT_LENGTH_MAX)}`.trimEnd();

/** `failure` has the status and the end of the output. `unchecked` has the lines in which the hook names what it could not check. */
export async function runHook(
  host: Host,
  name: HookName,
  options: ProgramOptions = {},
  args: readonly string[] = [],
): Promise<{ readonly failure?: string; readonly unchecked?: readonly string[] }> {
  if (!hasHook(host, name)) return {};
  const { status, output } = await host.programs.run(pathOf(host, name), args, {
    ...options,
    onlyTail: true,
  });
  return status === 0
    ? { unchecked: uncheckedLinesIn(output) }
    : { failure: failureOf(name, status, output) };
}
