/** Compares one declared file, with the translation that boots use. */
import { HOSTNAME_PATH } from '@pact-journal/boot-files';
import { lineDiff } from '@pact-journal/boot-files/internal/diff';
import { encodeItem } from '@pact-journal/boot-files/internal/protocol';
import {
  COMMAND_LINE_PATH,
  declaredFiles,
  fileItems,
  fileSpecOf,
  hostnameFile,
  masksIn,
  REMOVED,
  UNIT_FOLDER,
  unitItems,
  type FileRules,
  type Item,
  type ManifestItem,
} from '@pact-journal/boot-files/internal/translation';
import type { ComputeNodeId } from '@pact-journal/journal-state';
import type { LayeredConfig, Steps } from '@pact-journal/journal-state/internal/config';
import type { ItemEffect, NodeAction } from '@pact-journal/journal-state/internal/effect';
import { prepareFile, type RendererSource } from './rendering.ts';
import type { Side } from './side.ts';

/** A configuration on one side. Without a node, templates are compared as they are written. */
export interface SideConfig {
  readonly side: Side;
  readonly config: LayeredConfig;
  readonly node?: ComputeNodeId;
}

export type Reaction = Pick<NodeAction, 'action' | 'name'>;

export interface FileChange {
  readonly details: Pick<ItemEffect, 'diff' | 'left_out' | 'note'>;
  readonly actions: readonly Reaction[];
}

/** What a node gets for a path: the file, and the kernel setting in it. */
interface Delivery {
  readonly items: readonly ManifestItem[];
  readonly problem: string | undefined;
}

const NOTHING = new Uint8Array();
const MASKED = 'the unit is masked';
const NEEDS_REBOOT = new Set([HOSTNAME_PATH, COMMAND_LINE_PATH]);

/** Returns the item of a path. A file that a `Remove` forbids is declared as absent. */
export function fileItem(config: LayeredConfig, path: string): Item | undefined {
  const statement = config.origin('files', path)?.get('files', path);
  return statement === 'forbidden' ? REMOVED : (statement ?? undefined);
}

export class FileComparer {
  /** The nodes that the change names. */
  readonly #named: readonly ComputeNodeId[];
  readonly #renderer: RendererSource | undefined;
  /** Many nodes share the contents, and a diff takes long. */
  readonly #diffs = new WeakMap<Uint8Array, WeakMap<Uint8Array, FileChange['details']>>();

  constructor(named: readonly ComputeNodeId[], renderer: RendererSource | undefined) {
    this.#renderer = renderer;
    this.#named = named;
  }

  /** Returns undefined if a node gets the same on both sides. */
  *compare(from: SideConfig, to: SideConfig, path: string): Steps<FileChange | undefined> {
    const [old, now] = [fileItem(from.config, path), fileItem(to.config, path)];
    const isSecretOn = ({ side }: SideConfig, item: Item | undefined): boolean =>
      side.journal.contentAccess(item?.value ?? '') === 'secret';
    const isSecret = isSecretOn(from, old) || isSecretOn(to, old) || isSecretOn(to, now);
    const isUnsent = to.side.isUnsent(now?.value ?? '');
    // The result of a new secret template could reveal the secrets that it reads, even without its output.
    const isOpaque = isUnsent || (isSecret && !to.side.readsSecrets && sourceOf(old) !== sourceOf(now));
    const before = yield* this.#deliver(from, path, old, isOpaque);
    const after = yield* this.#deliver(to, path, now, isOpaque);
    const [was, is] = [before.items[0], after.items[0]];
    if (identityOf(was) === identityOf(is) && (isSecret || before.problem === after.problem))
      return undefined;
    // A running node keeps the last version of a file that is left out.
    if (after.problem !== undefined && after.problem !== MASKED)
      return {
        details: { left_out: isSecret ? 'the reason can contain a secret' : after.problem },
        actions: [],
      };
    const [source, target] = [contentOf(was), contentOf(is)];
    const hidden = isSecret ? 'secret, so the content is not shown' : 'too large for a preview';
    const isSameContent = source !== NOTHING && hashOf(was) === hashOf(is);
    const details = isSameContent ? {} : isSecret || isUnsent ? { note: hidden } : this.#diff(source, target);
    const jobs = (was?.type === is?.type ? [is] : [was, is])
      .flatMap((item) => item?.jobs ?? [])
      .map((job): Reaction => {
        const [verb, name = ''] = job.split(/\/(.*)/su);
        return { action: verb === 'reload' ? 'reload' : 'restart', name };
      })
      .filter(({ name }) => !isStopped(to.config, name));
    if (after.problem === MASKED) return { details: { left_out: MASKED }, actions: jobs };
    const needsReboot = NEEDS_REBOOT.has(path) && identityOf(before.items[1]) !== identityOf(after.items[1]);
    return { details, actions: needsReboot ? [...jobs, { action: 'reboot', name: `files ${path}` }] : jobs };
  }

