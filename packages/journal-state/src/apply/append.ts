/** Appends a checked entry to the log, and returns what that changes. */
import { assert } from '../errors.ts';
import { changesConfiguration } from '../parse/entry.ts';
import type { Layer } from '../config/layer.ts';
import { SEVERAL_NODES } from '../log/entry-log.ts';
import type { EntryExtras } from '../log/entry-log.ts';
import { isNodeList, nodesIn, singleScope } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type {
  Change,
  ConfigEntry,
  ConfigState,
  EntrySeq,
  EntryType,
  Identity,
  NewConfigEntry,
  VClusterPolicy,
} from '../types.ts';
import { proposalOf } from './approval.ts';
import { NO_VCLUSTERS } from './outcome.ts';
import type { StateChanges } from './outcome.ts';
import { checkPending } from './quota.ts';
import { RULES_FOR_KEPT_ORIGINS, RULES_FOR_OPEN_CHANGES, RULES_FOR_LASTING_DRIFT } from '../parse/rules.ts';
import { withFields } from '../intent/policies.ts';
import { entrySeq } from '../parse/fields.ts';
import { sameRequest } from './merged.ts';
import { parseIntent } from '../parse/intent.ts';

/** The state of a node after an entry in its scope. Other entry types do not change it. */
const STATE_AFTER: Partial<Readonly<Record<EntryType, ConfigState>>> = {
  AutoConverge: 'Committed',
  BootConfig: 'Committed',
  Commit: 'Committed',
  DriftDetected: 'Drifted',
  Rollback: 'Committed',
};

/** A change does not show whether a node still differs. If the node has reported its drift, its next report does. */
const keepsDrift = ({ nodes, rules }: Tables, nodeId: string): boolean =>
  rules >= RULES_FOR_LASTING_DRIFT && nodes.get(nodeId)?.drifted !== undefined;

export interface Appended {
  readonly sequence: EntrySeq;
  /** The entry waits for approval by a second person. */
  readonly pending?: true;
  readonly changes: StateChanges;
}

/** Appends a change that needs approval, as a PendingApproval. */
export function ask(
  tables: Tables,
  entry: NewConfigEntry,
  type: EntryType,
  carried: Pick<EntryExtras, 'assignment' | 'change' | 'policy' | 'rollout'> = {},
): Appended {
  const sequence = sameRequest(tables, entry, carried);
  if (sequence !== undefined) return { sequence, pending: true, changes: { staleOverlays: NO_VCLUSTERS } };
  checkPending(tables, entry.author);
  const extras = { ...carried, proposal: proposalOf(tables, type) };
  return { ...appendSpecial(tables, { ...entry, entry_type: 'PendingApproval' }, extras), pending: true };
}

/** Appends an entry with fields that only the journal sets. If it moves nodes, they move now. */
export function appendSpecial(tables: Tables, entry: NewConfigEntry, extras: EntryExtras): Appended {
  if (extras.change !== undefined) return appendChange(tables, entry, extras, extras.change);
  const { appended, layers } = append(tables, entry, extras);
  const changes = changesOf(tables, appended, layers);
  const { assignment, proposal, scope, sequence } = appended;
  if (assignment === undefined || proposal !== undefined) return { sequence, changes };
  const assigned = nodesIn(scope);
  for (const nodeId of assigned) {
    tables.nodes.assign(nodeId, assignment.to, sequence);
    if (assignment.removed === true) tables.nodes.remove(nodeId);
  }
  return { sequence, changes: { ...changes, assigned } };
}

/** Records in the log what an administrator did to the journal as a whole. */
export const appendNotice = (
  tables: Tables,
  author: Identity,
  message: string,
  extras: EntryExtras = {},
): Appended =>
  appendSpecial(
    tables,
    {
      author,
      emergency_reason: null,
      entry_type: 'PolicyUpdate',
      message,
      parent: null,
      policy_ref: null,
      scope: 'Global',
      state_delta: null,
      ttl_seconds: null,
    },
    extras,
  );

/** Applies a policy. If it has no ID, it gets one that contains the present time. */
export function appendPolicy(
  tables: Tables,
  entry: NewConfigEntry,
  given: VClusterPolicy,
  extras: EntryExtras,
): Appended {
  const { vcluster_id } = given;
  const sequence = entrySeq(tables.entries.length);
  const policy_id = given.policy_id === '' ? `${vcluster_id}@${String(sequence)}` : given.policy_id;
  const parent = tables.policies.version(vcluster_id) ?? null;
  const policy = { ...given, policy_id, updated_at: tables.clock };
  const { appended } = append(tables, { ...entry, parent, policy_ref: policy_id }, { ...extras, policy });
  return { sequence, changes: { entry: appended, staleOverlays: [vcluster_id], policy: vcluster_id } };
}

/** Each policy of a change gets its own entry in the same command, because subscribers expect a policy as a `PolicyUpdate`. */
function appendPolicies(tables: Tables, entry: NewConfigEntry, { policies = [] }: Change): void {
  for (const { fields, vcluster_id } of policies) {
    const site = entry.policy_ref?.startsWith('site:') === true ? entry.policy_ref : undefined;
    const intent = parseIntent({ ...entry.intent, fields: Object.keys(fields), site }, 'intent') ?? {};
    const policy = withFields(tables.policies.get(vcluster_id), fields);
    appendPolicy(
      tables,
      { ...entry, entry_type: 'PolicyUpdate', intent, scope: { VCluster: vcluster_id } },
      policy,
      {},
    );
  }
}

