/** Computes the change that undoes an entry. */
import { mapKinds } from '../parse/delta.ts';
import { rolloutName } from '../parse/step-in.ts';
import type { Steps } from '../steps.ts';
import { keysOf, packParts, type ChangePart } from '../parse/change-parts.ts';
import { VersionReader, itemDeclaring } from '../config/resolve.ts';
import { JournalStateError } from '../errors.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { nodesIn } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import type { Change, ComputeNodeId, ConfigEntry, EntrySeq, NodesMove, VClusterId } from '../types.ts';
import { policiesBefore } from '../intent/policies.ts';

/**
 * Returns the change that restores all keys, nodes and groups that an entry has changed. Later entries do not change the
 * earlier values that the steps read. @throws JournalStateError `parentUnknown`
 */
export function* inverseSteps(tables: Tables, undoes: EntrySeq): Steps<Change> {
  const entry = undoes < tables.entries.length ? tables.entries.get(undoes) : undefined;
  if (entry !== undefined) checkNoStep(tables, entry);
  const change = entry && changeOf(entry);
  if (change === undefined)
    throw new JournalStateError(
      'parentUnknown',
      `change.undoes: entry ${String(undoes)} is not a commit of values, moves or groups`,
    );
  const before = undoes - 1;
  const reader = new VersionReader(tables.entries);
  const parts: ChangePart[] = [];
  for (const { scope, delta } of keysOf(change)) {
    const layer = tables.scopes.find(scope);
    const restored = mapKinds((kind) =>
      delta[kind].length === 0
        ? delta[kind]
        : delta[kind].map(({ key }) => {
            const of = tables.scopes.keys.find(kind, key);
            const cell = of && layer?.cell(of);
            return itemDeclaring(key, cell && reader.read(cell, cell.versionAt(before)));
          }),
    );
    parts.push({ scope, delta: restored });
    yield;
  }
  const groups = tables.groups.setBy(undoes).map((name) => {
    const { nodes, order } = tables.groups.at(name, before);
    return { name, nodes: nodes.length === 0 ? null : nodes, order };
  });
  return {
    groups,
    moves: change.moves.flatMap((move) => movesBack(tables, move)),
    ...(change.policies && { policies: policiesBefore(tables, change.policies, undoes) }),
    undoes,
    values: packParts(parts),
  };
}

/** Only the last entry of a complete rollout commits something. @throws JournalStateError `parentUnknown` */
function checkNoStep({ entries, rollouts }: Tables, { rollout, sequence }: ConfigEntry): void {
  if (rollout === undefined || rollout.step === 'complete') return;
  const record = rollouts.all.get(rollout.step === 'start' ? sequence : rollout.id);
  if (record === undefined) return;
  const [name, { end }] = [rolloutName(record.id), record];
  const advice =
    end === undefined
      ? `has not ended: undo it with "pact-journal rollout abort ${name}"`
      : entries.typeOf(end) === 'Commit'
        ? `was committed as entry ${String(end)}: undo that one`
        : `entry ${String(end)} has undone already`;
  throw new JournalStateError(
    'parentUnknown',
    `change.undoes: entry ${String(sequence)} belongs to ${name}, which ${advice}`,
  );
}

/** Returns what an entry has changed, or undefined if it has no effect or its items do not show it. */
function changeOf({
  assignment,
  change,
  entry_type,
  group,
  scope,
  state_delta,
}: ConfigEntry): Change | undefined {
  if (group !== undefined) return { groups: [group], moves: [], values: [] };
  if (!changesConfiguration(entry_type)) return undefined;
  if (change !== undefined || entry_type === 'Rollback') return change;
  const moves =
    assignment === undefined ? [] : [{ from: assignment.from, nodes: nodesIn(scope), to: assignment.to }];
  return { groups: [], moves, values: state_delta === null ? [] : [{ scope, state_delta }] };
}

function movesBack(tables: Tables, { from: to, nodes }: NodesMove): readonly NodesMove[] {
  const byPresent = new Map<VClusterId | null, ComputeNodeId[]>();
  for (const id of nodes) {
    const from = tables.nodes.assignment(id);
    const alike = byPresent.get(from) ?? [];
    alike.push(id);
    if (from !== to) byPresent.set(from, alike);
  }
  return Array.from(byPresent, ([from, moved]) => ({ from, nodes: moved, to }));
}
