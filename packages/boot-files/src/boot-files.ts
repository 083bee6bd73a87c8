import { createHash } from 'node:crypto';
import { NO_VCLUSTER } from '@pact-journal/journal-state';
import type { ComputeNodeId, EffectiveConfig, JournalState, JournalView } from '@pact-journal/journal-state';
import { ArchivePart, digestOfParts, joinParts } from './archive/part.ts';
import type { ArchiveFormat } from './archive/part.ts';
import { manifestFiles } from './bundle/manifest.ts';
import { cloudInit } from './cloud-init.ts';
import type { CloudInit } from './cloud-init.ts';
import { COMMAND_LINE_PATH, commandLineOf } from './command-line.ts';
import { cachedSha256 } from './delivered.ts';
import { BootFilesError } from './errors.ts';
import { declaredFiles } from './kinds/files.ts';
import { hostnameFile } from './kinds/hostname.ts';
import { parseInterface } from './network/interface.ts';
import { rulesOfNode, splitConfig } from './split.ts';
import type { SplitConfig } from './split.ts';
import { fileSpecOf, VERSION_PATH } from './system-file.ts';
import type { SystemFile } from './system-file.ts';
import { Preparer } from './templates/preparer.ts';
import { isSharedOutput, templatesOf } from './templates/templates.ts';
import { translate } from './translate.ts';

export type JournalWithFiles = JournalView &
  Pick<JournalState, 'effectiveItem' | 'fileContent' | 'contentAccess' | 'contentRevision' | 'reports'> &
  Partial<Pick<JournalState, 'changes'>>;

export interface BootFilesOptions {
  /** Returns the present state of the journal. */
  readonly view: () => JournalWithFiles;
  /** Memory for archives that several nodes share. Default 128 MiB. */
  readonly cacheBytesMax?: number;
}

/** The configuration of one node as an archive of its root file system. */
export interface BootArchive {
  /** Changes with each entry that affects the node. Equal files have equal tags, on all members. */
  readonly tag: string;
  /** Returns the archive in pieces. Other nodes share most of them, so do not change them. */
  read(format: ArchiveFormat): Promise<readonly Uint8Array[]>;
}

interface BootBundle {
  readonly tag: string;
  read(header: string): Promise<readonly Uint8Array[]>;
}

export interface ArchiveOptions {
  /** Leaves out secret contents, and files that only some users of the node can read. */
  readonly onlyPublic?: boolean;
}

interface ConfigOfNode extends SplitConfig {
  readonly vcluster: EffectiveConfig;
  /** Identifies the shared configuration. */
  readonly key: readonly (string | number)[];
}

export interface BootFilesStats {
  /** How often a shared part was built. */
  readonly builds: number;
  readonly cacheSizeBytes: number;
}

/** Translates the configuration of compute nodes to files, for nodes without an agent. */
export class BootFiles {
  readonly #options: BootFilesOptions;
  /** By virtual cluster, version and class. The least recently used one comes first. */
  readonly #shared = new Map<string, ArchivePart>();
  readonly #preparer: Preparer;
  #builds = 0;

  constructor(options: BootFilesOptions) {
    this.#options = options;
    this.#preparer = new Preparer(options.view);
  }

  /**
   * Renders the node's templates that list other nodes, in small steps. Call this before `archive` or `cloudInit`, which
   * would otherwise block the event loop for them. Rejects with `notAssigned`.
   */
  prepare(nodeId: ComputeNodeId): Promise<void> {
    return this.#preparer.prepare(nodeId, () => this.#configOf(nodeId).own.files ?? []);
  }

  /** Returns the present configuration of a node. Throws `notAssigned` if the node has no virtual cluster and is not registered. */
  archive(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): BootArchive {
    return this.#archive(nodeId, this.#configOf(nodeId), onlyPublic);
  }

  /** Returns the same configuration for cloud-init, with the packages. */
  async cloudInit(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): Promise<CloudInit> {
    const config = this.#configOf(nodeId);
    const archive = Buffer.concat(await this.#archive(nodeId, config, onlyPublic).read('tar.gz'));
    const { packages, network } = { ...config.vcluster, ...config.own };
    return cloudInit({ nodeId, archive, packages, network });
  }

  /**
   * Returns the configuration for `pact-node`, as a tar.gz. Call `prepare` first.
   * @internal
   */
  bundle(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): BootBundle {
    const journal = this.#options.view();
    const config = this.#configOf(nodeId);
    const rules = {
      ...rulesOfNode(journal, nodeId, config, onlyPublic),
      isDeclared: (path: string) => journal.effectiveItem({ Node: nodeId }, 'files', path) !== undefined,
    };
    const shared = this.#sharedPart(JSON.stringify([...config.key, onlyPublic, 'bundle']), () =>
      manifestFiles(config.shared(), rules, ''),
    );
    const files = manifestFiles(config.own, rules, '-node', identityFiles(nodeId, journal));
    const { parts, tag } = this.#parts(shared, files, { isLast: false });
    const last = (header: string): ArchivePart =>
      new ArchivePart([{ path: '/header', content: Buffer.from(header) }], { isLast: true });
    return { tag, read: (header) => joinParts([...parts, last(header)], 'tar.gz') };
  }

