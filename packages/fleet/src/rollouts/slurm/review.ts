/**
 * The review of an undo. Once the nodes have reverted, the observer repeats the test of a reserved canary, lists the users' jobs that
 * have failed meanwhile, and releases those that Slurm has held. The reservation ends with the step that records its report.
 */
import { WAIT_CHECK } from '@pact-journal/boot-files/internal/protocol';
import { entrySeq, timestampToMs, type JournalCommand, type JournalState } from '@pact-journal/journal-state';
import {
  commandOf,
  finalFindings,
  hasCome,
  isConnected,
  isSilentFor,
  OUTPUT_LENGTH_MAX,
  owesReboot,
  record,
  REVIEW_CHECKS,
  settingsOf,
  withoutSample,
  type ActiveRollout,
  type DecidedStep,
  type RolloutFacts,
  type RolloutStatus,
  type SharedFacts,
} from '@pact-journal/journal-state/internal/rollouts';

type Facts = SharedFacts & Pick<RolloutFacts, 'observations'>;
type Survey = NonNullable<ActiveRollout['survey']>;

/** An observer whose test job cannot start gives up before this, and drains the canary. */
const REPORT_MS_MAX = 1_800_000;

/** A node sends its next request only after it has applied the undo, and has run its hooks. */
function hasReverted(rollout: ActiveRollout, facts: Facts, nodeId: string): boolean {
  const { id, reached, waiting } = rollout;
  const [report, { proof, wasOff } = { wasOff: true }] = [facts.reportOf(nodeId), reached.get(nodeId)];
  const { bootMs, silentMs } = settingsOf(rollout.plan).limits;
  if (wasOff || isSilentFor(facts, nodeId, proof === undefined ? silentMs : bootMs)) return true;
  // It applies nothing, and needs its reservation at least until it has drained itself.
  if (proof !== undefined && facts.isInEmergency(nodeId)) return false;
  // Any other node can keep the change for days, and the held jobs must not wait for that.
  if (waiting?.has(nodeId) === true) return proof === undefined;
  // A test during the canary's reboot could restore its drain after the node has resumed.
  if (owesReboot(rollout, nodeId, report)) return proof === undefined;
  return isConnected(facts, report) && report.check?.rollout !== id;
}

const ending = (survey: Survey, lines: readonly string[]): DecidedStep => {
  const { reviews: _done, ...ended } = withoutSample(survey);
  const output = lines.join('\n').slice(0, OUTPUT_LENGTH_MAX);
  // The log hashes the fields in the order given.
  return { ...(output !== '' && { failures: [{ nodes: survey.nodes, output }] }), ...record(ended) };
};

function reviewStep(rollout: ActiveRollout, facts: Facts, survey: Survey): DecidedStep | undefined {
  const { bootMs, silentMs } = settingsOf(rollout.plan).limits;
  if (survey.phase !== 'revert') {
    const nodes = [...rollout.reached.keys()];
    const isOverdue = hasCome(facts, (timestampToMs(rollout.since) ?? 0) + 2 * bootMs);
    if (!isOverdue && !nodes.every((nodeId) => hasReverted(rollout, facts, nodeId))) return undefined;
    // The report needs a node, which decides who may read it.
    const sample = survey.reserves
      ? survey
      : { ...withoutSample(survey), nodes: [nodes[0] ?? survey.observer] };
    return record({ ...sample, phase: 'revert' });
  }
  const findings = finalFindings(rollout, facts.observations);
  if (findings !== undefined) {
    const own = findings.filter(
      ({ check, node }) => REVIEW_CHECKS.includes(check) && survey.nodes.includes(node),
    );
    return ending(survey, [...new Set(own.map(({ reason }) => reason))].filter(Boolean));
  }
  const isSilent = isSilentFor(facts, survey.observer, silentMs);
  if (!isSilent && !hasCome(facts, Math.max(survey.atMs, facts.watchedSinceMs) + REPORT_MS_MAX))
    return undefined;
  const cause = `${survey.observer} ${isSilent ? 'is not connected' : 'did not report in time'}`;
  return ending(survey, [
    ...(survey.reserves
      ? [
          `the revert of ${survey.nodes.join()} is not tested, because ${cause}: its reservation ends within ten minutes`,
        ]
      : []),
    `users' jobs are not checked, because ${cause}: look for failed and held jobs`,
  ]);
}

/** Returns the next command for an undone rollout. `wayBack`: the next step of its nodes, which goes first, except for the last one. */
export function withReview(
  rollout: ActiveRollout,
  facts: Facts,
  wayBack: JournalCommand | undefined,
): JournalCommand | undefined {
  const { id, last, survey } = rollout;
  const isLast = wayBack?.type === 'StepRollout' && wayBack.rollout.step === 'settle';
  if (survey?.reviews !== true || (wayBack !== undefined && !isLast)) return wayBack;
  const step = reviewStep(rollout, facts, survey);
  return step && commandOf(id, last, step);
}

/** Returns Slurm's reason while the test jobs of a review wait. */
export function reviewWait({ survey }: ActiveRollout, { observations }: Facts): string | undefined {
  if (survey?.phase !== 'revert') return undefined;
  return observations?.get(survey.entry)?.find(({ check }) => check === WAIT_CHECK)?.reason;
}

/** Returns what `rollout status` shows of the review. */
export function reviewStatus(
  journal: JournalState,
  id: number,
  isShown: (nodeId: string) => boolean,
  outputOf: (nodeId: string, output: string) => string,
  waitOf: (rollout: ActiveRollout) => string | undefined,
): Pick<NonNullable<RolloutStatus['undo']>, 'findings' | 'testing'> {
  const { rollouts } = journal;
  const open = rollouts.returning.find((each) => each.id === id && each.survey?.reviews === true);
  if (open !== undefined) {
    const reason = waitOf(open);
    return { testing: true, ...(reason && { findings: [`the test job waits (Slurm: ${reason})`] }) };
  }
  const findings = rollouts
    .notesOf(id)
    .filter((sequence) => sequence > (rollouts.endOf(id) ?? Infinity))
    .flatMap((sequence) => {
      const mark = journal.entry(entrySeq(sequence))?.rollout;
      return mark?.step === 'observe' ? (mark.failures ?? []) : [];
    })
    .flatMap(({ nodes: [nodeId = ''], output }) =>
      isShown(nodeId) ? outputOf(nodeId, output).split('\n') : [],
    );
  return findings.length === 0 ? {} : { findings };
}