/** Links a configuration entry to the previous one. A rollback keeps its target, and an author's own parent stays. */
function linked({ entries, featureLevel, rules }: Tables, entry: NewConfigEntry): NewConfigEntry {
  const { entry_type, parent } = entry;
  const isLinked = Math.min(featureLevel, rules) >= RULES_FOR_OPEN_CHANGES && parent === null;
  return isLinked && entry_type !== 'Rollback' && changesConfiguration(entry_type)
    ? entries.linked(entry)
    : entry;
}

function appendChange(tables: Tables, given: NewConfigEntry, extras: EntryExtras, change: Change): Appended {
  if (changesConfiguration(given.entry_type)) appendPolicies(tables, given, change);
  const entry = tables.entries.append(linked(tables, given), tables.clock, SEVERAL_NODES, extras);
  const { sequence } = entry;
  const layers = tables.layersFor(entry);
  if (!changesConfiguration(entry.entry_type)) {
    tables.follow(entry, layers);
    return { sequence, changes: { entry, staleOverlays: NO_VCLUSTERS } };
  }
  // A restored journal has all moves before it reads the entry, so they come first here too.
  const assigned = change.moves.flatMap(({ nodes, to }) =>
    nodes.filter((id) => tables.nodes.assign(id, to, sequence)),
  );
  tables.follow(entry, layers);
  for (const { scope } of change.values)
    for (const id of nodesIn(scope))
      if (!keepsDrift(tables, id)) tables.nodes.setState(tables.nodes.ensure(id), 'Committed');
  const vclusters = layers.flatMap(({ scope }) =>
    scope !== 'Global' && 'VCluster' in scope ? [scope.VCluster] : [],
  );
  const staleOverlays = layers.includes(tables.scopes.global) ? 'all' : vclusters;
  return { sequence, changes: { entry, staleOverlays, ...(assigned.length === 0 ? {} : { assigned }) } };
}

export function append(
  tables: Tables,
  entry: NewConfigEntry,
  extras?: EntryExtras,
): { readonly appended: ConfigEntry; readonly layers: readonly Layer[] } {
  const known = isNodeList(entry.scope) ? undefined : tables.scopes.find(entry.scope);
  // A new scope is added only with its first entry, so a refused entry changes nothing.
  const added = isNodeList(entry.scope) ? SEVERAL_NODES : { number: tables.scopes.size, newest: -1 };
  const position = known ?? added;
  const isRollback = entry.entry_type === 'Rollback' && entry.expires === undefined && tables.rules >= 2;
  const appended = isRollback
    ? tables.entries.append(entry, tables.clock, position, {
        ...extras,
        ...(tables.rules >= RULES_FOR_KEPT_ORIGINS && { keeps_origins: true }),
        keeps_until_changed: true,
      })
    : tables.entries.append(linked(tables, entry), tables.clock, position, extras);
  const layers = known === undefined ? tables.scopes.layersFor(entry.scope) : [known];
  tables.follow(appended, layers);
  return { appended, layers };
}

/** Updates the states of the nodes. Returns what the entry has changed. */
export function changesOf(tables: Tables, entry: ConfigEntry, layers: readonly Layer[]): StateChanges {
  const [only] = layers;
  if (only !== undefined && layers.length === 1) return changesOfScope(tables, entry, only);
  for (const layer of layers) changesOfScope(tables, entry, layer);
  return { entry, staleOverlays: NO_VCLUSTERS };
}

function changesOfScope(tables: Tables, entry: ConfigEntry, layer: Layer): StateChanges {
  const { entry_type } = entry;
  // The names in the entry may share memory with a longer text, so the names of the layer are kept instead.
  const { scope } = layer;
  assert(scope === 'Global' || !('Group' in scope), 'only a change has the values of a group');
  if (scope === 'Global' || 'VCluster' in scope) {
    const stale = scope === 'Global' ? ('all' as const) : [scope.VCluster];
    const staleOverlays = changesConfiguration(entry_type) ? stale : NO_VCLUSTERS;
    return withEmergency(entry, { entry, staleOverlays });
  }
  const nodesBefore = tables.nodes.size;
  if (layer.nodeNumber < 0) layer.nodeNumber = tables.nodes.ensure(scope.Node);
  const saysState = entry.expires === undefined && entry.assignment === undefined;
  const state = saysState ? STATE_AFTER[entry_type] : undefined;
  const isKept = (entry_type === 'Commit' || entry_type === 'Rollback') && keepsDrift(tables, scope.Node);
  const changed = state !== undefined && !isKept && tables.nodes.setState(layer.nodeNumber, state);
  const isNews = changed || tables.nodes.size > nodesBefore;
  const changes: StateChanges = isNews
    ? { entry, staleOverlays: NO_VCLUSTERS, nodeState: scope.Node }
    : { entry, staleOverlays: NO_VCLUSTERS };
  return withEmergency(entry, changes);
}

function withEmergency(entry: ConfigEntry, changes: StateChanges): StateChanges {
  const isEmergency = entry.entry_type === 'EmergencyStart' || entry.entry_type === 'EmergencyEnd';
  return isEmergency ? { ...changes, emergency: singleScope(entry.scope) } : changes;
}