  /**
   * Returns a text that changes with the configuration of a node, also if only another node has changed the output of a
   * template. The part after the dot is for these outputs, and is empty without Liquid templates. It costs much less than a bundle,
   * and is equal on all members. Call `prepare` first.
   * @internal
   */
  stamp(nodeId: ComputeNodeId): string {
    const journal = this.#options.view();
    const { own } = this.#configOf(nodeId);
    const scopes = [journal.assignment(nodeId), journal.changes?.groupsOf(nodeId)];
    const outputs = [...(own.files ?? [])]
      .filter(([, item]) => fileSpecOf(item).syntax === 'liquid')
      .map(([path, item]) => templatesOf(journal).file(nodeId, path, item))
      .map((file) => ('problem' in file ? file.problem : cachedSha256(file.content)));
    const digest = (value: unknown): string =>
      createHash('sha256').update(JSON.stringify(value)).digest('base64url').slice(0, TAG_PART);
    const entries = digest([journal.reports.configVersion(nodeId), scopes]);
    return `${entries}.${outputs.length === 0 ? '' : digest(outputs)}`;
  }

  /** Returns the kernel command line in `/etc/pact/cmdline`, or an empty text. Throws `notAssigned` or `leftOut`. */
  commandLine(nodeId: ComputeNodeId, { onlyPublic = false }: ArchiveOptions = {}): string {
    const journal = this.#options.view();
    const rules = rulesOfNode(journal, nodeId, this.#configOf(nodeId), onlyPublic);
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

  #configOf(nodeId: ComputeNodeId): ConfigOfNode {
    const journal = this.#options.view();
    const isRegistered = journal.registry.get(nodeId) !== undefined;
    const vclusterId = journal.assignment(nodeId) ?? (isRegistered ? NO_VCLUSTER : undefined);
    if (vclusterId === undefined) {
      const message = `node ${JSON.stringify(nodeId)} is assigned to no virtual cluster: assign it first`;
      throw new BootFilesError('notAssigned', message);
    }
    const vcluster = journal.effectiveConfig({ VCluster: vclusterId });
    const split = splitConfig(vcluster, journal.nodeDelta(nodeId), {
      shared: () => journal.changes?.inventory.removedFiles({ VCluster: vclusterId }) ?? [],
      own: () => journal.changes?.inventory.removedFiles({ Node: nodeId }) ?? [],
    });
    const version = journal.vclusterVersion(vclusterId) ?? -1;
    return { ...split, vcluster, key: [vclusterId, version, journal.contentRevision, split.nodeClass] };
  }

  #archive(nodeId: ComputeNodeId, config: ConfigOfNode, onlyPublic: boolean): BootArchive {
    const journal = this.#options.view();
    const rules = rulesOfNode(journal, nodeId, config, onlyPublic);
    const shared = this.#sharedPart(JSON.stringify([...config.key, onlyPublic]), () =>
      translate(config.shared(), rules, ''),
    );
    const files = [...identityFiles(nodeId, journal), ...translate(config.own, rules, '-node')];
    const { parts, tag } = this.#parts(shared, files, { isLast: true });
    return { tag, read: (format) => joinParts(parts, format) };
  }

  #parts(
    shared: ArchivePart,
    files: readonly SystemFile[],
    position: { readonly isLast: boolean },
  ): { readonly parts: readonly ArchivePart[]; readonly tag: string } {
    const rendered = files.filter(isLargeAndShared);
    const own = new ArchivePart(
      files.filter((file) => !isLargeAndShared(file)),
      position,
    );
    const common = [shared, ...rendered.map((file) => this.#renderedPart(file))];
    const digest = rendered.length === 0 ? shared.digest : digestOfParts(common);
    return { parts: [...common, own], tag: `${digest.slice(0, TAG_PART)}${own.digest.slice(0, TAG_PART)}` };
  }

  /** The key is the content, so the part outlives changes that do not affect the template. */
  #renderedPart(file: SystemFile & { readonly content: Uint8Array }): ArchivePart {
    const { path, content, mode, uid, gid } = file;
    return this.#sharedPart(JSON.stringify([cachedSha256(content), path, mode, uid, gid]), () => [file]);
  }

  stats(): BootFilesStats {
    return { builds: this.#builds, cacheSizeBytes: this.#cacheSizeBytes() };
  }

  #sharedPart(key: string, build: () => readonly SystemFile[]): ArchivePart {
    let part = this.#shared.get(key);
    if (part === undefined) {
      this.#forgetOldest();
      part = new ArchivePart(build(), { isLast: false });
      this.#builds += 1;
    }
    this.#shared.delete(key);
    this.#shared.set(key, part);
    return part;
  }

  #forgetOldest(): void {
    const { cacheBytesMax = CACHE_BYTES_MAX } = this.#options;
    let sizeBytes = this.#cacheSizeBytes();
    for (const [key, part] of this.#shared) {
      if (sizeBytes <= cacheBytesMax && this.#shared.size < CACHED_PARTS_MAX) return;
      sizeBytes -= part.sizeBytes;
      this.#shared.delete(key);
    }
  }

  #cacheSizeBytes(): number {
    let sizeBytes = 0;
    for (const part of this.#shared.values()) sizeBytes += part.sizeBytes;
    return sizeBytes;
  }
}

function identityFiles(nodeId: ComputeNodeId, journal: JournalWithFiles): readonly SystemFile[] {
  const version = journal.reports.configVersion(nodeId);
  const versionFile =
    version === undefined ? [] : [{ path: VERSION_PATH, content: Buffer.from(`${String(version)}\n`) }];
  return [...versionFile, ...hostnameFile(nodeId, journal)];
}

/** Smaller outputs of templates are cheaper to encode for each node. */
const SHARED_OUTPUT_BYTES_MIN = 16 * 1024;

function isLargeAndShared(file: SystemFile): file is SystemFile & { readonly content: Uint8Array } {
  const { content } = file;
  return (
    content instanceof Uint8Array && content.length >= SHARED_OUTPUT_BYTES_MIN && isSharedOutput(content)
  );
}

const CACHE_BYTES_MAX = 128 * 1024 * 1024;
const CACHED_PARTS_MAX = 256;
/** Characters of each digest in a tag: 132 bits. */
const TAG_PART = 22;
