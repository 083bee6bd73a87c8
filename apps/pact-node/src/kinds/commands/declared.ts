/** The check and the command of a path. A job has the whole command, so it can still run after its declaration has ended. */
import { existsSync } from 'node:fs';
import type { Bundle, BundleItem } from '../../bundle/bundle.ts';
import { itemFrom } from '../../bundle/derived.ts';
import type { Host } from '../../system/host.ts';
import { failureOf, runProgram } from '../../system/programs.ts';
import { NotApplied } from '../kind.ts';
import { loaderOf } from './loaders.ts';

type TimedCommand = readonly [seconds: number, ...words: string[]];

interface PathCommands {
  readonly check?: readonly string[];
  readonly run?: readonly string[];
  readonly timeout?: number;
}

const CHECK = 'check/';

const encoded = (command: TimedCommand): string => Buffer.from(JSON.stringify(command)).toString('base64url');
const decoded = (text: string): TimedCommand =>
  JSON.parse(Buffer.from(text, 'base64url').toString()) as TimedCommand;

export const isCommandJob = (job: string): boolean => job.startsWith('run/') || job.startsWith('load/');
/** A check stands among the jobs of a line, because it is no part of the item's version. */
export const isCheck = (job: string): boolean => job.startsWith(CHECK);

/** Returns the job that runs a check on the file that is already in place. */
export function checkInPlace(check: string, path: string): string {
  const [seconds, ...words] = decoded(check.slice(CHECK.length));
  return `run/${encoded([seconds, ...words.map((word) => word.split('%s').join(path))])}`;
}

/** Moves the items of the type `commands` into the jobs of their paths. */
export function withCommands(bundle: Bundle, isPath: (item: BundleItem) => boolean): Bundle {
  const byPath = new Map(
    bundle.items
      .filter(({ type }) => type === 'commands')
      .map(({ args: [path, json = ''] }) => [path, JSON.parse(json) as PathCommands]),
  );
  const items = bundle.items
    .filter(({ type }) => type !== 'commands')
    .map((item) => {
      const [path = ''] = item.args;
      const isLoaded = item.type !== 'directory' && loaderOf(path) !== undefined;
      if (!(isLoaded || byPath.has(path)) || !isPath(item)) return item;
      const { check, run, timeout = 60 } = byPath.get(path) ?? {};
      const jobs = [...item.jobs];
      if (isLoaded) jobs.push(`load/${encodeURI(path)}`);
      if (check !== undefined) jobs.push(CHECK + encoded([timeout, ...check]));
      if (run !== undefined) jobs.push(`run/${encoded([timeout, ...run])}`);
      return itemFrom({ ...item, jobs });
    });
  return { ...bundle, items };
}

/** Returns undefined if the job has nothing to do. */
export function commandOfJob(verb: string, target: string): TimedCommand | undefined {
  if (verb === 'run') return decoded(target);
  const words = loaderOf(decodeURI(target))?.(decodeURI(target));
  return words && [120, ...words];
}

/** Returns the reason if the command fails. */
export async function runCommand(
  [seconds, program = '', ...args]: TimedCommand,
  what = 'command',
): Promise<string | undefined> {
  const result = await runProgram(program, args, {
    timeoutMs: 1_000 * seconds,
    onlyTail: true,
    isForSystem: true,
  });
  if (result.status === 0) return undefined;
  return `failed: the ${what} ${result.status === 124 ? `did not end within ${String(seconds)} s` : `has ended with status ${String(result.status)}: ${failureOf(result)}`}`;
}

/** Throws if the item's check refuses the file `candidate`. An image with programs runs its own. */
export async function checkCandidate(
  { root, isRoot }: Host,
  { jobs, args }: BundleItem,
  candidate: string,
): Promise<void> {
  const check = jobs.find(isCheck);
  if (check === undefined) return;
  const [seconds, ...words] = decoded(check.slice(CHECK.length));
  const isInside = root !== '' && isRoot && existsSync(`${root}/bin/sh`);
  const filled = words.map((word) =>
    word.split('%s').join(isInside ? candidate.slice(root.length) : candidate),
  );
  const failure = await runCommand([seconds, ...(isInside ? ['chroot', root] : []), ...filled], 'check');
  // The output can quote the file.
  if (failure !== undefined && args[4] === 'secret')
    throw new NotApplied(failure.replace(/(?<=status \d+).*/u, ''));
  // The name of the candidate differs between nodes, and reports group equal texts.
  if (failure !== undefined) throw new NotApplied(failure.replaceAll(/\S*\.pact-new-[\w-]*/gu, 'FILE'));
}
