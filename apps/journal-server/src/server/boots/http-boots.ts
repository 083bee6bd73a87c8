/** Boots over HTTP, for systems without an agent: the configuration of a node as an archive. */
import { RETRY_AFTER_KEY, statusOf, type BootCallEnd, type BootServer } from '@pact-journal/boot-stream';
import {
  ARCHIVE_FORMATS,
  isBootFilesError,
  type ArchiveFormat,
  type ArchiveOptions,
} from '@pact-journal/boot-files';
import { OK, respondStatus, RpcError, type HttpExchange } from '@pact-journal/rpc-server';
import type { TaskPlan, TaskListener } from '@pact-journal/rpc-server/internal/network';
import { status } from '@grpc/grpc-js';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import { revokedNode } from '@pact-journal/journal-auth/internal/access';
import type { WaveFiles } from './wave-files.ts';
import { BootMemory } from './boot-memory.ts';
import type { ChangeWaits } from './change-waits.ts';
import { appliedBy, type NodeView } from './node-view.ts';
import { REPORT_SCRIPT_PATH, sendReportScript } from './report-script.ts';
import { archiveResponse, bundleResponse, withArchive, type ArchiveResponse } from './responses.ts';

export interface HttpBootsOptions {
  readonly bootServer: BootServer;
  readonly files: Pick<WaveFiles, 'of'>;
  readonly view: NodeView;
  readonly waits: Pick<ChangeWaits, 'fetched'>;
  /** Returns why this member must not serve boots, or undefined. */
  readonly refusal: () => string | undefined;
  readonly onBooted: (nodeId: string) => void;
  /** Returns true if a node was decommissioned. */
  readonly isRevoked: (nodeId: string) => boolean;
  readonly isInEmergency: (nodeId: string) => boolean;
  /** Called for every request that has ended. Must not throw. */
  readonly onEnd: (end: BootCallEnd) => void;
}

/** A request, and who sent it. */
export interface HttpBoot {
  readonly exchange: HttpExchange;
  /** The node that sent the request, if its certificate proves this. */
  readonly ownNode?: string | undefined;
  /** If boots must wait, boots with different shares take turns. */
  readonly share: unknown;
  /** Throws an RpcError if the client must not boot this node. */
  readonly authorize: (nodeId: string) => void;
  /** Leaves out secret contents, and files that only some users of the node can read. */
  readonly onlyPublic: boolean;
  /** A person who looks at the files does not boot the node. */
  readonly isPerson?: boolean;
}

/** The files of cloud-init's data source NoCloud. */
const CLOUD_INIT_FILES = ['meta-data', 'user-data', 'vendor-data', 'network-config'] as const;

/** The kernel command line, as text and as a script that sets `${cmdline}` in iPXE. */
const COMMAND_LINE_FILES = ['cmdline', 'cmdline.ipxe'] as const;

interface Target {
  readonly nodeId: string;
  readonly file: ArchiveFormat | 'bundle' | (typeof CLOUD_INIT_FILES | typeof COMMAND_LINE_FILES)[number];
}

/** A response that is not built yet. `own`: the values that only this node has. */
interface Planned {
  readonly own: unknown;
  send(): Promise<void>;
}

/** The public parts of bundles are below this path, by their hashes. */
export const PART_PATHS = '/parts/';

export class HttpBoots {
  readonly #options: HttpBootsOptions;
  readonly #memory = new BootMemory();

  constructor(options: HttpBootsOptions) {
    this.#options = options;
  }

