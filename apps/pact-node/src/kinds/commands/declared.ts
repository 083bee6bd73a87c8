/** The check and the command of a path. */
import {
  COMMANDS,
  DIRECTORY,
  type EDIT,
  type FILE,
  isPath,
  withHead,
  type ItemOf,
} from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../../bundle/bundle.ts';
import { checkJob, checkOf, isCheck, loadJob, runCommand, runJob } from '../../jobs/commands.ts';
import { loaderOf } from '../../jobs/loaders.ts';
import { groupedBy, type Scene } from '../../scene.ts';
import { exists } from '../../system/files.ts';
import type { GuardedRun } from '../../units/guard-environment.ts';
import { NotApplied } from '../kind.ts';
import { makeFolderOfSshd } from '../accounts/sshd.ts';

/** Moves the items of the type `commands` into the jobs of their paths. */
export function withCommands({ bundle }: Scene): Bundle {
  const byPath = groupedBy(COMMANDS.all(bundle.items), ({ path }) => path);
  const items = bundle.items
    .filter(({ type }) => type !== COMMANDS.type)
    .map((item) => {
      const isLoaded = item.type !== DIRECTORY.type && loaderOf(item.key) !== undefined;
      if (!(isLoaded || byPath.has(item.key)) || !isPath(item)) return item;
      const jobs = [...item.jobs];
      if (isLoaded) jobs.push(loadJob(item.key));
      for (const { commands } of byPath.get(item.key) ?? []) {
        const { check, run, timeout = 60, wait_for } = commands;
        if (check !== undefined) jobs.push(checkJob([timeout, ...check]));
        if (run !== undefined) jobs.push(runJob([timeout, ...run], wait_for));
      }
      return withHead(item, { jobs });
    });
  return { ...bundle, items };
}

/** Throws if a check of the item refuses the file `candidate`. An image with programs runs its own. */
export async function checkCandidate(
  run: GuardedRun,
  { jobs, isSecret }: ItemOf<typeof FILE | typeof EDIT>,
  candidate: string,
): Promise<void> {
  for (const check of new Set(jobs.filter(isCheck))) await runCheck(run, check, candidate, isSecret);
}

async function runCheck(run: GuardedRun, check: string, candidate: string, isSecret: boolean): Promise<void> {
  const { root, isRoot } = run.host;
  const isInside = root !== '' && isRoot && exists(`${root}/bin/sh`);
  const [seconds, ...words] = checkOf(check, isInside ? candidate.slice(root.length) : candidate);
  let printed = '';
  // The output can quote the file. The name of the candidate differs between nodes, and reports group equal texts.
  const shown = (output: string): string => {
    printed = output;
    return isSecret ? '' : `: ${output.replaceAll(/\S*\.pact-new-[\w-]*/gu, 'FILE')}`;
  };
  const attempt = (): ReturnType<typeof runCommand> =>
    runCommand(run, [seconds, ...(isInside ? ['chroot', root] : []), ...words], 'check', shown);
  let failure = await attempt();
  if (isRoot && (root === '' || isInside) && makeFolderOfSshd(root, printed)) failure = await attempt();
  if (failure !== undefined) throw new NotApplied(failure.reason);
}
