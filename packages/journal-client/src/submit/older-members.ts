/**
 * Submits a change to a cluster below feature level 16. The client asks how to deliver it, and then picks one of the released methods.
 * So an approval keeps that choice, and an overlap with a rollout is refused.
 */
import { status } from '@grpc/grpc-js';
import type { Change, NewConfigEntry } from '@pact-journal/journal-state';
import {
  fieldsOfPolicy,
  RULES_FOR_SITES,
  undoAsValues,
  withFields,
} from '@pact-journal/journal-state/internal/commands';
import {
  asksForRolling,
  asksForRollout,
  missingWaves,
  strictPlanOf,
  type ChangeDelivery,
  type RolloutOptions,
  type RolloutPlan,
} from '@pact-journal/journal-state/internal/rollouts';
import type { EffectSubject } from '../changes.ts';
import { isJournalClientError, JournalClientError } from '../errors.ts';
import type { AppendOptions, AssignOptions, PreviewOptions, WriteOptions } from '../options.ts';
import type { PolicyCalls } from '../policies.ts';
import type { RolledOut } from '../rollouts.ts';
import type { AssignReceipt, EntryPreview } from '../types.ts';
import { verdictOn } from '../verdict.ts';
import type { ChangeRequest, SubmitOptions, SubmitResult } from './types.ts';

export interface ReleasedCalls extends PolicyCalls {
  append(entry: NewConfigEntry, options: AppendOptions): Promise<AssignReceipt>;
  preview(entry: NewConfigEntry, options: PreviewOptions): Promise<EntryPreview>;
  assignNode(nodeId: string, to: string | null, options: AssignOptions): Promise<AssignReceipt>;
  assignNodes(nodeIds: readonly string[], to: string | null, options: AssignOptions): Promise<AssignReceipt>;
  setGroup(name: string, nodeIds: readonly string[], options: AssignOptions): Promise<AssignReceipt>;
  node(nodeId: string): Promise<{ readonly vcluster_id: string | null }>;
}

type Delivery = Partial<ChangeDelivery> & Pick<EffectSubject, 'rolloutOptions'>;
type Receipt = Partial<AssignReceipt> & Pick<SubmitResult, 'policy_ref'>;

const { INVALID_ARGUMENT, NOT_FOUND, PERMISSION_DENIED, RESOURCE_EXHAUSTED, UNIMPLEMENTED } = status;
const NOTHING: Change = { groups: [], moves: [], values: [] };

const ignoring =
  (...codes: readonly unknown[]) =>
  (error: unknown): undefined => {
    if (isJournalClientError(error) && codes.includes(error.grpcCode)) return undefined;
    throw error;
  };

export async function submitToOlderMembers(
  client: ReleasedCalls,
  request: ChangeRequest,
  { contents = [], delivery: options = {}, dryRun, force, withEffect, ...call }: SubmitOptions,
): Promise<SubmitResult> {
  const values = await valuesOf(client, request);
  const { mistake, warnings = [] } = values && force !== true ? verdictOn(values) : {};
  if (mistake !== undefined)
    throw new JournalClientError('refused', mistake, { validationCode: 'malformed' });
  const subject = { ...(values && subjectOf(values)), contents };
  const { already_in, note, plan, rolloutOptions } =
    values && options.now !== true ? await deliveryOf(client, values, subject, options) : {};
  if (already_in !== undefined)
    return { outcome: 'contained', sequence: already_in, replaces: [], notes: [] };
  const outcomeOf = (isHeld = false): SubmitResult => ({
    outcome: isHeld ? 'approval' : plan ? 'rollout' : 'commit',
    replaces: [],
    notes: note === undefined ? warnings : [note, ...warnings],
  });
  if (dryRun !== true) {
    const { pending_approval, ...receipt } = await (values && plan
      ? client.changes.rollouts.start(inWaves(values), plan, call)
      : commit(client, request, call));
    return { ...outcomeOf(pending_approval), ...receipt };
  }
  const { refusal = '', wantsApproval } = await check(client, request, values, plan);
  const described =
    'policy' in request
      ? { policy: request.policy }
      : values && { ...subject, reboot: options.reboot, rolloutOptions };
  const effect =
    described && withEffect === true && (refusal === '' || 'group' in request)
      ? await client.changes
          .effect(described)
          .catch(ignoring(PERMISSION_DENIED, RESOURCE_EXHAUSTED, UNIMPLEMENTED))
      : undefined;
  // The check is for a commit. A group that only names nodes needs no approval and no rollout.
  if ('group' in request && !plan && effect?.node_count === 0 && !refusal.includes('overlaps'))
    return { ...outcomeOf(), effect };
  return { ...outcomeOf(wantsApproval), effect, plan, refusal };
}

/** Returns the request as an entry or a change, or undefined if it can only be committed. */
async function valuesOf(client: ReleasedCalls, request: ChangeRequest): Promise<RolledOut | undefined> {
  if ('entry' in request || 'change' in request) return request;
  const { author, message } = request;
  const changing = (parts: Partial<Change>): RolledOut => ({
    author,
    message,
    change: { ...NOTHING, ...parts },
  });
  if ('group' in request)
    return changing({
      groups: [{ name: request.group, nodes: request.nodes.length === 0 ? null : request.nodes.toSorted() }],
    });
  if ('policy' in request) {
    const { policy } = request;
    const names = policy.rollout === undefined ? ['manage_packages'] : ['manage_packages', 'rollout'];
    return policy.manage_packages
      ? changing({ policies: [{ fields: fieldsOfPolicy(policy, names), vcluster_id: policy.vcluster_id }] })
      : undefined;
  }
  const { move, remove, to } = request;
  if (remove === true) return undefined;
  const from =
    (await client.node(move[0] ?? '').catch(ignoring(NOT_FOUND, PERMISSION_DENIED)))?.vcluster_id ?? null;
  return from === to ? undefined : changing({ moves: [{ from, nodes: move.toSorted(), to }] });
}

