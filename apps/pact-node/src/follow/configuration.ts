/** Takes a download as the configuration of this node. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { historyIn, VERSION_PATH } from '@pact-journal/boot-files/internal/protocol';
import { converge, type ConvergeOptions } from '../apply/converge.ts';
import type { RunOutcome } from '../apply/outcome.ts';
import type { Bundle } from '../bundle/bundle.ts';
import type { Download } from '../bundle/read.ts';
import { loadStored, storeBundle } from '../bundle/store.ts';
import { messageOf, say } from '../messages.ts';
import { readLines } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { withLock } from '../system/lock.ts';
import { noteForBoot } from './boot-guard.ts';
import { gpuDifferences } from './gpus.ts';
import { saveNetwork } from './network/snapshot.ts';
import { beginTrial, inForce, loadTrials, runsUnits, saveTrials, withheldDifferences } from './trial.ts';
import { renumberEntries } from './renumber.ts';

export interface ApplyOptions {
  readonly task: 'follow' | 'correct';
  /** 0 if the node should not go back by itself. */
  readonly confirmSeconds: number;
  /** The stored bundle, if the caller has read it already. */
  readonly stored?: Download | undefined;
  readonly accepts?: ConvergeOptions['accepts'];
  readonly askJournal?: ConvergeOptions['askJournal'];
}

export const numberIn = (path: string): number | undefined => readLines(path).map(Number)[0];

/** Returns the entry with which the node has got its first configuration, if it has booted from a clean image. */
export const firstEntry = ({ run }: Host): number | undefined => numberIn(`${run}/fresh`);

/** Returns the rollout whose change the node has. */
export const appliedRollout = ({ state }: Host): number | undefined => numberIn(`${state}/rollout`);

/** Leaves out the changes that have cut the node off. The caller holds the lock. */
export async function runBundle(host: Host, bundle: Bundle, options: ConvergeOptions): Promise<RunOutcome> {
  const trials = loadTrials(host);
  const outcome = await converge(host, inForce(bundle, trials), options);
  const gpus = await gpuDifferences(host, bundle.header);
  return { ...outcome, differences: [...withheldDifferences(trials), ...outcome.differences, ...gpus] };
}

function noteRollout(host: Host, id: number | undefined): void {
  if (id === appliedRollout(host)) return;
  try {
    if (id === undefined) rmSync(`${host.state}/rollout`);
    else writeFileSync(`${host.state}/rollout`, `${String(id)}\n`);
  } catch {
    // The run reports that it cannot write.
  }
}

/** The hook `undone` is due. */
function noteUndo({ run }: Host, sequence: number): void {
  try {
    writeFileSync(`${run}/undone`, `${String(sequence)}\n`);
  } catch (error) {
    // The undo itself matters more.
    say(`cannot schedule the hook undone: ${messageOf(error)}`);
  }
}

const declarationsOf = ({ items }: Bundle): string =>
  items
    .flatMap(({ line, name }) => (name === '' ? [] : line))
    .sort()
    .join('\n');

function noticeRestore(host: Host, before: Bundle | undefined, { header }: Bundle): void {
  if (before === undefined) {
    // An administrator deletes the stored bundle to move the node to another journal.
    if (!existsSync(`${host.state}/records.json`)) return;
  } else {
    const [old, present] = [historyIn(before.header.stamp), historyIn(header.stamp)];
    if (old === undefined || present === undefined || old === present) return;
    say(`the journal was restored or replaced: continuing with its entry ${String(header.sequence)}`);
  }
  try {
    renumberEntries(host, header.sequence, header.rollout?.id);
  } catch (error) {
    // A full or read-only disk must not keep the abandoned configuration in place.
    say(`cannot update the stored entry numbers: ${messageOf(error)}`);
  }
}

/** In an emergency, administrators repair the node by hand, so only a node that has no configuration at all is changed. */
export function applyDownload(
  host: Host,
  { bytes, bundle }: Download,
  options: ApplyOptions,
): Promise<RunOutcome> {
  const { mode, sequence, rollout } = bundle.header;
  const { task, confirmSeconds: seconds, askJournal } = options;
  const isBoot = host.isBooting || host.isOffline;
  return withLock(host, 'lock', async () => {
    const stored = (options.stored ?? loadStored(host))?.bundle;
    noticeRestore(host, stored, bundle);
    const before = stored ?? bundle;
    const trials = loadTrials(host);
    const begun = beginTrial(trials, before, bundle, {
      seconds,
      isBoot,
      releases: task === 'correct' && !isBoot,
    });
    if (begun !== trials) {
      if (host.hasSystemd && !isBoot && begun.open?.items.some(runsUnits) === true)
        await saveNetwork(host, sequence);
      saveTrials(host, begun);
    }
    if (seconds > 0)
      noteForBoot(
        host,
        begun.open?.items === trials.open?.items ? undefined : begun.open,
        bundle.header.reboot,
      );
    storeBundle(host, bytes);
    const isClean = !existsSync(host.root + VERSION_PATH);
    if (mode === 'emergency' && !(isBoot && (isClean || existsSync(`${host.run}/fresh`)))) {
      say('this node has an emergency, so nothing is changed');
      return runBundle(host, bundle, { task: 'look' });
    }
    if (isClean) writeFileSync(`${host.run}/fresh`, `${String(sequence)}\n`);
    // The end of a rollout changes the node only if it is an undo.
    const applied = appliedRollout(host);
    const undoes =
      rollout === undefined || (rollout.phase === 'watch' && rollout.id !== applied) ? applied : undefined;
    if (undoes !== undefined && !isBoot && declarationsOf(before) !== declarationsOf(bundle))
      noteUndo(host, sequence);
    if (rollout !== undefined) noteRollout(host, rollout.id);
    const outcome = await runBundle(host, bundle, {
      task: mode === 'enforce' ? 'correct' : task,
      undoes,
      accepts: options.accepts,
      askJournal,
    });
    noteRollout(host, rollout?.id);
    const resumed = beginTrial(begun, bundle, bundle, {
      seconds,
      isBoot,
      releases: false,
      differences: outcome.differences,
    });
    if (resumed !== begun) saveTrials(host, resumed);
    return outcome;
  });
}
