/** Tries a plan on a draft of the journal, and translates the result to boot files as a member would. */
import { ArchiveCheck, type OmittedItem } from '@pact-journal/boot-files/internal/translation';
import {
  formatScope,
  type ComputeNodeId,
  type Declaration,
  type DeltaItem,
  type DeltaKind,
  type EffectiveItem,
} from '@pact-journal/journal-state';
import type { ChangePart } from '@pact-journal/journal-state/internal/commands';
import { newlyShared, sharedAddresses } from './addresses.ts';
import { hiddenFiles, repeatedIds, sharedIds } from './conflicts.ts';
import { Draft, type KnownContent } from './draft.ts';
import { deltaFrom, itemsIn } from './plan-site.ts';
import { nameOfKey, type PartScope, type Plan, type Present } from './present.ts';

/** An item that some nodes would not get. There are no nodes if its scope has none yet. */
export interface Omission extends OmittedItem {
  readonly nodes: readonly ComputeNodeId[];
}

export interface Rehearsal {
  /** The plan with complete items. */
  readonly plan: Plan;
  /** The items of the plan with the values that they replace, for people. */
  readonly shown: readonly ChangePart[];
  /** What the nodes would lack because of the plan, or although the plan declares it. */
  readonly omissions: readonly Omission[];
  /** Results that are almost certainly mistakes. */
  readonly objections: readonly string[];
}

/** Items of these kinds reach a node or not, whatever else it has. */
const INDEPENDENT: readonly DeltaKind[] = ['kernel', 'packages', 'gpu', 'mounts'];

export function rehearse(
  present: Present,
  given: Plan,
  contents: ReadonlyMap<string, KnownContent>,
): Rehearsal {
  const changed = new Set(
    given.parts.flatMap(({ delta }) => itemsIn(delta).map(({ kind, item }) => nameOfKey(kind, item.key))),
  );
  const matters = ({ kind, item }: Declaration): boolean =>
    !INDEPENDENT.includes(kind) || changed.has(nameOfKey(kind, item.key));
  const draft = new Draft({ ...present, declarations: present.declarations.filter(matters) }, contents);
  const plan = { ...given, parts: given.parts.map((part) => draft.completed(part)) };

  const known = reachedNodes(draft, plan).filter((node) => present.assignments.has(node));
  const lacked = new Set(
    omissionsOf(draft, known, []).flatMap((omission) =>
      omission.nodes.map((node) => `${textOf(omission)} ${node}`),
    ),
  );
  const before = plan.parts.map((part) => valuesOf(draft, part));
  const delivered = deliveredFiles(draft, plan, known, contents);
  const shared = sharedAddresses(draft, plan);
  const stored = present.declarations.flatMap(({ kind, item }) => (kind === 'files' ? [item] : []));
  const repeated = repeatedIds([...stored, ...plan.parts.flatMap(({ delta }) => delta.files)], contents);
  const wide = plan.parts.flatMap(({ scope }) => (scope === 'Global' || 'VCluster' in scope ? [scope] : []));
  const conflicts = (): ReadonlyMap<string, string> =>
    sharedIds(
      draft,
      repeated,
      repeated.size === 0 ? [] : [...wide, ...reachedNodes(draft, plan).map((Node) => ({ Node }))],
    );
  const oldConflicts = conflicts();
  draft.commit(plan);

  const omissions = omissionsOf(
    draft,
    reachedNodes(draft, plan),
    plan.parts.map(({ scope }) => scope),
  ).flatMap((omission) => {
    const isDeclared = changed.has(nameOfKey(omission.kind, omission.key));
    const nodes = omission.nodes.filter((node) => isDeclared || !lacked.has(`${textOf(omission)} ${node}`));
    return nodes.length > 0 || (isDeclared && omission.nodes.length === 0) ? [{ ...omission, nodes }] : [];
  });
  const lost = delivered.filter(({ scope, path }) => {
    const item = draft.effectiveItem(scope, 'files', path);
    return item !== undefined && item.value !== null && !contents.has(item.value);
  });
  const objections = [
    ...lost
      .slice(0, 1)
      .map(
        ({ scope, path }) =>
          `${formatScope(scope)} would lose ${path}, because only the hash of its new content is given: declare the content, for example with "set files ${path} --from FILE"`,
      ),
    ...newlyShared(shared, sharedAddresses(draft, plan)),
    ...[...conflicts()].flatMap(([name, objection]) => (oldConflicts.has(name) ? [] : [objection])),
    ...hiddenFiles(draft, plan).slice(0, 1),
  ];
  return {
    plan,
    omissions,
    objections,
    shown: plan.parts.map((part, at) => shownPart(part, before[at] ?? [], valuesOf(draft, part))),
  };
}