const subjectOf = (values: RolledOut): EffectSubject =>
  'entry' in values
    ? { entries: [values.entry], replace: values.replace === true }
    : { changes: [values.change] };

function inWaves(values: RolledOut): RolledOut {
  if ('entry' in values || values.change.undoes === undefined) return values;
  const { author } = values;
  const { change, message, policy_ref } = undoAsValues({
    author,
    change: values.change,
    type: 'CommitChange',
  });
  return { author, change, message: values.message ?? message, policyRef: policy_ref };
}

async function deliveryOf(
  client: ReleasedCalls,
  values: RolledOut,
  subject: EffectSubject,
  options: RolloutOptions,
): Promise<Delivery> {
  const change = 'change' in values ? values.change : undefined;
  const policies =
    change?.policies &&
    (await Promise.all(
      change.policies.map(async ({ fields, vcluster_id }) =>
        withFields(await client.policy(vcluster_id), fields),
      ),
    ));
  if (
    change &&
    change.values.length + change.moves.length + change.groups.length === 0 &&
    options.queue !== true
  ) {
    // A policy alone is committed at once, unless the member refuses it because nodes would install packages.
    if (policies?.some((each) => each.manage_packages)) await ask(client, subject, { policies });
    return {};
  }
  const rolloutOptions = { ...options, now: undefined, policies };
  const delivery = await ask(client, subject, rolloutOptions);
  const { has_policy, note, plan } = delivery;
  if (plan && 'entry' in values && values.entry.entry_type === 'Rollback' && !asksForRollout(options)) {
    // These members have no code for this refusal.
    const { refusal } = await client.preview(values.entry, { rollout: plan });
    if (refusal.startsWith('nothing to roll out')) return {};
  }
  if (has_policy === true || plan) return { ...delivery, rolloutOptions };
  const missing = missingWaves(options);
  if (missing !== undefined)
    throw new JournalClientError('refused', missing, { validationCode: 'needsWaves' });
  if (asksForRolling(options) || options.max_down?.endsWith('%'))
    throw new JournalClientError(
      'refused',
      'the server cannot plan this rollout, because it is too old or you cannot read all of the change: use --now, or upgrade all members',
    );
  return options.waves === undefined
    ? { ...delivery, ...(note !== undefined && { rolloutOptions }) }
    : { plan: strictPlanOf(options, 0) };
}

/** The first request has no change, so a large one is sent only if the answer can depend on it. */
async function ask(
  { changes }: ReleasedCalls,
  subject: EffectSubject,
  rolloutOptions: RolloutOptions,
): Promise<Delivery> {
  const about = async (what: EffectSubject): Promise<ChangeDelivery | undefined> =>
    (await changes.effect({ ...what, rolloutOptions, onlyDelivery: true })).delivery;
  // After PERMISSION_DENIED, the commit reports the missing right.
  const general = await about({}).catch(ignoring(INVALID_ARGUMENT, PERMISSION_DENIED, UNIMPLEMENTED));
  if (general === undefined) return {};
  const isNeeded = general.has_policy || asksForRolling(rolloutOptions);
  const delivery = await (isNeeded ? about(subject) : about(subject).catch(() => undefined));
  const refusal =
    delivery === undefined && isNeeded
      ? 'the server cannot plan this rollout, because you cannot read all of the change: use --now'
      : delivery?.refusal;
  if (refusal !== undefined) throw new JournalClientError('refused', refusal);
  return delivery ?? {};
}

async function check(
  client: ReleasedCalls,
  request: ChangeRequest,
  values: RolledOut | undefined,
  plan: RolloutPlan | undefined,
): Promise<{ readonly refusal?: string; readonly wantsApproval?: boolean }> {
  if ('policy' in request)
    return { wantsApproval: (await client.policy(request.policy.vcluster_id)).two_person_approval };
  if (values === undefined) return {};
  if (plan) return client.changes.rollouts.preview(inWaves(values), plan);
  if ('entry' in values) {
    const { refusal, wants_approval } = await client.preview(values.entry, {
      replace: values.replace === true,
    });
    return { refusal, wantsApproval: wants_approval };
  }
  const canCheck = 'change' in request || ((await client.settledLevel()) ?? 0) >= RULES_FOR_SITES;
  return canCheck ? client.changes.preview(values.change, values.author) : {};
}

async function commit(client: ReleasedCalls, request: ChangeRequest, call: WriteOptions): Promise<Receipt> {
  if ('entry' in request) return client.append(request.entry, { ...call, replace: request.replace === true });
  const { author, message } = request;
  const words = { ...call, author, ...(message !== undefined && { message }) };
  if ('change' in request)
    return client.changes.commit(request.change, author, { ...words, policyRef: request.policyRef });
  if ('group' in request) return client.setGroup(request.group, request.nodes, words);
  if ('move' in request) {
    const { move, remove, to } = request;
    const options = { ...words, ...(remove === true && { remove }) };
    return move.length === 1
      ? client.assignNode(move[0] ?? '', to, options)
      : client.assignNodes(move, to, options);
  }
  const { fields, policy } = request;
  const receipt = await client.setPolicy(policy.vcluster_id, policy, author, message ?? '', {
    ...call,
    ...(fields && { fields }),
  });
  return 'policy_ref' in receipt
    ? receipt
    : { pending_approval: true, sequence: Number(receipt.approval_id) };
}