  *#deliver(
    { side, config, node }: SideConfig,
    path: string,
    item: Item | undefined,
    isOpaque: boolean,
  ): Steps<Delivery> {
    if (item === undefined || (item === REMOVED && path === HOSTNAME_PATH)) {
      const files = path === HOSTNAME_PATH && node !== undefined ? hostnameFile(node, side.journal) : [];
      return { items: fileItems(new Map(), { files, actions: [] }), problem: undefined };
    }
    if (node !== undefined && !isOpaque) {
      if (side.canReadOthers(item)) yield* side.listNodes(this.#named);
      yield* prepareFile(side, { node, path, item }, this.#renderer);
    }
    const rules: FileRules = {
      read: () => {
        if (isOpaque) return { content: Buffer.from(sourceOf(item)) };
        if (node !== undefined && fileSpecOf(item).template === true)
          return side.templates.file(node, path, item);
        const content = side.journal.fileContent(item.value ?? '');
        return content === undefined
          ? { problem: 'the journal does not have the content of this file' }
          : { content };
      },
      isSecret: (hash) => side.journal.contentAccess(hash) === 'secret',
      isFolder: () => [config, config.overlay].some((each) => hasFilesBelow(each, path)),
      isMasked: () => isMasked(config, path),
      onlyPublic: false,
    };
    const items = new Map([[path, item]]);
    const declared = declaredFiles(items, rules);
    const mask = isMasked(config, path) && item !== REMOVED ? MASKED : undefined;
    return { items: fileItems(items, declared), problem: declared.leftOut[0]?.reason ?? mask };
  }

  #diff(from: Uint8Array, to: Uint8Array): FileChange['details'] {
    const known = this.#diffs.get(from) ?? new WeakMap<Uint8Array, FileChange['details']>();
    const details = known.get(to) ?? lineDiff(from, to);
    this.#diffs.set(from, known.set(to, details));
    return details;
  }
}

const sourceOf = (item: Item | undefined): string => {
  const { template, syntax } = fileSpecOf(item ?? { value: null });
  return JSON.stringify([item?.value, template, syntax]);
};

/** Leaves out the jobs. */
export const identityOf = (item: ManifestItem | undefined): string | undefined =>
  item && encodeItem({ id: '', name: '', jobs: [] }, item);

const hashOf = (item: ManifestItem | undefined): string | undefined =>
  item !== undefined && 'sha256' in item ? item.sha256 : undefined;

const contentOf = (item: ManifestItem | undefined): Uint8Array =>
  item?.file?.content instanceof Uint8Array ? item.file.content : NOTHING;

const hasFilesBelow = (config: LayeredConfig, path: string): boolean =>
  [...config.items('files', `${path}/`).values()].some((item) => fileSpecOf(item).type !== 'absent');

/** A node restarts only the units that run, and it stops those that are declared as disabled or masked. */
const isStopped = (config: LayeredConfig, unit: string): boolean =>
  unitItems(config.items('services', unit.replace(/\.service$/u, ''))).some(
    (item) => item.type === 'unit' && item.unit === unit && item.state !== 'enabled',
  );

function isMasked(config: LayeredConfig, path: string): boolean {
  if (!path.startsWith(`${UNIT_FOLDER}/`)) return false;
  // The key of a service can lack its type.
  const name = path.slice(UNIT_FOLDER.length + 1).replace(/\.service$/u, '');
  return masksIn(config.items('services', name)).has(path);
}
