/** Changes of several scopes in one entry (`CommitChange`). Everything is checked before anything changes. */
import { canonicalJson } from '../canonical.ts';
import { keysOf, partsWithFiles } from '../parse/change-parts.ts';
import { JournalStateError } from '../errors.ts';
import { GROUP_SCOPES_MAX, GROUPS_MAX, VCLUSTERS_MAX } from '../limits.ts';
import { entrySeq, refuse } from '../parse/fields.ts';
import { nodesIn } from '../parse/scope.ts';
import { checkOverlap, checkRequired, checkRestored } from '../rollouts/guards.ts';
import { toEnd } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, EntrySeq, Identity, JournalCommand, NewConfigEntry } from '../types.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { appendSpecial, ask } from './append.ts';
import type { Appended } from './append.ts';
import { checkApprovedMove, checkAssignment, checkLasting } from './assignment.ts';
import { wantsApproval } from './change-reach.ts';
import { checkSecretFiles } from './content.ts';
import { countedIn, countedVClusters } from './counted.ts';
import { inverseSteps } from './inverse.ts';
import { checkErasedIn } from './secrets.ts';
import { checkHistory, checkItems, checkNames, checkPending } from './quota.ts';
import { itemsOf, sizeLimits } from '../parse/sizes.ts';
import { merged, withContents, type Merged } from './merged.ts';

const KEY_WORDS_LENGTH_MAX = 200;

export type CommitChange = Extract<JournalCommand, { readonly type: 'CommitChange' }>;

/** The rollout of an ordinary entry also has these fields of that entry. */
export type ChangeToCommit = CommitChange & Partial<Pick<NewConfigEntry, 'parent' | 'ttl_seconds'>>;

/** @throws JournalStateError with the code of the broken rule. Then nothing has changed */
export function commitChange(tables: Tables, command: ChangeToCommit): Appended {
  const { isWaiting, ...result } = checkCommitChange(tables, command);
  const { entry, extras } = result;
  return withContents(tables, result, () =>
    isWaiting ? ask(tables, entry, entry.entry_type, extras) : appendSpecial(tables, entry, extras),
  );
}

export function entryOfChange(command: ChangeToCommit): Merged {
  const { author, parent = null, policy_ref = null, rollout, ttl_seconds = null } = command;
  const { intent, ...bare } = command.change;
  // Caches recognize a change by its identity.
  const change = intent === undefined ? command.change : bare;
  const message = command.message ?? (rollout && keyWords(change)) ?? summaryOf(change);
  const { undoes } = change;
  const entry: NewConfigEntry = {
    author,
    emergency_reason: null,
    // The Commit of a rollout comes at its end.
    entry_type: rollout !== undefined ? 'PolicyUpdate' : undoes === undefined ? 'Commit' : 'Rollback',
    ...(intent && { intent }),
    message,
    parent: undoes === undefined || undoes === 0 ? parent : entrySeq(undoes - 1),
    policy_ref,
    scope: 'Global',
    state_delta: null,
    ttl_seconds,
  };
  const extras = { change, ...(rollout && { rollout: { plan: rollout, step: 'start' as const } }) };
  return { entry, extras };
}

/** Returns the entry, and whether a second person must approve it. @throws JournalStateError with the code of the broken rule */
export function checkCommitChange(
  tables: Tables,
  command: ChangeToCommit,
): Merged & { readonly isWaiting: boolean } {
  const { author, change, rollout } = command;
  if (rollout !== undefined && change.undoes !== undefined)
    refuse('change.undoes', 'left out in a rollout', change.undoes);
  checkChange(tables, author, change, rollout);
  // An entry that is undone had no other contents than the scope had before.
  if (change.undoes === undefined)
    for (const { delta } of partsWithFiles(change))
      checkSecretFiles(tables, { author, entry_type: 'Commit', state_delta: delta });
  const isWaiting = wantsApproval(tables, change);
  if (isWaiting) checkPending(tables, author);
  const { entry, extras } = entryOfChange(command);
  return { ...merged(tables, entry, extras), isWaiting };
}

