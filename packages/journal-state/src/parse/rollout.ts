/** Parses the plan of a rollout and its steps, and computes the sizes of its waves. */
import { parseMembers } from './change.ts';
import { id, integer, oneOf, refuse } from './fields.ts';
import { arrayOf, objectOf, textOf, type Parser } from './object.ts';
import type { JournalCommand, NewConfigEntry, VClusterPolicy } from '../types.ts';
import type { RollingPlan, RolloutFailure, RolloutPlan, RolloutStep, Survey } from '../rollout-types.ts';
import { isNodeStep, NODE_STEPS } from './step-in.ts';
import { WANTED_SIZE_BYTES_MAX, wantedIn } from './wanted.ts';
import { parseWaves } from './waves.ts';

/** The output of a node has at most this many characters of ASCII. */
export const OUTPUT_LENGTH_MAX = 1_000;
/** An entry contains at most this many different outputs. */
export const FAILURES_MAX = 20;

export const DOWN_MAX = 10_000;
const SECONDS_MAX = 30 * 86_400;
/** A healthy node pauses between its requests, and needs some seconds to move to another member. */
const SILENT_SECONDS_MIN = 5;

const seconds =
  (least: number): Parser<number> =>
  (json, path) =>
    integer(json, path, least, SECONDS_MAX);

export const optional =
  <Value>(parse: Parser<Value>): Parser<Value | undefined> =>
  (json, path) =>
    json === undefined ? undefined : parse(json, path);

export const parseSequence: Parser<number> = (json, path) => integer(json, path, 0, Number.MAX_SAFE_INTEGER);

const flag = optional<true>((json, path) => json === true || refuse(path, 'true, or left out', json));

/** @throws JournalStateError `malformed`, with the field */
export const parseRolloutPlan: Parser<RolloutPlan> = objectOf<RolloutPlan>({
  healthy_seconds: seconds(0),
  reboot: optional(
    objectOf<NonNullable<RolloutPlan['reboot']>>({
      boot_seconds: seconds(1),
      max_down: (json, path) => integer(json, path, 1, DOWN_MAX),
      nodes: optional(parseMembers),
    }),
  ),
  rolling: optional(
    objectOf<RollingPlan>({
      drain: flag,
      max_down: (json, path) => integer(json, path, 1, DOWN_MAX),
      max_draining: optional((json, path) => integer(json, path, 1, DOWN_MAX)),
      max_failed: (json, path) => integer(json, path, 0, DOWN_MAX),
      queue: flag,
      together: flag,
    }),
  ),
  silent_seconds: seconds(SILENT_SECONDS_MIN),
  timeout_seconds: seconds(1),
  waves: parseWaves,
});

const failures = arrayOf(
  objectOf<RolloutFailure>({ nodes: parseMembers, output: textOf(OUTPUT_LENGTH_MAX) }),
  'an array',
);

/** Only the journal sets the omitted fields, and the steps `replace` and `rebase`. */
export const parseRolloutStep: Parser<RolloutStep> = objectOf<Omit<RolloutStep, 'by' | 'kept' | 'lead'>>({
  boots: optional(arrayOf(textOf(32), 'an array')),
  canaries: optional(parseMembers),
  failures: optional((json, path) =>
    Array.isArray(json) && json.length > FAILURES_MAX
      ? refuse(path, `at most ${String(FAILURES_MAX)} outputs`, json.length)
      : failures(json, path),
  ),
  id: parseSequence,
  off: optional(parseMembers),
  reason: optional(textOf(4_096)),
  revision: optional((json, path) =>
    typeof json === 'string' && /^(?:[\da-f]{8,64}(?:-dirty)?)?$/u.test(json)
      ? json
      : refuse(path, 'a Git commit, or empty', json),
  ),
  shared: optional(arrayOf(parseSequence, 'an array')),
  step: (json, path) =>
    oneOf(json, path, [
      'wave',
      'pause',
      'resume',
      'complete',
      'undo',
      'revert',
      'reboot',
      'settle',
      'rest',
      'acknowledge',
      ...NODE_STEPS,
    ]),
  survey: optional(
    objectOf<Survey>({
      awaits_job: flag,
      awaits_step: flag,
      baseline: optional(arrayOf(textOf(4_096), 'an array')),
      nodes: arrayOf(id, 'an array'),
      observer: id,
      peers: optional(arrayOf(id, 'an array')),
      phase: (json, path) => oneOf(json, path, ['reserve', 'before', 'wave', 'after', 'revert']),
      reserves: flag,
      reviews: flag,
      round: parseSequence,
      stage: parseSequence,
    }),
  ),
  unknown: flag,
  wanted: optional((json, path) => {
    const text = textOf(WANTED_SIZE_BYTES_MAX)(json, path);
    wantedIn(text, path);
    return text;
  }),
});

