/** Runs a hook: the built-in one for Slurm if the node has that setting, and the site's program in /etc/pact/hooks. Both must succeed. */
import { uncheckedLinesIn } from '@pact-journal/boot-files/internal/protocol';
import { SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import type { SlurmHooks } from './slurm/hooks.ts';
import { makePrivateFolder, readText, removeFile, statOf, writeFile } from './system/files.ts';
import type { HookName, HookOptions } from './system/hook-names.ts';
import type { Host } from './system/host.ts';
import type { ProgramOptions, ProgramResult } from './system/programs.ts';

export const OUTPUT_LENGTH_MAX = 800;

export const pathOf = ({ root }: Host, name: HookName): string => `${root}/etc/pact/hooks/${name}`;

export const hasSiteHook = (host: Host, name: HookName): boolean => statOf(pathOf(host, name)) !== undefined;

/** A copy of the settings, so that a change that turns the support off does not leave the node drained. */
const drainedWith = ({ state }: Host): string => `${state}/drained-slurm`;

const slurmSettings = (host: Host, name?: HookName): string | undefined =>
  readText(host.root + SLURM_PATH) ?? (name === 'resume' ? readText(drainedWith(host)) : undefined);

export const hasHook = (host: Host, name: HookName): boolean =>
  hasSiteHook(host, name) || slurmSettings(host, name) !== undefined;

/** Returns undefined if the support for Slurm is off. */
export async function slurmHooksOf(host: Host, name?: HookName): Promise<SlurmHooks | undefined> {
  const settings = slurmSettings(host, name);
  return settings === undefined
    ? undefined
    : new (await import('./slurm/hooks.ts')).SlurmHooks(host, settings);
}

/** Returns the header `pact-slurm`, or undefined if the node has no Slurm support. */
export async function slurmNamesOf(host: Host): Promise<string | undefined> {
  const settings = host.isLive ? slurmSettings(host) : undefined;
  return settings === undefined
    ? undefined
    : (await import('./slurm/own-names.ts')).namesHeader(host, settings);
}

async function callSlurm(
  host: Host,
  name: HookName,
  options: HookOptions,
  args: readonly string[],
): Promise<ProgramResult | undefined> {
  const hooks = await slurmHooksOf(host, name);
  if (hooks !== undefined && name === 'idle') {
    makePrivateFolder(host.state);
    writeFile(drainedWith(host), slurmSettings(host) ?? '');
  }
  const result = await hooks?.run(name, args, options);
  if (name === 'resume' && result?.status === 0) removeFile(drainedWith(host));
  return result;
}

/** Returns the first failure, or else the joined output. Returns undefined if the node has no such hook. */
export async function callHook(
  host: Host,
  name: HookName,
  options: HookOptions = {},
  args: readonly string[] = [],
): Promise<ProgramResult | undefined> {
  const calls = [
    () => callSlurm(host, name, options, args),
    async () => (hasSiteHook(host, name) ? host.programs.run(pathOf(host, name), args, options) : undefined),
  ];
  let joined: ProgramResult | undefined;
  // The site's `idle` and `resume` both run while Slurm has the node drained.
  for (const call of name === 'resume' || name === 'recover' ? calls.reverse() : calls) {
    const result = await call();
    if (result === undefined) continue;
    const { stdout = '', output = '' } = joined ?? {};
    if (result.status !== 0) return { ...result, stdout: stdout + result.stdout };
    joined = { status: 0, stdout: stdout + result.stdout, output: output + result.output };
  }
  return joined;
}

export const failureOf = (name: HookName, status: number, output: string): string =>
  `the hook ${name} has ended with status ${String(status)}\n${output.slice(-OUTPUT_LENGTH_MAX)}`.trimEnd();

/** `failure` has the status and the end of the output. `unchecked` has the lines in which the hook names what it could not check. */
export async function runHook(
  host: Host,
  name: HookName,
  options: ProgramOptions = {},
  args: readonly string[] = [],
): Promise<{ readonly failure?: string; readonly unchecked?: readonly string[] }> {
  const result = await callHook(host, name, { ...options, onlyTail: true }, args);
  if (result === undefined) return {};
  const { status, output } = result;
  return status === 0
    ? { unchecked: uncheckedLinesIn(output) }
    : { failure: failureOf(name, status, output) };
}
