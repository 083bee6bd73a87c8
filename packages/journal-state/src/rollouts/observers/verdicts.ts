/** Compares an observer's results before and after a wave. A node of the sample passes only after that. */
import { OUTPUT_LENGTH_MAX } from '../../parse/rollout.ts';
import { uncheckedLine } from '../../reasons.ts';
import type { Survey } from '../../rollout-types.ts';
import type { ComputeNodeId } from '../../types.ts';
import { kindOf, type Census } from '../census.ts';
import type { NodeVerdict } from '../facts.ts';
import { finalFindings, HOOK_CHECK, openSample, type ObserverFinding } from './findings.ts';
import { whyNoReport } from './presence.ts';
import { hasMissedTest, isTurnedOff, JOB_CHECK, unprovenAmong } from './proofs.ts';

export const AWAITS_OBSERVER: NodeVerdict = { state: 'checking', output: 'waits for the observer' };

const PREFIX = 'observer:';

/** Returns the findings about a node. A result stays `broken` only if the change is to blame. */
function compare(
  { facts }: Census,
  { awaits_job, baseline = [], nodes }: Survey,
  findings: readonly ObserverFinding[],
  node: ComputeNodeId,
): readonly (ObserverFinding & { readonly isSuspect?: boolean })[] {
  const { required_checks = [] } = facts.policyOf?.(node) ?? {};
  const [before, anywhere] = [baseline[nodes.indexOf(node)]?.split(' ') ?? [], baseline.join(' ').split(' ')];
  const own = findings.filter((each) => each.node === node);
  const expected = new Set([
    ...before.filter((word) => /^[a-z]/u.test(word)),
    ...[...required_checks, ...(awaits_job ? [JOB_CHECK] : [])].flatMap((name) =>
      name.startsWith(PREFIX) ? name.slice(PREFIX.length) : [],
    ),
  ]);
  for (const check of expected)
    if (!own.some((each) => each.check === check))
      own.push({ result: 'unknown', check, node, reason: 'the hook has not reported it' });
  return own.flatMap((finding) => {
    const { check, reason, result } = finding;
    if (isTurnedOff(facts, node, PREFIX + check)) return [];
    // A node that was busy has no result of its own, so the rest of the sample stands in for it.
    const hasWorked = before.includes(check) || (before.includes(`?${check}`) && anywhere.includes(check));
    if (result !== 'broken' || hasWorked) return finding;
    const history = before.includes(`!${check}`)
      ? 'it failed before the change too'
      : 'it fails, and has no earlier result';
    const isSuspect =
      (before.includes(`?${check}`) || PREFIX + check === JOB_CHECK) && !anywhere.includes(`!${check}`);
    return { ...finding, result: 'unknown', reason: `${history}: ${reason}`, isSuspect };
  });
}

const passedWith = (
  lines: readonly string[],
  unobserved: readonly string[],
  suspect?: string,
): NodeVerdict => ({
  state: 'passed',
  output: lines
    .filter((line) => line !== '')
    .join('\n')
    .slice(0, OUTPUT_LENGTH_MAX),
  unobserved,
  suspect,
});

/** Returns true if a person has resumed the rollout after a pause for the unknown results of this node's wave. */
const isAccepted = ({ rollout: { reached, unknown } }: Census, nodeId: ComputeNodeId): boolean =>
  unknown !== undefined && unknown.reason === undefined && (reached.get(nodeId)?.wave ?? 0) < unknown.entry;

