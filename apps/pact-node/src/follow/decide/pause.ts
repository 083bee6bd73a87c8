/** The end of each round: the node resumes if it can get jobs, tells the journal how far it is, and waits. */
import {
  isFailure,
  UPDATES_PATH,
  type DatedProblem,
  type WaitProgress,
} from '@pact-journal/boot-files/internal/protocol';
import type { Difference } from '../../apply/outcome.ts';
import {
  hasEmergency,
  known,
  type FollowActions,
  type ResultOf,
  type Turn,
  type WaveCheck,
} from './model.ts';
import { mayResume } from './turn.ts';

/** Without a commit, the node is compared with its configuration about this often. */
export const CHECK_SECONDS = 3_600;
export const FIRST_RETRY_SECONDS = 4;
/** In a rollout, the node looks this often while it is checked, and otherwise. */
const [SHORT_SECONDS, LONG_SECONDS] = [3, 15];
/** A rolling plan can watch a node for days, next to its jobs. */
const WATCH_SECONDS = 60;
const WARNINGS_LENGTH_MAX = 850;
const LATER_REBOOT = 'needs reboot: run "pact-journal updates reboot"';

export const PASSED: WaveCheck = { state: 'passed', text: '' };
export const checking = (text: string): WaveCheck => ({ state: 'checking', text });
export const failed = (text: string): WaveCheck => ({ state: 'failed', text });

/** Returns true for a failure of the way back that has arrived with this entry or a later one. */
export const spoilsUndo = ({ origin, reason }: Difference, entry: number): boolean =>
  origin?.undoes !== undefined && origin.since >= entry && isFailure(reason);

/** A distribution can ask for a reboot only after the update. Such a node passes, because it may reboot only if the plan has named it. */
export const awaitsLaterReboot = ({ name, reason }: Difference): boolean =>
  reason.code === 'needsReboot' && name === `files ${UPDATES_PATH}`;

function progressOf(turn: Turn, extra: readonly DatedProblem[] = []): WaitProgress {
  const { stamp, sequence } = known(turn.state.header);
  const problems: readonly DatedProblem[] = hasEmergency(turn)
    ? [{ since: sequence, name: '', reason: { code: 'emergency' } }]
    : known(turn.state.outcome).differences.flatMap(({ name, reason, origin }) =>
        origin === undefined ? [] : { since: origin.since, name, reason },
      );
  const [{ undoFailure: detail }, { undoneAt: since }] = [turn.state, turn.facts];
  const hook: readonly DatedProblem[] =
    detail === undefined || since === undefined
      ? []
      : [
          {
            since,
            name: 'files /etc/pact/hooks/undone',
            reason: { code: 'failed', detail: detail.replaceAll('\n', ' ') },
          },
        ];
  return {
    stamp,
    applied: sequence,
    problems: [...extra, ...problems, ...hook],
    booted: turn.facts.firstEntry,
  };
}

/** Shortens long reasons, because the limit of a report must not hide a check that the policy requires. */
function fitting(warnings: readonly string[]): readonly string[] {
  if (warnings.join('\n').length <= WARNINGS_LENGTH_MAX) return warnings;
  return warnings.map((line) =>
    line.slice(0, Math.max(line.indexOf(': '), WARNINGS_LENGTH_MAX / warnings.length - 1)),
  );
}

/** For a node in a rollout, or in its undo with reboots. `untilIdle`: the hook `idle` runs. */
export function pauseWith(turn: Turn, check: WaveCheck, untilIdle = false): FollowActions {
  const { state, facts } = turn;
  const { rollout, reboot } = known(state.header);
  const { id } = known(reboot ?? rollout);
  if (check.state !== 'passed')
    state.trialEnds = Math.max(state.trialEnds, facts.now + 2 * FIRST_RETRY_SECONDS);
  // An undo cannot be undone, so the node tries again.
  const triesAgain = check.state === 'failed' && rollout === undefined;
  const failure = { code: 'failed', detail: check.text.replaceAll('\n', ' ') } as const;
  const { state: verdict, text } = triesAgain ? checking('') : check;
  const warnings = verdict === 'failed' ? [] : (state.outcome?.uncheckedSigns ?? []);
  const owesReboot = verdict === 'passed' && state.outcome?.differences.some(awaitsLaterReboot) === true;
  const output = [owesReboot ? LATER_REBOOT : text, ...fitting(warnings)]
    .filter((line) => line !== '')
    .join('\n');
  const progress = {
    ...progressOf(turn, triesAgain ? [{ since: id, name: 'reboot', reason: failure }] : []),
    check: { rollout: id, state: verdict, output },
  };
  const isChecked = check.state === 'checking' && rollout !== undefined && !untilIdle;
  const isWatched = (rollout?.phase ?? 'try') !== 'try' && !hasWork(turn);
  return [
    {
      type: 'wait',
      progress,
      seconds: isChecked ? SHORT_SECONDS : isWatched ? WATCH_SECONDS : LONG_SECONDS,
      untilIdle,
    },
  ];
}

export const conclude = (turn: Turn, check: WaveCheck): FollowActions =>
  check.state === 'passed' && mayResume(turn) ? [{ type: 'resume' }] : pauseWith(turn, check);

export const pauseForShutdown = (turn: Turn): FollowActions => [
  { type: 'wait', progress: progressOf(turn), seconds: LONG_SECONDS },
];

function pause(turn: Turn, hasWork: boolean): FollowActions {
  const { state, facts } = turn;
  const isPending = hasWork || !state.isReported;
  if (!isPending) state.retrySeconds = FIRST_RETRY_SECONDS / 2;
  const seconds = Math.min(isPending ? state.retrySeconds : Infinity, CHECK_SECONDS - 600 * facts.random);
  return [{ type: 'wait', progress: progressOf(turn), seconds }];
}

const hasWork = ({ state, facts }: Turn): boolean =>
  known(state.outcome).isPending || facts.trials.open !== undefined || facts.undoneAt !== undefined;

/** For a node outside a rollout, or in an emergency. */
export function rest(turn: Turn): FollowActions {
  if (hasEmergency(turn)) return pause(turn, false);
  const { state, facts } = turn;
  // A node gets no jobs while its undo has failed.
  const isBroken = known(state.outcome).differences.some((each) =>
    spoilsUndo(each, known(state.header).sequence),
  );
  const next: FollowActions =
    mayResume(turn) && !isBroken ? [{ type: 'resume' }] : pause(turn, isBroken || hasWork(turn));
  return facts.wave === undefined ? next : [{ type: 'saveWave', wave: undefined }, ...next];
}

/** A node passes only when it can get jobs again. */
export function afterResume(turn: Turn, { failure = '', hasResumed }: ResultOf<'resume'>): FollowActions {
  const { rollout, reboot } = known(turn.state.header);
  if (reboot === undefined && rollout === undefined) return pause(turn, !hasResumed || hasWork(turn));
  const [, ...output] = failure.split('\n');
  return pauseWith(turn, hasResumed ? PASSED : checking(['the hook resume fails', ...output].join('\n')));
}
