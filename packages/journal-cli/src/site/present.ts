/** Reads what a plan needs to know about the journal. */
import type { ComputeNodeId, Declaration, DeltaItem, Scope, StateDelta } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { NewFiles } from '@pact-journal/site-config/internal/files';
import {
  itemsIn,
  nameOfKey,
  NOTHING_PRESENT,
  accountAt,
  VARIABLES_FOLDER,
  type KnownContent,
  type Plan,
  type Present,
} from '@pact-journal/site-config/internal/plan';
import { isNotFound, knownNodes, QUESTIONS_MAX } from '../input/known-nodes.ts';

export async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const list: Item[] = [];
  for await (const item of items) list.push(item);
  return list;
}

/** Returns the groups of a node. The one whose values win comes last. */
export async function groupsOfNode(journal: JournalClient, node: ComputeNodeId): Promise<readonly string[]> {
  const groups = (await all(journal.groups())).filter(({ nodes }) => nodes.includes(node));
  return groups.sort((a, b) => (a.order ?? 0) - (b.order ?? 0)).map(({ name }) => name);
}

/** Returns the keys that the groups of a node declare, by `nameOfKey`. */
export async function groupKeysOf(journal: JournalClient, node: ComputeNodeId): Promise<ReadonlySet<string>> {
  const groups = await groupsOfNode(journal, node);
  const declarations = groups.length === 0 ? [] : await all(journal.changes.groupValues());
  return new Set(
    declarations.flatMap(({ group, kind, item }) =>
      group !== undefined && groups.includes(group) ? [nameOfKey(kind, item.key)] : [],
    ),
  );
}

/** Returns all that the caller can read. With a few `nodes`, returns only the scopes that they inherit from, unless a template needs more. */
export async function readPresent(
  journal: JournalClient,
  nodes: readonly ComputeNodeId[] = [],
): Promise<Present> {
  const [scopes, groups, ofGroups] = await Promise.all([
    nodes.length > 0 && nodes.length <= QUESTIONS_MAX ? readSome(journal, nodes) : readAll(journal),
    all(journal.groups()),
    all(journal.changes.origins('groups')),
  ]);
  const declarations = [...scopes.declarations, ...ofGroups];
  const isPartial = nodes.length > 0 && nodes.length <= QUESTIONS_MAX;
  if (isPartial && declarations.some(({ item }) => seesOtherNodes(item))) return readPresent(journal);
  return { ...scopes, declarations, groups };
}

/** Like `readPresent`, for the keys of a delta. It reads no nodes if no narrower scope declares one of these keys. */
export async function readNarrower(
  journal: JournalClient,
  scope: Scope,
  delta: StateDelta,
): Promise<Present> {
  const keys = new Set(itemsIn(delta).map(({ kind, item }) => nameOfKey(kind, item.key)));
  const [only, other] = new Set(itemsIn(delta).map(({ kind }) => kind));
  const lists = await Promise.all([
    all(journal.changes.origins('scopes', other === undefined ? only : undefined)),
    all(journal.changes.origins('groups')),
  ]);
  const isNarrower = (each: Declaration): boolean =>
    each.group !== undefined || (each.scope !== 'Global' && (scope === 'Global' || 'Node' in each.scope));
  const declarations = lists
    .flat()
    .filter((each) => isNarrower(each) && keys.has(nameOfKey(each.kind, each.item.key)));
  if (declarations.length === 0) return NOTHING_PRESENT;
  const [assignments, groups] = await Promise.all([readAssignments(journal), all(journal.groups())]);
  return { assignments, declarations, groups };
}

const readAssignments = async (journal: JournalClient): Promise<Present['assignments']> =>
  new Map((await all(journal.nodes())).map(({ node_id, vcluster_id }) => [node_id, vcluster_id]));

export const seesOtherNodes = ({ spec }: DeltaItem): boolean =>
  spec !== undefined && 'syntax' in spec && spec.syntax === 'liquid';

async function readAll(journal: JournalClient): Promise<Omit<Present, 'groups'>> {
  const [declarations, assignments] = await Promise.all([
    all(journal.changes.origins('scopes')),
    readAssignments(journal),
  ]);
  return { declarations, assignments };
}

async function readSome(
  journal: JournalClient,
  nodes: readonly ComputeNodeId[],
): Promise<Omit<Present, 'groups'>> {
  const assignments = await knownNodes(journal, nodes);
  const vclusters = [...new Set(assignments.values())].flatMap((VCluster) =>
    VCluster === null ? [] : [{ VCluster }],
  );
  const scopes: readonly Scope[] = [
    'Global',
    ...vclusters,
    ...Array.from(assignments.keys(), (Node) => ({ Node })),
  ];
  const lists = await Promise.all(scopes.map((scope) => declarationsOf(journal, scope)));
  return { declarations: lists.flat(), assignments };
}

/** Returns nothing for a scope that does not exist yet. */
export const declarationsOf = (journal: JournalClient, scope: Scope): Promise<Declaration[]> =>
  all(journal.declarations(scope)).catch((error: unknown) => {
    if (isNotFound(error)) return [];
    throw error;
  });

/** Returns the contents that exist after a plan: the new ones in `files`, and the stored ones. Only templates, variables and accounts have bytes. */
export async function readContents(
  journal: JournalClient,
  present: Present,
  { parts }: Pick<Plan, 'parts'>,
  files?: NewFiles,
): Promise<ReadonlyMap<string, KnownContent>> {
  const contents = new Map<string, KnownContent>(files?.contents);
  const items = [
    ...present.declarations.flatMap(({ kind, item }) => (kind === 'files' ? [item] : [])),
    ...parts.flatMap(({ delta }) => delta.files),
  ];
  const isTemplate = ({ spec }: DeltaItem): boolean => spec !== undefined && 'template' in spec;
  // A change can make a stored content a template without naming its hash.
  const templates = new Set(items.filter(isTemplate).map(({ key }) => key));
  const isRead = ({ key }: DeltaItem): boolean =>
    templates.has(key) ||
    accountAt(key) !== undefined ||
    (templates.size > 0 && key.startsWith(VARIABLES_FOLDER));
  for (const withPublic of [true, false]) {
    const wanted = items.flatMap((item) =>
      item.value === null || contents.has(item.value) || isRead(item) !== withPublic ? [] : [item.value],
    );
    for await (const { hash, ...known } of journal.contents([...new Set(wanted)], {
      withPublic,
      withSecrets: false,
    }))
      contents.set(hash, known);
  }
  return contents;
}
