/** The forms of a submitted change, for a site in memory. */
import { fromJson, journal, policy, toJson } from '@pact-journal/journal-proto';
import type { ChangeOutcome, DeliveryOptions, Effect } from '@pact-journal/journal-state/internal/effect';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import { aCommit, aDelta, anEntry } from '@pact-journal/journal-state/testing';
import { aUser } from '../../src/internal/testing.ts';
import { ADMIN, aSite, checks, SYSCTL, type Site } from '../site.ts';

export type Subject = journal.SubmitChangeRequest['subject'];
type Result = ChangeOutcome & {
  readonly effect?: Effect;
  readonly plan?: RolloutPlan;
};

export const LAB = { VCluster: 'lab' };
export const OPERATOR = aUser('ops@example.org', 'pact-ops-lab');
export const NOW = { now: true };
export const NO_POLICY = { policy: { rollout: undefined } };
export const DESCRIBE = { dryRun: true, withEffect: true };

export const entry = (value: object): Subject => ({ $case: 'entry', value: toJson(value) });
export const sysctl = (value: string, key = 'vm.a') => entry(aCommit(LAB, { kernel: { [key]: value } }));
export const change = (parts: object, fields = {}): Subject => ({
  $case: 'change',
  value: journal.CommitChangeRequest.create({
    change: toJson({ groups: [], moves: [], values: [], ...parts }),
    ...fields,
  }),
});
export const policies = (fields: object) => ({ policies: [{ vcluster_id: 'lab', fields }] });
export const values = (items = SYSCTL) => ({ values: [{ scope: LAB, state_delta: aDelta(items) }] });
export const move = (fields: object): Subject => ({
  $case: 'move',
  value: journal.AssignNodesRequest.create({ nodeIds: ['n1'], ...fields }),
});
export const rollback = (parent: number) =>
  entry(anEntry({ entry_type: 'Rollback', scope: LAB, parent: parent as never, state_delta: null }));

export async function send(
  site: Site,
  subject: Subject,
  options: DeliveryOptions = {},
  fields = {},
  user = ADMIN,
) {
  return fromJson<Result>((await site.request({ subject, ...fields }, options, user)).result, 'result');
}

export const notesOf = ({ effect }: Pick<Result, 'effect'>) =>
  (effect?.notes ?? []).map(({ text }) => text).join('\n');

/** The nodes never finish their checks, so each rollout stays open. */
export async function slowSite(options?: Parameters<typeof aSite>[0]) {
  const site = await aSite(options);
  for (const name of ['n1', 'n2', 'n3']) site.node(name).follow(checks('checking'));
  return site;
}

export const group = (name: string, nodeIds: string[], fields = {}): Subject => ({
  $case: 'group',
  value: journal.SetGroupRequest.create({ name, nodeIds, ...fields }),
});

const APPROVER = aUser('second@example.org');

export function decide(site: Site, request: number, decision: 'approved' | 'rejected', user = APPROVER) {
  const sent = policy.DecideApprovalRequest.create({ approvalId: String(request), decision });
  return site.group.run(site.group.leader.call(user, policy.PolicyServiceDefinition.decideApproval, sent));
}

export async function approve(site: Site, request: number, user = APPROVER) {
  const { result = new Uint8Array() } = await decide(site, request, 'approved', user);
  return fromJson<ChangeOutcome>(result, 'result');
}

/** Returns the change that takes back one entry. */
export async function undo(site: Site, sequence: number): Promise<Subject> {
  const request = journal.GetInverseRequest.create({ sequence });
  const inverse = await site.group.run(
    site.group.leader.call(ADMIN, journal.ChangeServiceDefinition.getInverse, request),
  );
  return change(fromJson<object>(inverse.change, 'change'));
}
