/** Turns an import into a site for one journal, so that each node boots with the values of the file. */
import {
  formatScope,
  GROUPS_MAX,
  RULES_NEWEST,
  type ComputeNodeId,
  type Declaration,
} from '@pact-journal/journal-state';
import { sizeLimits } from '@pact-journal/journal-state/internal/commands';
import { sameItem } from '../input/configuration.ts';
import { deltaOfDocument } from '../input/delta-input.ts';
import type { NewFiles } from '../input/new-files.ts';
import type { SiteMembers } from '../input/site-layout.ts';
import { checkWellFormed } from '../input/well-formed.ts';
import { deltaFrom } from '../plan/plan-site.ts';
import { byScope, type PartScope, type Present } from '../plan/present.ts';
import type { Site, SiteTable } from '../site.ts';
import type { Wanted, WantedGroup } from './scopes.ts';
import type { ImportedItem, Omissions, Settings } from './source.ts';

export interface ImportOptions {
  /** The file, for messages. */
  readonly name: string;
  /** Gets the contents of the variables. */
  readonly files: NewFiles;
  readonly omitted: Omissions;
  /** Without groups, their settings go to the nodes. */
  readonly withGroups: boolean;
  /** Accepts values that no node can use. */
  readonly force: boolean;
}

type Declared = ReadonlyMap<string, Declaration>;

interface PlacedGroup extends WantedGroup {
  /** Its nodes that the file does not have. */
  readonly others: readonly ComputeNodeId[];
}

const NO_GROUP = 'groups that this journal or this role cannot have; their nodes get the values';
const SHADOWING = 'groups with the name of a virtual cluster; their nodes get the values';

const NOTHING: Settings = new Map();

/**
 * A node declares only what it would not inherit. An import removes no key from a node, but it ends the values of nodes and
 * imported groups that would hide the ones in the file.
 */
export function siteOf(wanted: Wanted, present: Present, options: ImportOptions): Site {
  const declaring = byScope(present.declarations);
  const declaredBy = (scope: PartScope): Declared => declaring.get(formatScope(scope))?.declared ?? new Map();
  const groups = placedGroups(wanted, present, options);
  const tables: SiteTable[] = [];
  const members: SiteMembers[] = [];
  const hashed = hashing(options);
  const add = (scope: PartScope, settings: Settings, isHiding: (key: string) => boolean): void => {
    const where = `${options.name}: ${formatScope(scope)}`;
    const ended = [...declaredBy(scope)].filter(([key]) => !settings.has(key) && isHiding(key));
    const delta = deltaFrom([
      ...Array.from(settings.values(), hashed),
      ...ended.map(([, each]) => unset(each)),
    ]);
    if (!options.force) checkWellFormed(deltaFrom(Array.from(settings.values(), hashed)), where);
    tables.push({
      scope: scope !== 'Global' && 'Node' in scope ? { nodes: [literal(scope.Node)] } : scope,
      delta,
      where,
    });
  };
  const assigned = new Map(Array.from(wanted.vclusters.keys(), (name) => [name, new Array<string>()]));
  for (const [node, to] of wanted.assignments) assigned.get(to)?.push(literal(node));
  for (const [VCluster, settings] of wanted.vclusters) {
    members.push({ scope: { VCluster }, nodes: assigned.get(VCluster), where: options.name });
    add({ VCluster }, settings, () => false);
  }

  // What the groups of each node declare. An undefined item is one that the import does not control.
  const layers = new Map<ComputeNodeId, ReadonlyMap<string, ImportedItem | undefined>[]>();
  const addLayer = (
    nodes: readonly ComputeNodeId[],
    layer: ReadonlyMap<string, ImportedItem | undefined>,
  ): void => {
    for (const node of layer.size === 0 ? [] : nodes) layers.set(node, [...(layers.get(node) ?? []), layer]);
  };
  for (const [at, [Group, { nodes, others, settings }]] of [...groups].entries()) {
    const order =
      others.length === 0 ? at + 1 : (present.groups.find(({ name }) => name === Group)?.order ?? 0);
    members.push({ scope: { Group }, nodes: [...nodes, ...others].map(literal), order, where: options.name });
    if (others.length > 0) continue;
    add({ Group }, settings, (key) => nodes.some((node) => wanted.nodes.get(node)?.has(key) === true));
    addLayer(nodes, settings);
  }
  for (const { name, nodes } of present.groups)
    if (groups.get(name)?.others.length !== 0)
      addLayer(
        groups.get(name)?.nodes ?? nodes ?? [],
        new Map(Array.from(declaredBy({ Group: name }).keys(), (key) => [key, undefined])),
      );

  for (const [Node, settings] of wanted.nodes) {
    const inherited = [
      wanted.vclusters.get(wanted.assignments.get(Node) ?? '') ?? NOTHING,
      ...(layers.get(Node) ?? []),
    ];
    const own = [...settings].filter(
      ([key, { item }]) => !sameItem(item, inherited.findLast((layer) => layer.has(key))?.get(key)?.item),
    );
    add({ Node }, new Map(own), (key) => settings.has(key));
  }
  return { id: undefined, members, tables };
}

/** A name in a file is never a list. */
const literal = (node: ComputeNodeId): string => `=${node}`;

const unset = ({ kind, item: { key } }: Declaration): ImportedItem => ({
  kind,
  item: { action: 'Unset', key, previous: null, value: null },
});

/** Returns the groups that the journal can have. The import changes no values of nodes outside of the file. */
function placedGroups(
  wanted: Wanted,
  present: Present,
  { omitted, withGroups }: ImportOptions,
): ReadonlyMap<string, PlacedGroup> {
  const vclusters = new Set(present.assignments.values());
  // A group with such a name would hide these nodes from `@NAME`.
  const withOtherNodes = new Set(
    [...present.assignments].filter(([node]) => !wanted.assignments.has(node)).map(([, name]) => name),
  );
  const groups = new Map<string, PlacedGroup>();
  let count = present.groups.length;
  for (const [name, group] of wanted.groups) {
    const stored = present.groups.find((each) => each.name === name);
    const others = stored?.nodes?.filter((node) => !wanted.nodes.has(node)) ?? [];
    const isFree =
      stored !== undefined ||
      (count < GROUPS_MAX &&
        (!vclusters.has(name) || (wanted.vclusters.has(name) && !withOtherNodes.has(name))) &&
        /^[^\s,@[\]]+$/u.test(name));
    if (withGroups && isFree && group.nodes.length + others.length <= sizeLimits(RULES_NEWEST).listedNodes) {
      groups.set(name, { ...group, others });
      if (stored === undefined) count += 1;
    } else omitted.add(vclusters.has(name) ? SHADOWING : NO_GROUP, name);
  }
  return groups;
}

/** Returns a function that replaces the content of a variable by its hash. */
function hashing({ files, name }: ImportOptions): (setting: ImportedItem) => ImportedItem {
  const known = new Map<string, ImportedItem>();
  return (setting) => {
    const { kind, item } = setting;
    if (kind !== 'files') return setting;
    const text = JSON.stringify([item.key, item.value, item.spec]);
    if (!known.has(text)) {
      const document = {
        files: {
          [item.key]: {
            ...item.spec,
            ...(setting.isPublic === true && { secret: false }),
            content: `${item.value ?? ''}\n`,
          },
        },
      };
      for (const file of deltaOfDocument(files.takeFrom(document, '-', name), name).files)
        known.set(text, { kind, item: file });
    }
    return known.get(text) ?? setting;
  };
}
