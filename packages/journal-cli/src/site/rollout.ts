/** `--rollout`: gives a change to one wave of nodes at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JournalClient } from '@pact-journal/journal-client';
import {
  isQueued,
  parseNodeLimit,
  strictPlanOf,
  type RolloutStatus,
} from '@pact-journal/journal-state/internal/rollouts';
import { reasonIn, type ReasonCode } from '@pact-journal/journal-state/internal/reasons';
import { Option, type Command } from 'commander';
import type { CliContext } from '../context.ts';
import { CliError, describeFailure, EXIT_CODES } from '../errors.ts';
import { parseCount, parseDuration } from '../input/parse.ts';
import { sinceWords } from '../output/node-explanation.ts';
import { printRollout, rolloutHeadline } from '../output/rollout.ts';
import { checkAccessRemoved } from './kept-access.ts';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';

/** Durations are in seconds. */
export interface RolloutFlags {
  readonly rollout?: string;
  readonly healthyFor?: number;
  readonly silentAfter?: number;
  readonly waveTimeout?: number;
  readonly reboot?: boolean;
  /** Limits `reboot` to these sorted nodes. No option sets it. */
  readonly rebootNodes?: readonly string[] | undefined;
  readonly maxDown?: string;
  readonly bootTimeout?: number;
  readonly maxFailed?: string;
  readonly drain?: boolean;
  readonly together?: boolean;
  readonly queue?: boolean;
  readonly now?: boolean;
  /** False after `--no-inherit`. */
  readonly inherit?: boolean;
}

const ROLLOUT_FLAGS = [
  'rollout',
  'healthyFor',
  'silentAfter',
  'waveTimeout',
  'reboot',
  'maxDown',
  'bootTimeout',
  'maxFailed',
  'drain',
  'together',
  'queue',
] as const;

const PAUSE_MS = 500;
/** How long a waiting command tries to reach a leader. */
const OUTAGE_MS_MAX = 120_000;
/** How long a command waits for the nodes to confirm an undo, and for the leader's first look at a rollout. */
const UNDO_MS_MAX = 60_000;
/** An observer tests the revert only after that. */
const REVIEW_MS_MAX = 180_000;
const FIRST_LOOK_MS_MAX = 3_000;
/** Reasons that often end without a person. */
const TRANSIENT: readonly ReasonCode[] = ['applying', 'absent', 'mounting', 'starting', 'cutOff'];

const OPTION_OF_FIELD: Readonly<Record<string, string>> = {
  healthy_seconds: '--healthy-for in seconds',
  silent_seconds: '--silent-after in seconds',
  timeout_seconds: '--wave-timeout in seconds',
  waves: '--rollout',
  'reboot.boot_seconds': '--boot-timeout in seconds',
};

export function addRolloutOptions(command: Command): Command {
  const duration = (name: string, text: string): Option =>
    new Option(`${name} <duration>`, `for a rollout: ${text}`).argParser(parseDuration(name));
  return command
    .addOption(
      new Option(
        '--rollout <waves>',
        'the waves, such as 1,10%,100%; without the policy rollout, add --max-failed 4% to keep jobs running',
      ),
    )
    .addOption(
      duration(
        '--healthy-for',
        'the observation period, in which each node must stay healthy (default: 30s)',
      ),
    )
    .addOption(duration('--silent-after', 'a node fails if it is not connected for this long (default: 90s)'))
    .addOption(
      duration(
        '--wave-timeout',
        'time limit per node, or per wave if the rollout is strict (default: 1h; strict with --reboot: 7d)',
      ),
    )
    .option('--reboot', 'for a rollout: drain, reboot, check and resume each node')
    .option(
      '--max-down <count>',
      'how many nodes can be drained or down at a time, such as 3 or 5% (default: from the policy, or 5%; strict: 1)',
      (text) => (text.endsWith('%') ? text : String(parseCount('--max-down', 1)(text))),
    )
    .option(
      '--boot-timeout <duration>',
      'for --reboot: a node fails if it is not back after this time (default: 15m)',
      parseDuration('--boot-timeout'),
    )
    .option('--max-failed <count>', 'for a rollout: how many nodes can be set aside per day, such as 3 or 4%')
    .option('--drain', 'for a rollout: drain each node, even if the change disturbs no job')
    .addOption(
      new Option('--together', 'all nodes switch, are checked and revert together').conflicts([
        'drain',
        'reboot',
      ]),
    )
    .option(
      '--queue',
      'for a rollout: wait for the rollouts that it overlaps, instead of replacing their values',
    )
    .option(
      '--no-inherit',
      'do not keep --drain, --reboot and --together of an earlier rollout of the same items',
    )
    .addOption(
      new Option('--now', 'commit at once, despite the policy rollout and open rollouts').conflicts([
        ...ROLLOUT_FLAGS,
      ]),
    );
}