/** Returns what a command does with rollouts, which need version 6 of the rules, or undefined. */
export function usesRollouts(command: JournalCommand): string | undefined {
  if (command.type === 'SetPolicy')
    return command.policy.required_rollout === undefined ? undefined : 'require rollouts';
  return 'rollout' in command ? 'roll out a change' : undefined;
}

/** Reboots need version 10 of the rules. */
export function usesReboots(command: JournalCommand): boolean {
  if (command.type !== 'StepRollout') return 'rollout' in command && command.rollout.reboot !== undefined;
  const { boots, step } = command.rollout;
  return boots !== undefined || step === 'reboot' || step === 'settle';
}

/** Before version 14 of the rules, only such an entry can be rolled out. */
export const isPlainCommit = ({ entry_type, parent, ttl_seconds }: NewConfigEntry): boolean =>
  entry_type === 'Commit' && (parent ?? ttl_seconds) === null;

/** Rolling plans need version 14 of the rules. */
export function usesRolling(command: JournalCommand): boolean {
  if (command.type !== 'StepRollout') return 'rollout' in command && command.rollout.rolling !== undefined;
  const { canaries, step } = command.rollout;
  return canaries !== undefined || step === 'rest' || step === 'revert' || isNodeStep(step);
}

const namesObservers = ({
  ignored_signs,
  observers,
  required_checks,
}: Partial<Record<keyof VClusterPolicy, unknown>>): boolean =>
  observers !== undefined ||
  required_checks !== undefined ||
  (Array.isArray(ignored_signs) && ignored_signs.some((name) => String(name).startsWith('observer')));

/** Observers and required checks need version 15 of the rules. */
export function usesObservers(command: JournalCommand): boolean {
  if (command.type === 'SetPolicy')
    return namesObservers({
      ...Object.fromEntries((command.fields ?? []).map((name) => [name, null])),
      ...command.policy,
    });
  if (command.type === 'CommitChange')
    return command.change.policies?.some(({ fields }) => namesObservers(fields)) === true;
  if (command.type !== 'StepRollout') return false;
  const { step, survey, unknown } = command.rollout;
  return step === 'observe' || (survey ?? unknown) !== undefined;
}

/** Reservations, and the review of an undo, need version 17 of the rules. */
export function usesReservations(command: JournalCommand): boolean {
  const survey = command.type === 'StepRollout' ? command.rollout.survey : undefined;
  if (survey === undefined) return false;
  const { peers, phase, reserves, reviews } = survey;
  return (peers ?? reserves ?? reviews) !== undefined || phase === 'reserve' || phase === 'revert';
}

/** The limit `max_draining` needs version 17 of the rules. */
export function limitsDraining(command: JournalCommand): boolean {
  if (command.type === 'SetPolicy')
    return command.policy.max_draining !== undefined || command.fields?.includes('max_draining') === true;
  if (
    command.type === 'CommitChange' &&
    command.change.policies?.some(({ fields }) => 'max_draining' in fields)
  )
    return true;
  return (
    command.type !== 'StepRollout' &&
    'rollout' in command &&
    command.rollout.rolling?.max_draining !== undefined
  );
}