function verdictOf(
  census: Census,
  survey: Survey,
  findings: readonly ObserverFinding[],
  nodeId: ComputeNodeId,
): NodeVerdict {
  const compared = compare(census, survey, findings, nodeId);
  const having = (wanted: ObserverFinding['result']): readonly ObserverFinding[] =>
    compared.filter(({ result }) => result === wanted);
  const losses = having('broken').map(
    ({ check, reason }) =>
      `${PREFIX}${check}: failed: it worked from ${survey.observer} before this change, and now does not: ${reason}; if you intend this, pass --accept-loss ${PREFIX}${check}`,
  );
  const countAlike = (check: string, result: ObserverFinding['result']): number =>
    findings.filter(
      (each) =>
        each.check === check &&
        each.result === result &&
        kindOf(census, each.node) === kindOf(census, nodeId),
    ).length;
  // Hardware can also fail during the test.
  const isAlone = ({ check }: ObserverFinding): boolean =>
    countAlike(check, 'broken') === 1 && countAlike(check, 'works') > 1;
  if (losses.length > 0)
    return {
      state: 'failed',
      output: losses.join('\n').slice(0, OUTPUT_LENGTH_MAX),
      standsForWave: !having('broken').every(isAlone),
    };
  const job = compared.find(({ check, isSuspect }) => isSuspect === true && PREFIX + check === JOB_CHECK);
  // A strict plan cannot set a node aside.
  if (job !== undefined && (census.settings.tracksNodes || !isAccepted(census, nodeId)))
    return { state: 'failed', output: `${JOB_CHECK}: failed: ${job.reason}`, suspect: JOB_CHECK };
  const byReason = new Map<string, readonly string[]>();
  for (const { check, reason } of having('unknown'))
    byReason.set(reason, [...(byReason.get(reason) ?? []), check]);
  const working = having('works').flatMap(({ check }) =>
    check === HOOK_CHECK && compared.length > 1 ? [] : check,
  );
  return passedWith(
    [
      census.nodes.get(nodeId)?.output ?? '',
      ...Array.from(byReason, ([reason, checks]) =>
        uncheckedLine(PREFIX + checks.join(), reason || 'the hook gives no reason'),
      ),
      working.length === 0 ? '' : `works from ${survey.observer}: ${working.sort().join(', ')}`,
    ],
    having('unknown').flatMap(({ check }) => (countAlike(check, 'works') > 0 ? [] : PREFIX + check)),
    compared.flatMap(({ check, isSuspect }) => (isSuspect === true ? PREFIX + check : []))[0],
  );
}

/** Tells what becomes of a reserved canary without its observer. */
const lapseWords = ({ rollout }: Census): string =>
  rollout.survey?.reserves === true
    ? ', so its reservation ends within ten minutes, and the node drains itself'
    : '';

/** A canary that has missed its test stays set aside, and so drained, while another node can still prove the change. */
function awaitProof(census: Census): void {
  const { by, checking, nodes, passed, remaining, rollout } = census;
  const recovered = passed.filter(
    (nodeId) => hasMissedTest(census, nodeId) && rollout.reached.get(nodeId)?.result === 'aside',
  );
  for (const nodeId of recovered.length === 0 ? [] : unprovenAmong(census, recovered)) {
    const canStandIn = (other: ComputeNodeId): boolean =>
      kindOf(census, other).jobProof === kindOf(census, nodeId).jobProof && !by.off.includes(other);
    if ([...checking, ...remaining].some(canStandIn)) {
      passed.splice(passed.indexOf(nodeId), 1);
      nodes.set(nodeId, { state: 'aside', output: AWAITS_OBSERVER.output });
    } else
      nodes.set(
        nodeId,
        passedWith([uncheckedLine(JOB_CHECK, 'the node was set aside before its test')], [JOB_CHECK]),
      );
  }
}

/** Replaces the verdicts of the sample's nodes that have passed their own checks. */
export function addObservations(census: Census): void {
  const { checking, facts, failed, nodes, passed, rollout } = census;
  const { survey } = rollout;
  if (survey === undefined) return;
  const findings = survey.phase === 'after' ? finalFindings(rollout, facts.observations) : undefined;
  const absence = whyNoReport(census);
  for (const nodeId of openSample(rollout)) {
    const own = nodes.get(nodeId);
    if (own?.state !== 'passed') continue;
    const unreported =
      absence === undefined
        ? AWAITS_OBSERVER
        : passedWith([own.output, uncheckedLine('observer', absence + lapseWords(census))], ['observer']);
    const verdict = findings === undefined ? unreported : verdictOf(census, survey, findings, nodeId);
    nodes.set(nodeId, verdict);
    if (verdict.state === 'passed') continue;
    passed.splice(passed.indexOf(nodeId), 1);
    const awaitsPerson = verdict.suspect !== undefined && !isAccepted(census, nodeId);
    (verdict.state === 'failed' && !awaitsPerson ? failed : checking).push(nodeId);
  }
  awaitProof(census);
}