export const optionsOf = (flags: RolloutFlags): DeliveryOptions => ({
  now: flags.now,
  waves: flags.rollout,
  max_down: flags.maxDown,
  max_failed: flags.maxFailed,
  healthy_seconds: flags.healthyFor,
  silent_seconds: flags.silentAfter,
  timeout_seconds: flags.waveTimeout,
  boot_seconds: flags.bootTimeout,
  reboot: flags.reboot,
  reboot_nodes: flags.rebootNodes,
  drain: flags.drain,
  together: flags.together,
  queue: flags.queue,
  no_inherit: flags.inherit === false || undefined,
});

/** Checks the values of the options. Whether they need `--rollout` depends on the policy. */
export function checkRolloutFlags(flags: RolloutFlags): void {
  const { bootTimeout, maxDown, maxFailed, reboot, rollout = '1' } = flags;
  if (reboot !== true && bootTimeout !== undefined)
    throw new CliError('usage', '--boot-timeout is for reboots: add --reboot');
  try {
    if (maxDown !== undefined) parseNodeLimit(maxDown, '--max-down', 1);
    if (maxFailed !== undefined) parseNodeLimit(maxFailed, '--max-failed', 0);
    strictPlanOf({ ...optionsOf(flags), waves: rollout }, 1);
  } catch (cause) {
    const text = describeFailure(cause).message.replace(
      /^[\w.]+/u,
      (field) => OPTION_OF_FIELD[field] ?? field,
    );
    throw new CliError('usage', text, { cause });
  }
}

/** Reports if a rollout that has just started is queued, and warns about the nodes that cannot take part. */
export async function reportStart(
  { out }: CliContext,
  journal: JournalClient,
  sequence: number,
): Promise<void> {
  for (
    const endMs = performance.now() + FIRST_LOOK_MS_MAX;
    performance.now() < endMs;
    await sleep(PAUSE_MS / 5)
  ) {
    // The rollout has started, so the command must not fail here.
    const [status] = await journal.changes.rollouts.list({ sequence }).catch(() => []);
    if (status === undefined) return;
    if (status.state === 'undone' && status.wave === 0) out.warn(rolloutHeadline(status));
    // The leader has not looked at the nodes yet, or its first step is not committed.
    if (
      status.state === 'running' &&
      status.reason === '' &&
      (status.wave === 0 || status.nodes.length === 0)
    )
      continue;
    if (isQueued(status)) out.note(rolloutHeadline(status));
    for (const { names, output } of status.nodes)
      if (['subscriber', 'cannotReboot'].includes(reasonIn(output).code)) out.warn(`${names}: ${output}`);
    return;
  }
}

/** Prints the progress of a rollout until it has ended. Throws if it was undone, or still runs after `timeoutS`. */
export async function followRollout(
  context: CliContext,
  journal: JournalClient,
  sequence: number,
  timeoutS = Infinity,
): Promise<void> {
  const startedMs = performance.now();
  let undoneMs: number | undefined;
  for (let shown = ''; ; await sleep(PAUSE_MS)) {
    const status = await patientStatus(journal, sequence);
    const { name, state } = status;
    const hasEnded = state === 'complete' || state === 'undone';
    const isLate = performance.now() - startedMs >= timeoutS * 1_000;
    const { others = [], rebooting = false, draining = false, testing = false, since } = status.undo ?? {};
    const codes = others.map(({ reason }) => reasonIn(reason).code);
    if (!isLate && (rebooting || draining || testing || codes.some((code) => TRANSIENT.includes(code)))) {
      if (undoneMs === undefined && !context.globals.json)
        context.out.line(`${name}: waits for the nodes to confirm the revert${sinceWords(since)}`);
      if (undoneMs === undefined || codes.includes('rebooting')) undoneMs = performance.now();
      if (performance.now() - undoneMs < (testing ? REVIEW_MS_MAX : UNDO_MS_MAX)) continue;
    }
    if (hasEnded || isLate) {
      await context.out.names.load(journal);
      printRollout(context, status);
      if (state === 'complete') return checkAccessRemoved(journal, sequence);
      throw new CliError(
        'failed',
        hasEnded ? `${name} was reverted: ${status.reason}` : `${name} has not ended yet`,
      );
    }
    const headline = rolloutHeadline(status);
    // A new leader has not looked at the nodes yet.
    if (headline === shown || status.nodes.length === 0 || context.globals.json) continue;
    shown = headline;
    if (state === 'paused' && status.nodes.some(({ unchecked }) => unchecked)) printRollout(context, status);
    else context.out.line(headline);
  }
}

/** The rollout survives the leader, so the wait does too. */
async function patientStatus(journal: JournalClient, sequence: number): Promise<RolloutStatus> {
  const checkHistory = journal.pinHistory();
  for (const startedMs = performance.now(); ; await sleep(PAUSE_MS)) {
    try {
      const [status] = await journal.changes.rollouts.list({ sequence }).finally(checkHistory);
      if (status !== undefined) return status;
    } catch (error) {
      const isOutage = describeFailure(error).exitCode === EXIT_CODES.unreachable;
      if (!isOutage || performance.now() - startedMs > OUTAGE_MS_MAX) throw error;
    }
  }
}