  /** Answers the request, now or later. */
  serve({ exchange, ownNode, share, authorize, onlyPublic, isPerson }: HttpBoot): void {
    if (exchange.path === REPORT_SCRIPT_PATH) return sendReportScript(exchange);
    const { bootServer, isRevoked, onEnd } = this.#options;
    const startedMs = performance.now();
    let end: Pick<BootCallEnd, 'statusCode' | 'defect'> = { statusCode: status.CANCELLED, defect: undefined };
    exchange.onceClosed(() => {
      onEnd({ method: 'StreamBootConfig', durationMs: performance.now() - startedMs, ...end });
    });
    const fail = (error: unknown): void => {
      end = respondError(exchange, error);
    };
    try {
      const target = parsePath(exchange.path, ownNode);
      const check = (): void => {
        authorize(target.nodeId);
        if (isRevoked(target.nodeId)) throw revokedNode(target.nodeId);
      };
      check();
      const onBuilt: TaskListener['onBuilt'] = (code) => {
        end = { statusCode: OK.code, defect: undefined };
        if (target.file === 'bundle' && code === 200) this.#options.waits.fetched(target.nodeId);
        if (isPerson !== true) this.#options.onBooted(target.nodeId);
      };
      const boot = waiting(exchange, share);
      const plan = (): Promise<Planned> =>
        this.#plan(exchange, target, { onlyPublic }, { onBuilt, onError: fail });
      // The journal can have changed during the wait.
      const sendAfterWait = async (): Promise<void> => {
        check();
        const refusal = this.#options.refusal();
        if (refusal !== undefined) throw new RpcError(status.UNAVAILABLE, `${refusal}: try another member`);
        return (await plan()).send();
      };
      bootServer.admit(boot, () => {
        plan()
          .then((planned) => this.#memory.reserve(boot, planned.own)?.then(sendAfterWait) ?? planned.send())
          .catch(fail);
      });
    } catch (error) {
      fail(error);
    }
  }

  /**
   * Answers a cache. The request names a node that has the part, so that any member can build it. It does not count as a boot.
   */
  servePart(exchange: HttpExchange): void {
    const { bootServer, onEnd } = this.#options;
    const fail = (error: unknown): void => {
      const end = respondError(exchange, error);
      if (end.defect !== undefined) onEnd({ method: 'StreamBootConfig', durationMs: 0, ...end });
    };
    try {
      bootServer.admit(waiting(exchange, exchange.address), () => void this.#sendPart(exchange).catch(fail));
    } catch (error) {
      fail(error);
    }
  }

  async #sendPart(exchange: HttpExchange): Promise<void> {
    const { view, isRevoked } = this.#options;
    const hash = exchange.path.slice(PART_PATHS.length);
    const nodeId = decoded(exchange.header('pact-node') ?? '');
    if (nodeId === undefined || nodeId === '')
      throw new RpcError(
        status.INVALID_ARGUMENT,
        'missing header pact-node: the cache must pass on the headers of the node',
      );
    // Everybody who reaches a cache can ask, so the answer does not tell which nodes exist.
    const pieces = await view
      .prepare(nodeId, appliedBy(exchange))
      .then(() => (isRevoked(nodeId) ? undefined : view.publicPart(nodeId, hash)))
      .catch((error: unknown) => {
        if (!isBootFilesError(error)) throw error;
      });
    if (pieces === undefined)
      throw new RpcError(
        status.NOT_FOUND,
        'the bundle of this node has no such public part: fetch the bundle again',
      );
    // Members can compress the same part differently, so the tag is weak.
    const headers = { etag: `W/"${hash}"`, 'cache-control': 'public, max-age=31536000, immutable' };
    send(exchange, withArchive(headers, 'tar.gz', pieces));
  }

  async #plan(
    exchange: HttpExchange,
    { nodeId, file }: Target,
    options: ArchiveOptions,
    listener: TaskListener,
  ): Promise<Planned> {
    const { files, view } = this.#options;
    if (file === 'bundle') {
      await view.prepareBundle(nodeId, appliedBy(exchange));
      const plan = await view.bundle(nodeId, options, exchange);
      return plannedTask(exchange, { name: 'bundleResponse', build: bundleResponse, plan }, listener);
    }
    await files.of(nodeId).prepare(nodeId);
    if (isFormat(file)) {
      const isInEmergency = this.#options.isInEmergency(nodeId);
      const { shared, own } = await files.of(nodeId).archivePlan(nodeId, file, options);
      const plan = {
        shared,
        own: { ...own, format: file, isInEmergency, ifNoneMatch: exchange.header('if-none-match') },
      };
      return plannedTask(exchange, { name: 'archiveResponse', build: archiveResponse, plan }, listener);
    }
    const archive =
      file === 'user-data' ? await files.of(nodeId).archivePlan(nodeId, 'tar.gz', options) : undefined;
    return {
      own: archive?.own,
      send: async () => {
        await this.#sendTextFile(exchange, { nodeId, file }, options);
        listener.onBuilt(200);
      },
    };
  }

