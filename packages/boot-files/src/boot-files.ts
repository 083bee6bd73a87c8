import type { ComputeNodeId } from '@pact-journal/journal-state';
import { COMMAND_LINE_PATH } from '@pact-journal/journal-state/internal/items';
import { planArchive } from './archive/node-archive.ts';
import { buildArchive, filesOfPlan, type ArchivePlan, type BootArchive } from './archive/own-parts.ts';
import type { ArchiveFormat } from './archive/part.ts';
import { changedNames, nodeItems, type NodeItems } from './bundle/changed-items.ts';
import { bundleOf, type BootBundle } from './bundle/node-bundle.ts';
import { cloudInit } from './cloud-init.ts';
import type { CloudInit, CloudInitInput } from './cloud-init.ts';
import { commandLineOf } from './command-line.ts';
import { cachedSha256 } from './delivered.ts';
import { declaredFiles } from './kinds/files.ts';
import { parseInterface } from './network/interface.ts';
import { sharedDigest } from './short-digest.ts';
import { isLiquid, Slicer, type JournalWithFiles, type SlicedConfig } from './slices.ts';
import type { SystemFile } from './system-file.ts';
import { Preparer } from './templates/preparer.ts';
import type { RemoteRenderer } from './templates/remote.ts';
import { templatesOf } from './templates/templates.ts';
import type { PartialConfig } from './translate.ts';

export interface BootFilesOptions {
  /** Returns the present state of the journal. */
  readonly view: () => JournalWithFiles;
  /** Memory for archives that several nodes share. Default 128 MiB. What depends on their groups can take as much again. */
  readonly cacheBytesMax?: number;
  /** Returns the thread for long templates, if there is one. @internal */
  readonly renderer?: () => RemoteRenderer | undefined;
}

export interface ArchiveOptions {
  /** Leaves out secret contents, and files that only some users of the node can read. */
  readonly onlyPublic?: boolean;
}

export interface BootFilesStats {
  /** How often a shared part was built. */
  readonly builds: number;
  readonly cacheSizeBytes: number;
}

/** Translates the configuration of compute nodes to files, for nodes without an agent. */
export class BootFiles {
  readonly #options: BootFilesOptions;
  readonly #slicer: Slicer;
  readonly #preparer: Preparer;

  constructor(options: BootFilesOptions) {
    this.#options = options;
    this.#slicer = new Slicer(options.cacheBytesMax ?? CACHE_BYTES_MAX);
    this.#preparer = new Preparer(options.view, options.renderer);
  }

  /**
   * Renders the node's Liquid templates in small steps. Call this before `archive` or `cloudInit`, which
   * would otherwise block the event loop for them. Rejects with `notAssigned`.
   */
  prepare(nodeId: ComputeNodeId): Promise<void> {
    return this.prepareWhile(nodeId, () => true);
  }

  /** Like `prepare`, but gives up when `isWanted` returns false. With a `purpose`, it skips what is kept for that. @internal */
  prepareWhile(
    nodeId: ComputeNodeId,
    isWanted: () => boolean,
    purpose?: 'archive' | 'bundle',
  ): Promise<void> {
    return this.#preparer.prepare(nodeId, () => this.#configOf(nodeId).unrendered(purpose), isWanted);
  }

  /** Like `prepare`, but only for `stamp`. @internal */
  prepareStamp(nodeId: ComputeNodeId): Promise<void> {
    return this.#preparer.prepare(nodeId, () => this.#configOf(nodeId).unrendered('stamp'));
  }

