/** `--wait`: waits until the nodes have applied a change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { journal as wire } from '@pact-journal/journal-proto';
import { foldNames } from '@pact-journal/journal-state';
import { isFailure, reasonIn, textOf, type ReasonCode } from '@pact-journal/journal-state/internal/reasons';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { CliError, describeFailure, exitCodeError } from '../errors.ts';
import { parseDuration } from '../input/parse.ts';
import { startProgress, type ProgressBar } from '../output/progress.ts';
import { formatCount } from '../output/tables.ts';
import { checkAccessRemoved } from './kept-access.ts';
import { followRollout, reportStart } from './rollout.ts';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';

export interface WaitFlags {
  readonly wait?: boolean;
  /** In seconds. */
  readonly waitTimeout?: number;
}

export interface WaitedEntry {
  /** The name of the rollout that the entry has started. */
  readonly rollout?: string;
  readonly sequence?: number;
  readonly pending_approval?: boolean;
}

interface Progress {
  readonly applied: number;
  readonly total: number;
  readonly isApplying: boolean;
  /** The other nodes, by reason. */
  readonly others: ReadonlyMap<string, readonly string[]>;
}

const TIMEOUT_S = 300;
/** A node needs this long to move to another member, and a mount to appear. */
const SETTLE_MS = 10_000;
/** A node that goes silent during the wait is more often busy than off, or its member has lost power. */
const RETURN_MS = 90_000;
const [NOT_CONNECTED, STILL_APPLYING] = [textOf({ code: 'absent' }), textOf({ code: 'applying' })];
/** Waiting does not change these. */
const FINAL: readonly ReasonCode[] = ['needsReboot', 'tooOld', 'emergency', 'leftOut', 'unmanaged'];
const PAUSE_MS_MAX = 1_000;

export function addWaitOptions(command: Command): Command {
  return command
    .option('--wait', 'wait until the nodes have applied the change; exit with 1 if some have not')
    .option(
      '--wait-timeout <duration>',
      'like --wait, but wait this long, also for nodes that are off',
      parseDuration('--wait-timeout'),
    );
}

/** Waits only with `--wait`. Without entries, it waits until all nodes have the present configuration. */
export async function waitForNodes(
  context: CliContext,
  journal: JournalClient,
  committed: readonly WaitedEntry[],
  { wait, waitTimeout }: WaitFlags,
): Promise<void> {
  const started = committed.find(({ rollout }) => rollout !== undefined)?.sequence;
  const checkHistory = journal.pinHistory();
  if (started !== undefined) await reportStart(context, journal, started);
  if (wait !== true && waitTimeout === undefined) return;
  // The warning ignores errors, and its requests can be the first to reach a restored cluster.
  checkHistory();
  if (committed.some(({ pending_approval }) => pending_approval === true))
    throw new CliError('failed', '--wait: no node gets the change before a second person has approved it');
  if (started !== undefined) return followRollout(context, journal, started, waitTimeout);
  const sequences = committed.flatMap(({ sequence }) => sequence ?? []);
  const { applied, total, others } = await settled(context, journal, sequences, waitTimeout).catch(
    (error: unknown) => {
      const { message, exitCode } = describeFailure(error);
      throw exitCodeError(exitCode, `the change is committed, but --wait failed: ${message}`, error);
    },
  );
  const { globals, out } = context;
  if (globals.json) {
    out.json({ applied, total, others: Array.from(others, ([reason, node_ids]) => ({ reason, node_ids })) });
  } else {
    out.line(`applied on ${formatCount(applied)} of ${formatCount(total)}`);
    for (const [reason, nodes] of others) out.line(`  ${foldNames(nodes)}: ${inSiteWords(reason)}`);
  }
  if (applied < total)
    throw new CliError(
      'failed',
      `the change is committed, but not in effect on ${formatCount(total - applied)} of the nodes`,
    );
  for (const sequence of sequences) await checkAccessRemoved(journal, sequence);
}

async function settled(
  context: CliContext,
  journal: JournalClient,
  sequences: readonly number[],
  timeoutS: number | undefined,
): Promise<Progress> {
  const startedMs = performance.now();
  let last = { text: '', sinceMs: startedMs };
  const checkHistory = journal.pinHistory();
  let absentAtFirst: ReadonlySet<string> | undefined;
  let bar: ProgressBar | undefined;
  try {
    for (let pauseMs = 100; ; pauseMs = Math.min(1.5 * pauseMs, PAUSE_MS_MAX)) {
      const groups = await journal.changes.progress(sequences).finally(checkHistory);
      const progress = progressIn(groups);
      const { applied, total, isApplying, others } = progress;
      const [text, nowMs] = [JSON.stringify([...others]), performance.now()];
      if (text !== last.text) last = { text, sinceMs: nowMs };
      const awaited = timeoutS === undefined ? groups.filter(({ isOff }) => isOff !== true) : groups;
      // A node tries a failed item again, so somebody who has passed a timeout can wait for that.
      const isFinal = [...progressIn(awaited).others.keys()]
        .map(reasonIn)
        .every((reason) => FINAL.includes(reason.code) || (timeoutS === undefined && isFailure(reason)));
      const absent = others.get(NOT_CONNECTED) ?? [];
      const known = (absentAtFirst ??= new Set(absent));
      const settleMs = absent.every((node) => known.has(node)) ? SETTLE_MS : RETURN_MS;
      const isSettled = timeoutS === undefined && !isApplying && nowMs - last.sinceMs >= settleMs;
      if (isFinal || isSettled || nowMs - startedMs >= (timeoutS ?? TIMEOUT_S) * 1_000) return progress;
      bar ??= startProgress(
        context,
        total,
        (done, left) => `applied on ${formatCount(done)} of ${formatCount(done + left)}`,
      );
      bar.update(applied, total - applied);
      await sleep(pauseMs);
    }
  } finally {
    bar?.stop();
  }
}

function progressIn(groups: readonly wire.NodesInProgress[]): Progress {
  const { APPLIED, APPLYING, PROBLEM } = wire.NodeProgress;
  const others = new Map<string, readonly string[]>();
  let [applied, total] = [0, 0];
  for (const { progress, problem, nodeIds } of groups) {
    total += nodeIds.length;
    const reason = progress === PROBLEM ? problem : progress === APPLYING ? STILL_APPLYING : NOT_CONNECTED;
    if (progress === APPLIED) applied += nodeIds.length;
    else others.set(reason, [...(others.get(reason) ?? []), ...nodeIds].sort());
  }
  const isApplying = groups.some(
    ({ progress, problem }) =>
      progress === APPLYING || (progress === PROBLEM && reasonIn(problem).code === 'starting'),
  );
  return { applied, total, isApplying, others: new Map([...others].sort(([a], [b]) => (a < b ? -1 : 1))) };
}
