/** What the journal asks of an observer, and what its hook reports. */
import { WAIT_CHECK } from '../../reasons.ts';
import type { ActiveRollout } from '../../tables/rollouts.ts';
import type { ComputeNodeId } from '../../types.ts';

/** Asks for one run of the hook `observe`. */
export interface ObserverOrder {
  readonly entry: number;
  readonly rollout: number;
  /** Only an observer that knows reservations gets `reserve` and `revert`. */
  readonly phase: 'reserve' | 'before' | 'after' | 'revert';
  readonly nodes: readonly ComputeNodeId[];
  /** See `Survey.reserves`. @internal */
  readonly reserves?: true;
  /** @internal */
  readonly peers?: readonly ComputeNodeId[];
  /** For `revert`: per node, the checks that have worked before the change. @internal */
  readonly working?: readonly (readonly string[])[];
  /** For `revert`: the nodes that have had the change, as a host list of Slurm, and since when, in seconds since 1970. @internal */
  readonly changed?: { readonly nodes: string; readonly since: number };
  /** The possible names in Slurm of those nodes that are known to run slurmd. @internal */
  readonly slurmNames?: Readonly<Record<ComputeNodeId, readonly string[]>>;
  /** See `Survey.awaits_job`. @internal */
  readonly awaitsJob?: true;
  /** @internal */
  readonly awaitsStep?: true;
  /** The check `job` is turned off for these nodes, so a failure must not drain them. @internal */
  readonly spared?: readonly ComputeNodeId[];
}

/** Asks an observer to keep users' jobs off these nodes, for as long as its bundle has this order. */
export interface ReservationOrder extends Pick<ObserverOrder, 'nodes' | 'rollout' | 'slurmNames'> {
  /** The entry of the survey. */
  readonly entry: number;
}

export interface ObserverFinding {
  readonly result: 'works' | 'unknown' | 'broken';
  readonly check: string;
  readonly node: ComputeNodeId;
  readonly reason: string;
}

/** The check that stands for the hook's exit status. */
export const HOOK_CHECK = 'hook';

/** In the phase `revert`, the reasons of these checks are sentences for `rollout status`. */
export const REVIEW_CHECKS: readonly string[] = ['revert', 'failed-jobs', 'held-jobs'];

const SEVERITY = { works: 0, unknown: 1, broken: 2 } as const;
const MARKS = { works: '', unknown: '?', broken: '!' } as const;
const CHECKS_MAX = 64;
const REASON_LENGTH_MAX = 300;

/** Returns the nodes of the sample that have the change, but no recorded result. */
export const openSample = ({ reached, survey }: ActiveRollout): readonly ComputeNodeId[] =>
  survey?.nodes.filter(
    (nodeId) => reached.get(nodeId)?.wasOff === false && reached.get(nodeId)?.result === undefined,
  ) ?? [];

/** An order stays open until the journal has its results, so that a new leader gets the report too. */
export function orderOf(rollout: ActiveRollout): ObserverOrder | undefined {
  const { id, survey } = rollout;
  if (survey === undefined || survey.phase === 'wave') return undefined;
  const { baseline = [], entry, nodes, peers, phase, reserves } = survey;
  return phase === 'after' && openSample(rollout).length === 0
    ? undefined
    : {
        entry,
        rollout: id,
        phase,
        nodes,
        ...(survey.awaits_job && { awaitsJob: true }),
        ...(survey.awaits_step && { awaitsStep: true }),
        ...(reserves && { reserves, ...(peers && { peers }) }),
        ...(phase === 'revert' && {
          working: baseline.map((checks) => checks.match(/(?<!\S)[a-z]\S*/gu) ?? []),
        }),
      };
}

export function reservationOf({ id, reached, survey }: ActiveRollout): ReservationOrder | undefined {
  if (survey === undefined) return undefined;
  const nodes = new Set(survey.reserves === true ? [...survey.nodes, ...(survey.peers ?? [])] : []);
  // A canary that was set aside before its test still has the change.
  for (const [nodeId, { proof, result }] of reached)
    if (proof === 'missed' && result !== 'passed') nodes.add(nodeId);
  return nodes.size === 0 && survey.reserves !== true
    ? undefined
    : { entry: survey.entry, rollout: id, nodes: [...nodes] };
}

/** Returns the findings of the rollout's survey, unless the observer has not finished. */
export function finalFindings(
  { survey }: ActiveRollout,
  observations: ReadonlyMap<number, readonly ObserverFinding[]> | undefined,
): readonly ObserverFinding[] | undefined {
  const findings = survey && observations?.get(survey.entry);
  return findings?.length && findings.every(({ check }) => check === WAIT_CHECK) ? undefined : findings;
}

/**
 * Reads the lines `RESULT CHECK NODE REASON` of a report, in which `*` stands for all nodes. The worst result of a check wins.
 * A line that begins with a result but cannot be used makes the check `output` unknown. Other lines are ignored.
 */
export function findingsIn(report: string, sample: readonly ComputeNodeId[]): readonly ObserverFinding[] {
  const [findings, checks] = [new Map<string, ObserverFinding>(), new Set([HOOK_CHECK])];
  const add = (result: ObserverFinding['result'], check: string, target: string, text: string): void => {
    const reason = text.slice(0, REASON_LENGTH_MAX).replaceAll(/[^ -~]/gu, '?');
    for (const node of target === '*' ? sample : [target]) {
      const known = findings.get(`${check} ${node}`);
      if (known === undefined || SEVERITY[result] > SEVERITY[known.result])
        findings.set(`${check} ${node}`, { result, check, node, reason });
    }
  };
  for (const line of report.split('\n')) {
    const [first = '', check = '', target = '', ...words] = line.trim().split(/\s+/u);
    const result = first.toLowerCase().replace(/:$/u, '');
    if (result !== 'works' && result !== 'unknown' && result !== 'broken') continue;
    if (!/^[a-z][a-z\d-]{0,31}$/u.test(check) || (target !== '*' && !sample.includes(target)))
      add('unknown', 'output', '*', `expected RESULT CHECK NODE, but the hook printed: ${line.trim()}`);
    else if (!checks.has(check) && checks.size > CHECKS_MAX)
      add('unknown', 'output', '*', `the hook has more than ${String(CHECKS_MAX)} checks`);
    else {
      checks.add(check);
      add(result, check, target, words.join(' '));
    }
  }
  return [...findings.values()];
}

/** See `Survey.baseline`. It omits the reasons, because they could quote a secret. */
export const baselineOf = (findings: readonly ObserverFinding[], nodeId: ComputeNodeId): string =>
  findings.flatMap(({ result, check, node }) => (node === nodeId ? MARKS[result] + check : [])).join(' ');