const textOf = ({ kind, key, reason }: OmittedItem): string => JSON.stringify([kind, key, reason]);

function reachedNodes(draft: Draft, { groups, moves, parts }: Plan): readonly ComputeNodeId[] {
  const scopes = [...parts.map(({ scope }) => scope), ...groups.map(({ name }) => ({ Group: name }))];
  return [
    ...new Set([
      ...scopes.flatMap((scope) => [...draft.nodesIn(scope)]),
      ...[...moves, ...groups].flatMap(({ nodes }) => nodes ?? []),
    ]),
  ];
}

/** `scopes`: also translates each of them that has no nodes. */
export function omissionsOf(
  draft: Draft,
  nodes: readonly ComputeNodeId[],
  scopes: readonly PartScope[],
): readonly Omission[] {
  const leftOut = new ArchiveCheck(draft);
  const found = new Map<string, OmittedItem & { readonly nodes: ComputeNodeId[] }>();
  // Most items are the same objects for all nodes of a virtual cluster.
  const texts = new WeakMap<OmittedItem, string>();
  const add = (item: OmittedItem, node?: ComputeNodeId): void => {
    const text = texts.get(item) ?? textOf(item);
    texts.set(item, text);
    const known = found.get(text) ?? { ...item, nodes: [] };
    found.set(text, known);
    if (node !== undefined) known.nodes.push(node);
  };
  for (const node of nodes) for (const item of leftOut.ofNode(node)) add(item, node);
  for (const scope of scopes)
    if ((scope === 'Global' || 'VCluster' in scope) && [...draft.nodesIn(scope)].length === 0)
      for (const item of leftOut.ofScope(scope)) add(item);
  return [...found.values()];
}

/** Returns the files with a content that the plan declares again, and where they are in effect. */
function deliveredFiles(
  draft: Draft,
  { parts }: Plan,
  known: readonly ComputeNodeId[],
  contents: ReadonlyMap<string, KnownContent>,
): readonly { readonly scope: Exclude<PartScope, { Group: string }>; readonly path: string }[] {
  return parts.flatMap(({ scope, delta }) => {
    const paths = delta.files
      .filter(({ action, value }) => action === 'Add' && value !== null && !contents.has(value))
      .map(({ key }) => key);
    const members =
      scope !== 'Global' && 'Group' in scope
        ? known
            .filter((node) => draft.inventory.groupsOf(node).includes(scope.Group))
            .map((Node) => ({ Node }))
        : [scope];
    return paths.flatMap((path) =>
      members
        .filter((each) => contents.has(draft.effectiveItem(each, 'files', path)?.value ?? ''))
        .map((each) => ({ scope: each, path })),
    );
  });
}

type Value = Pick<EffectiveItem, 'value' | 'spec'> | undefined;

/** Returns the value in effect for each item of a part. For a group, this is what the group declares. */
function valuesOf(draft: Draft, { scope, delta }: ChangePart): readonly Value[] {
  if (scope === 'Global' || !('Group' in scope))
    return itemsIn(delta).map(({ kind, item }) => draft.effectiveItem(scope, kind, item.key));
  const own = [...draft.nodeGroups.declarations()].filter(
    ({ group, item }) => group === scope.Group && item.action === 'Add',
  );
  return itemsIn(delta).map(
    ({ kind, item }) => own.find((each) => each.kind === kind && each.item.key === item.key)?.item,
  );
}

function shownPart(
  { scope, delta }: ChangePart,
  before: readonly Value[],
  after: readonly Value[],
): ChangePart {
  const items = itemsIn(delta).map(({ kind, item }, at) => ({
    kind,
    item: effectOf(item, before[at], after[at]),
  }));
  return { scope, delta: deltaFrom(items) };
}

/** Returns the item itself if the value in effect stays the same. */
function effectOf(item: DeltaItem, from: Value, to: Value): DeltaItem {
  if (from?.value === to?.value && JSON.stringify(from?.spec) === JSON.stringify(to?.spec)) return item;
  return {
    action: to === undefined ? 'Remove' : from === undefined ? 'Add' : 'Modify',
    key: item.key,
    previous: from?.value ?? null,
    ...(from?.spec === undefined ? {} : { previous_spec: from.spec }),
    ...(to?.spec === undefined ? {} : { spec: to.spec }),
    value: to?.value ?? null,
  };
}
