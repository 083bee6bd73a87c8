/** Divides the configuration of a node into what it shares with other nodes, and what it has alone. */
import { DELTA_KINDS } from '@pact-journal/journal-state';
import type { DeltaItem, DeltaKind, EffectiveConfig, NodeDelta } from '@pact-journal/journal-state';
import { REMOVED, type FileRules } from './kinds/files.ts';
import { masksIn } from './kinds/services.ts';
import { foldersOf } from './paths.ts';
import { fileSpecOf, type Item, type ItemsByKey } from './system-file.ts';
import { templatesOf } from './templates/templates.ts';
import type { TemplateJournal } from './templates/values.ts';
import type { PartialConfig } from './translate.ts';

export interface SplitConfig {
  /** Returns the shared part. It is computed only when it is needed, because it can be large. */
  readonly shared: () => PartialConfig;
  /** Returns the rest, with the templates. */
  readonly own: () => PartialConfig;
  /** Returns true if the virtual cluster or the node declares files below this path. */
  readonly isFolder: (path: string) => boolean;
  /** Returns true if the path belongs to a unit that is masked on the node. */
  readonly isMasked: (path: string) => boolean;
  /** Nodes of one virtual cluster with the same text have the same shared part. */
  readonly nodeClass: string;
}

/** Returns the keys in the `remove` lists of the virtual cluster and of the node. */
export type RemovedFiles = Readonly<Record<'shared' | 'own', (kind?: DeltaKind) => readonly string[]>>;

/**
 * Each kind except files becomes a few files that contain all of its items. So if a node has own values of a kind, it
 * shares no items of this kind. Declared files are separate, so it shares all but its own and the templates.
 */
export function splitConfig(
  vcluster: EffectiveConfig,
  { delta }: NodeDelta,
  removed: RemovedFiles = { shared: () => [], own: () => [] },
): SplitConfig {
  const ownFiles = new Set(delta.files.map(({ key }) => key));
  const ownKinds = DELTA_KINDS.filter((kind) => kind !== 'files' && delta[kind].length > 0);
  const ownRemoved = delta.files.filter(({ action }) => action === 'Remove').map(({ key }) => key);
  const own = (): PartialConfig => ({
    ...Object.fromEntries(ownKinds.map((kind) => [kind, changedItems(vcluster[kind], delta[kind])])),
    files: withRemoved(
      changedItems(templatesIn(vcluster.files), delta.files),
      ownRemoved.length > 0 ? removed.own() : [],
    ),
  });
  const isShared = ([path, item]: readonly [string, Item]): boolean =>
    !ownFiles.has(path) && !isTemplate(item);
  const shared = (): PartialConfig => {
    const kinds = DELTA_KINDS.filter((kind) => kind !== 'files' && !ownKinds.includes(kind));
    const items = Object.fromEntries(
      kinds.map((kind) => [
        kind,
        withRemoved(vcluster[kind], kind === 'packages' ? removed.shared(kind) : []),
      ]),
    );
    return { ...items, files: new Map([...withRemoved(vcluster.files, removed.shared())].filter(isShared)) };
  };
  const hasServices = delta.services.length > 0;
  const masked = hasServices
    ? masksIn(changedItems(vcluster.services, delta.services))
    : masksOf(vcluster.services);
  const maskedFiles = hasServices ? [...masked].filter((path) => vcluster.files.has(path)) : [];
  const ownFolders = foldersOf(
    existing(delta.files.filter(({ action }) => action !== 'Remove').map((item) => [item.key, item])),
  );
  const isFolder = (path: string): boolean => ownFolders.has(path) || foldersIn(vcluster.files).has(path);
  const nodeClass = [...ownKinds, ...ownFiles, '', ...maskedFiles, '', ...ownFolders, '', ...ownRemoved].join(
    '\0',
  );
  return { shared, own, isFolder, isMasked: (path) => masked.has(path), nodeClass };
}

export const withRemoved = (files: ItemsByKey, paths: readonly string[]): ItemsByKey =>
  paths.length === 0 ? files : new Map([...files, ...paths.map((path) => [path, REMOVED] as const)]);

const existing = (files: Iterable<readonly [string, Item]>): readonly string[] =>
  [...files].flatMap(([path, item]) => (fileSpecOf(item).type === 'absent' ? [] : [path]));

export function rulesOfNode(
  journal: TemplateJournal,
  nodeId: string,
  { isFolder, isMasked }: SplitConfig,
  onlyPublic: boolean,
): FileRules {
  return {
    read: (path, item) => templatesOf(journal).file(nodeId, path, item),
    isSecret: (hash) => journal.contentAccess(hash) === 'secret',
    isFolder,
    isMasked,
    onlyPublic,
  };
}

/** A template has another content on each node. */
function isTemplate({ spec }: Item): boolean {
  return spec !== undefined && 'template' in spec;
}

/** By the files of a virtual cluster, because all of its nodes need the same templates. */
const templates = new WeakMap<ItemsByKey, ItemsByKey>();

function templatesIn(files: ItemsByKey): ItemsByKey {
  let found = templates.get(files);
  if (found === undefined) {
    found = new Map([...files].filter(([, item]) => isTemplate(item)));
    templates.set(files, found);
  }
  return found;
}

/** By the services of a virtual cluster. */
const masks = new WeakMap<ItemsByKey, ReadonlySet<string>>();

function masksOf(services: ItemsByKey): ReadonlySet<string> {
  const found = masks.get(services) ?? masksIn(services);
  masks.set(services, found);
  return found;
}

/** By the files of a virtual cluster. */
const folders = new WeakMap<ItemsByKey, ReadonlySet<string>>();

function foldersIn(files: ItemsByKey): ReadonlySet<string> {
  const found = folders.get(files) ?? foldersOf(existing(files));
  folders.set(files, found);
  return found;
}

export function changedItems(items: ItemsByKey, changes: readonly DeltaItem[]): ItemsByKey {
  if (changes.length === 0) return items;
  const changed = new Map(items);
  for (const { action, key, value, spec } of changes) {
    if (action === 'Remove') changed.delete(key);
    else changed.set(key, { value, ...(spec === undefined ? {} : { spec }) });
  }
  return changed;
}