/** Checks a change against the present state. `asked`: the request, if the change is being approved. */
export function checkChange(
  tables: Tables,
  author: Identity,
  change: Change,
  plan: RolloutPlan | undefined,
  asked?: EntrySeq,
): void {
  checkHistory(tables, author);
  checkSize(tables, change);
  checkErasedIn(tables, change);
  checkOverlap(tables, change, { plan });
  checkRequired(tables, change, plan);
  checkRestored(tables, change, plan);
  for (const { scope, delta } of keysOf(change)) checkItems(tables, scope, delta);
  for (const move of change.moves)
    for (const id of move.nodes) {
      const now = tables.nodes.assignment(id);
      if (now !== move.from)
        throw new JournalStateError(
          'nodeChanged',
          `change.moves: node ${id} now belongs to ${now ?? 'no vcluster'}; plan the change again`,
        );
      if (asked === undefined) checkAssignment(tables, id, move.to);
      else checkApprovedMove(tables, id, move, asked);
      if (move.to !== null && tables.policies.twoPersons.has(move.to)) checkLasting(tables, id);
    }
  for (const { name } of asked === undefined ? [] : change.groups)
    if (
      Math.max(tables.scopes.groups.get(name)?.version ?? -1, tables.groups.at(name).sequence) > (asked ?? 0)
    )
      throw new JournalStateError(
        'nodeChanged',
        `pending: the nodes or values of group ${name} have changed since; ask for it again`,
      );
  if (
    change.undoes !== undefined &&
    canonicalJson(toEnd(inverseSteps(tables, change.undoes))) !== canonicalJson(change)
  )
    throw new JournalStateError(
      'previousChanged',
      `change: no longer undoes entry ${String(change.undoes)}; plan it again`,
    );
}

function checkSize(tables: Tables, { groups, moves, policies = [], values }: Change): void {
  const { listedItems, listedNodes } = sizeLimits(tables.rules);
  checkAtMost(itemsOf({ values }), listedItems, 'items in one change');
  const listed = [...moves, ...groups].flatMap(({ nodes }) => nodes ?? []);
  checkAtMost(listed.length, listedItems, 'moved and grouped nodes in one change');
  const names = [...new Set([...listed, ...values.flatMap(({ scope }) => nodesIn(scope))])];
  // A member does nothing else while it applies the change. More nodes could cause an election.
  checkAtMost(names.length, listedNodes, 'nodes in one change');
  checkNames(tables, names);

  const scopes = values.flatMap(({ scope }) => (scope === 'Global' ? [] : [scope]));
  const vclusters = [
    ...scopes.flatMap((scope) => ('VCluster' in scope ? [scope.VCluster] : [])),
    ...policies.map(({ vcluster_id }) => vcluster_id),
    ...moves.flatMap(({ to }) => to ?? []),
  ];
  const counted = countedIn(tables);
  if (!vclusters.every((id) => counted.hasVCluster(tables, id)))
    checkAtMost(
      new Set([...countedVClusters(tables, counted), ...vclusters]).size,
      VCLUSTERS_MAX,
      'virtual clusters',
    );
  const added = groups.filter(({ name, nodes }) => nodes !== null && tables.groups.get(name) === undefined);
  checkAtMost(tables.groups.size + added.length, GROUPS_MAX, 'groups');
  const named = [
    ...scopes.flatMap((scope) => ('Group' in scope ? [scope.Group] : [])),
    ...groups.map(({ name }) => name),
  ];
  checkAtMost(
    new Set([...counted.groupNames(tables), ...named]).size,
    GROUP_SCOPES_MAX,
    `names of groups${counted.included}`,
  );
}

function checkAtMost(count: number, limit: number, what: string): void {
  if (count > limit)
    throw new JournalStateError(
      'quotaExceeded',
      `change: there would be ${String(count)} ${what}, at most ${String(limit)} are allowed`,
    );
}

/** Returns the first keys of a change. Returns undefined if its scopes have different ones, because all their readers see the message. */
export function keyWords({ groups, moves, policies = [], values }: Change): string | undefined {
  const [only] = values;
  if (only === undefined || groups.length + moves.length + policies.length + values.length > 1)
    return undefined;
  const keys = DELTA_KINDS.flatMap((kind) => only.state_delta[kind].map(({ key }) => `${kind} ${key}`));
  const text = keys.slice(0, 2).join(', ') + (keys.length > 2 ? ` and ${String(keys.length - 2)} more` : '');
  return text !== '' && text.length <= KEY_WORDS_LENGTH_MAX ? text : undefined;
}

/** Returns the message of the entry, for programs that show only messages. */
function summaryOf({ groups, moves, policies = [], undoes, values }: Change): string {
  if (undoes !== undefined) return `undoes ${String(undoes)}`;
  const counts = {
    'scopes with new values': values.reduce((sum, { scope }) => sum + Math.max(1, nodesIn(scope).length), 0),
    'moved nodes': moves.reduce((sum, { nodes }) => sum + nodes.length, 0),
    'changed groups': groups.length,
    'changed policies': policies.length,
  };
  return Object.entries(counts)
    .flatMap(([what, count]) => (count === 0 ? [] : [`${what}: ${String(count)}`]))
    .join(', ');
}