  async #sendTextFile(
    exchange: HttpExchange,
    { nodeId, file }: Target,
    options: ArchiveOptions,
  ): Promise<void> {
    if (file === 'cmdline' || file === 'cmdline.ipxe') {
      const line = this.#options.files.of(nodeId).commandLine(nodeId, options);
      const text = file === 'cmdline' ? `${line}\n` : `#!ipxe\nset cmdline ${line}\n`;
      return sendText(exchange, 'text/plain', text);
    }
    // A commit during the planning of the archive outdates the rendered templates.
    await this.#options.files.of(nodeId).prepare(nodeId);
    const files = this.#options.files.of(nodeId).cloudInitFiles(nodeId, options);
    if (file === 'user-data') return sendText(exchange, 'text/yaml', await files.userData());
    const texts = new Map<Target['file'], string | undefined>([
      ['meta-data', files.metaData],
      ['vendor-data', '#cloud-config\n{}\n'],
      ['network-config', files.networkConfig],
    ]);
    const text = texts.get(file);
    if (text === undefined)
      throw new RpcError(status.NOT_FOUND, `node ${JSON.stringify(nodeId)} has no interface with an ip`);
    sendText(exchange, 'text/yaml', text);
  }
}

const waiting = (exchange: HttpExchange, share: unknown): Parameters<BootServer['admit']>[0] => ({
  share,
  get closed() {
    return exchange.closed;
  },
  onceClosed: exchange.onceClosed.bind(exchange),
});

function respondError(exchange: HttpExchange, error: unknown): Pick<BootCallEnd, 'statusCode' | 'defect'> {
  const known = statusOf(isBootFilesError(error) ? new RpcError(status.NOT_FOUND, error.message) : error);
  const retryAfterMs = known.trailers[RETRY_AFTER_KEY];
  respondStatus(exchange, known, retryAfterMs === undefined ? undefined : Number(retryAfterMs));
  return { statusCode: known.code, defect: known.defect };
}

function send(exchange: HttpExchange, { status: code, headers, pieces }: ArchiveResponse): void {
  exchange.respond(code, headers, pieces);
}

/** The process that has the connection builds the response. `build` must be the export `name` of boot-worker.ts. */
function plannedTask<Request extends TaskPlan>(
  exchange: HttpExchange,
  task: {
    readonly name: string;
    readonly plan: Request;
    readonly build: (plan: Request) => Promise<ArchiveResponse>;
  },
  listener: TaskListener,
): Planned {
  return {
    own: task.plan.own,
    send: async () => {
      if (exchange.delegate?.(task, listener) === true) return;
      const response = await task.build(task.plan);
      send(exchange, response);
      listener.onBuilt(response.status);
    },
  };
}

function sendText(exchange: HttpExchange, type: string, text: string | readonly Uint8Array[]): void {
  const pieces = typeof text === 'string' ? [Buffer.from(text)] : text;
  const sizeBytes = pieces.reduce((size, piece) => size + piece.byteLength, 0);
  const headers = { 'content-type': `${type}; charset=utf-8`, 'content-length': String(sizeBytes) };
  exchange.respond(200, headers, pieces);
}

function isFormat(file: Target['file']): file is ArchiveFormat {
  return ARCHIVE_FORMATS.some((format) => format === file);
}

/** Parses `/boot/NODE.tar`, `/boot/NODE/meta-data` and so on. Throws NOT_FOUND for other paths. */
function parsePath(path: string, ownNode: string | undefined): Target {
  const endings = [
    ...ARCHIVE_FORMATS.map((file) => ({ file, ending: `.${file}` })),
    ...[...CLOUD_INIT_FILES, ...COMMAND_LINE_FILES, 'bundle' as const].map((file) => ({
      file,
      ending: `/${file}`,
    })),
  ];
  for (const { file, ending } of endings) {
    const nodeId = nodeIn(path, ending, ownNode);
    if (nodeId !== undefined) return { nodeId, file };
  }
  const known = [...endings.map(({ ending }) => `${BOOT_PATHS}NODE${ending}`), REPORT_SCRIPT_PATH].join(', ');
  throw new RpcError(status.NOT_FOUND, `there is no such path: use ${known}`);
}

/** A node with a certificate can use this instead of its name, which an initramfs often does not know. */
const OWN_NODE = 'self';

/** Returns the node in a path with this ending, or undefined for other paths. */
export function nodeIn(path: string, ending: string, ownNode: string | undefined): string | undefined {
  if (!path.endsWith(ending)) return undefined;
  const name = decoded(path.slice(BOOT_PATHS.length, -ending.length));
  return name === OWN_NODE && ownNode !== undefined ? ownNode : name || undefined;
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