  /** Returns the present configuration of a node. Throws `notAssigned` if the node has no virtual cluster and is not registered. */
  archive(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): BootArchive {
    const config = this.#configOf(nodeId);
    return buildArchive(planArchive(config, onlyPublic, this.#slicer.lasting));
  }

  /** Returns the files of `archive`. @internal */
  files(nodeId: ComputeNodeId): readonly SystemFile[] {
    const config = this.#configOf(nodeId);
    return filesOfPlan(planArchive(config, false, this.#slicer.lasting));
  }

  /** Like `archive`, but leaves the node's own part to `buildArchive`. It reads the journal at once. @internal */
  async archivePlan(
    nodeId: ComputeNodeId,
    format: ArchiveFormat,
    { onlyPublic = false }: ArchiveOptions,
  ): Promise<ArchivePlan> {
    const config = this.#configOf(nodeId);
    const { shared, own } = planArchive(config, onlyPublic, this.#slicer.lasting);
    const parts = await Promise.all(shared.parts.map((part) => part.portable(format)));
    return { shared: { ...shared, parts }, own };
  }

  /** Returns the same configuration for cloud-init, with the packages. */
  async cloudInit(nodeId: ComputeNodeId, options: ArchiveOptions = {}): Promise<CloudInit> {
    const files = cloudInit(this.cloudInitInput(nodeId));
    const archive = await this.archive(nodeId, options).read('tar.gz');
    return { ...files, userData: Buffer.concat(files.userData(archive)).toString() };
  }

  /** Returns what `cloudInit` needs besides the archive. @internal */
  cloudInitInput(nodeId: ComputeNodeId): CloudInitInput {
    const config = this.#configOf(nodeId);
    return { nodeId, packages: config.items('packages'), network: config.items('network') };
  }

  /**
   * Returns the configuration for `pact-node`. Call `prepare` first.
   * @internal
   */
  bundle(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): BootBundle {
    const config = this.#configOf(nodeId);
    return bundleOf(config, onlyPublic, this.#slicer.lasting);
  }

  /**
   * Returns the names of the items in which the node's bundle differs from its bundle in `other`, or undefined for more than 2,000.
   * Call `prepare` of both first.
   * @internal
   */
  changesFrom(
    other: BootFiles,
    nodeId: ComputeNodeId,
    { onlyPublic = false }: ArchiveOptions = {},
  ): readonly string[] | undefined {
    const itemsIn = (config: SlicedConfig): NodeItems => nodeItems(config, onlyPublic);
    return changedNames(itemsIn(other.#configOf(nodeId)), itemsIn(this.#configOf(nodeId)));
  }

  /**
   * Returns a text that changes with the configuration of a node, also if only another node has changed the output of a
   * template. The part after the dot is for these outputs, and is empty without Liquid templates. It costs much less than a bundle,
   * and is equal on all members. Call `prepareStamp` first.
   * @internal
   */
  stamp(nodeId: ComputeNodeId): string {
    const config = this.#configOf(nodeId);
    const { journal } = config;
    const scopes = [journal.assignment(nodeId), journal.inventory?.groupsOf(nodeId)];
    const entries = sharedDigest(JSON.stringify([journal.reports.configVersion(nodeId), scopes]));
    return `${entries}.${(config.outputsDigest ??= outputsDigest(config))}`;
  }

  /** Returns the kernel command line in `/etc/pact/cmdline`, or an empty text. Throws `notAssigned` or `leftOut`. */
  commandLine(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): string {
    const journal = this.#options.view();
    const rules = this.#configOf(nodeId).rules(onlyPublic);
    const item = journal.effectiveItem({ Node: nodeId }, 'files', COMMAND_LINE_PATH);
    const { files, leftOut } = declaredFiles(new Map(item && [[COMMAND_LINE_PATH, item]]), rules);
    const content = files[0]?.content ?? new Uint8Array();
    return commandLineOf(
      leftOut[0]?.reason ?? (content instanceof Uint8Array ? content : 'not a regular file'),
    );
  }

  /** Returns the IP addresses that the node itself declares. */
  addresses(nodeId: ComputeNodeId): readonly string[] {
    return this.addressesWithPrefixes(nodeId).map((address) => address.replace(/\/.*/u, ''));
  }

  /** Like `addresses`, in the form `10.0.0.5/24`. @internal */
  addressesWithPrefixes(nodeId: ComputeNodeId): readonly string[] {
    return this.#options
      .view()
      .nodeDelta(nodeId)
      .delta.network.flatMap(({ key, value }) => {
        const parsed = parseInterface(key, { value });
        return typeof parsed === 'string' ? [] : parsed.addresses;
      });
  }

  stats(): BootFilesStats {
    const { lasting, present } = this.#slicer;
    return { builds: lasting.builds, cacheSizeBytes: lasting.sizeBytes + present.sizeBytes };
  }

  #configOf(nodeId: ComputeNodeId): SlicedConfig {
    return this.#slicer.configOf(this.#options.view(), nodeId);
  }
}

function outputsDigest(config: SlicedConfig): string {
  const { journal, nodeId, slices } = config;
  const outputsOf = ({
    files = new Map(),
  }: PartialConfig): { readonly text: string; readonly sizeBytes: number } => {
    const text = [...files]
      .filter(([, item]) => isLiquid(item))
      .map(([path, item]) => templatesOf(journal).file(nodeId, path, item))
      .map((file) => ('problem' in file ? JSON.stringify(file.problem) : cachedSha256(file.content)))
      .join('');
    return { text, sizeBytes: text.length };
  };
  const outputs = slices.map((slice) => {
    if (!('own' in slice)) return slice.once('stamp', outputsOf).text;
    return slice.kind === 'files'
      ? (config.kept('stamp') ?? config.keep('stamp', outputsOf(slice.own()).text))
      : '';
  });
  return outputs.some(Boolean) ? sharedDigest(outputs.join('')) : '';
}

const CACHE_BYTES_MAX = 128 * 1024 * 1024;
