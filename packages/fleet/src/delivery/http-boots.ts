/** Boots over HTTP, for systems without an agent: the configuration of a node as an archive. */
import { HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { RETRY_AFTER_KEY, statusOf, type BootCallEnd, type BootServer } from '@pact-journal/boot-stream';
import { isBootFilesError, type ArchiveOptions } from '@pact-journal/boot-files';
import { OK, respondStatus, RpcError, type HttpExchange } from '@pact-journal/rpc-server';
import type { TaskListener } from '@pact-journal/rpc-server/internal/network';
import { status } from '@grpc/grpc-js';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import { revokedNode } from '@pact-journal/journal-auth/internal/access';
import type { JournalState } from '@pact-journal/journal-state';
import type { ChangeWaits } from '../contacts/change-waits.ts';
import type { Contacts } from '../contacts/contacts.ts';
import type { FleetHost } from '../host.ts';
import { decoded, nodeIn } from '../requests/node-paths.ts';
import { BootMemory } from './boot-memory.ts';
import { BOOT_FORMATS, encodeBundle, type BootEncoder, type PlannedBoot } from './formats.ts';
import { appliedBy, type NodeView } from './node-view.ts';
import { withBody, type ArchiveResponse } from './responses.ts';
import type { WaveFiles } from './wave-files.ts';

export interface HttpBootsOptions extends Pick<FleetHost, 'reportScript' | 'timers'> {
  readonly bootServer: BootServer;
  readonly files: Pick<WaveFiles, 'of'>;
  readonly view: NodeView;
  readonly waits: Pick<ChangeWaits, 'fetched' | 'follower'>;
  /** Returns why this member must not serve boots, or undefined. */
  readonly refusal: () => string | undefined;
  readonly contacts: Pick<Contacts, 'booted' | 'refused'>;
  readonly journal: () => JournalState;
  /** Called for every request that has ended. `isUpdate`: the node was already running. Must not throw. */
  readonly onEnd: (end: BootCallEnd, isUpdate?: boolean) => void;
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
  /** The request is the wait of this node, and gets its bundle. If that fails, it gets 412, and the node asks again. */
  readonly waiter?: string | undefined;
}

interface Target {
  readonly nodeId: string;
  readonly isBundle: boolean;
  readonly encode: BootEncoder;
}

/** The public parts of bundles are below this path, by their hashes. */
export const PART_PATHS = '/parts/';
const REPORT_SCRIPT_PATH = `${BOOT_PATHS}pact-report.sh`;

export class HttpBoots {
  readonly #options: HttpBootsOptions;
  readonly #memory: BootMemory;

  constructor(options: HttpBootsOptions) {
    this.#options = options;
    this.#memory = new BootMemory(options.timers);
  }

  /** Answers the request, now or later. */
  serve({ exchange, ownNode, share, authorize, onlyPublic, isPerson, waiter }: HttpBoot): void {
    const { bootServer, contacts, onEnd, reportScript, timers } = this.#options;
    // The script contains no secrets, so everyone who can connect can read it.
    if (exchange.path === REPORT_SCRIPT_PATH) return sendScript(exchange, reportScript());
    const startedMs = timers.now();
    let end: Pick<BootCallEnd, 'statusCode' | 'defect'> = { statusCode: status.CANCELLED, defect: undefined };
    let isUpdate = false;
    exchange.onceClosed(() => {
      onEnd({ method: 'StreamBootConfig', durationMs: timers.now() - startedMs, ...end }, isUpdate);
    });
    let caller: string | undefined;
    const fail = (error: unknown): void => {
      if (waiter !== undefined) exchange.respond(412, {}, []);
      end = respondError(exchange, error);
      if (waiter === undefined && caller !== undefined && isPerson !== true && end.statusCode !== undefined)
        contacts.refused(caller, end.statusCode);
    };
    try {
      const target =
        waiter === undefined
          ? parsePath(exchange.path, ownNode)
          : { nodeId: waiter, isBundle: true, encode: encodeBundle };
      caller = ownNode;
      const check = (): void => {
        authorize(target.nodeId);
        if (this.#isRevoked(target.nodeId)) throw revokedNode(target.nodeId);
      };
      check();
      caller = target.nodeId;
      isUpdate = target.isBundle && this.#options.waits.follower(target.nodeId) !== undefined;
      const boot = waiting(exchange, share);
      const answer = async ({ name, plan, build, onTag }: PlannedBoot): Promise<void> => {
        const onBuilt: TaskListener['onBuilt'] = (code, tag) => {
          if (tag !== undefined) onTag?.(tag);
          end = { statusCode: OK.code, defect: undefined };
          if (target.isBundle && code === 200) this.#options.waits.fetched(target.nodeId);
          if (isPerson !== true) contacts.booted(target.nodeId);
        };
        // The process that has the connection builds the response.
        if (name && plan && exchange.delegate?.({ name, plan }, { onBuilt, onError: fail })) return;
        const response = await build();
        send(exchange, response);
        onBuilt(response.status, response.headers['etag']);
      };
      const plan = (): Promise<PlannedBoot> => this.#plan(exchange, target, { onlyPublic });
      // The journal can have changed during the wait.
      const sendAfterWait = async (): Promise<void> => {
        check();
        const refusal = this.#options.refusal();
        if (refusal !== undefined) throw new RpcError(status.UNAVAILABLE, `${refusal}: try another member`);
        return answer(await plan());
      };
      const start = (): void => {
        plan()
          .then((planned) => {
            // The journal can have changed while the templates rendered.
            check();
            return this.#memory.reserve(boot, planned.plan?.own)?.then(sendAfterWait) ?? answer(planned);
          })
          .catch(fail);
      };
      // The journal can have changed while the boot waited for its turn.
      const startInTurn = (): void => {
        try {
          check();
          start();
        } catch (error) {
          fail(error);
        }
      };
      // Waiting nodes take turns already, and their configuration is at hand.
      bootServer.admit(boot, waiter === undefined ? startInTurn : () => undefined);
      if (waiter !== undefined) start();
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
    const { view } = this.#options;
    const hash = exchange.path.slice(PART_PATHS.length);
    const nodeId = decoded(exchange.header(HEADERS.node) ?? '');
    if (nodeId === undefined || nodeId === '')
      throw new RpcError(
        status.INVALID_ARGUMENT,
        'missing header pact-node: the cache must pass on the headers of the node',
      );
    // Everybody who reaches a cache can ask, so the answer does not tell which nodes exist.
    const pieces = await view
      .prepare(nodeId, appliedBy(exchange))
      .then(() => (this.#isRevoked(nodeId) ? undefined : view.publicPart(nodeId, hash)))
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
    send(exchange, withBody(headers, 'application/gzip', pieces));
  }

  async #plan(exchange: HttpExchange, target: Target, options: ArchiveOptions): Promise<PlannedBoot> {
    const { files, journal, view } = this.#options;
    const isInEmergency = (id: string): boolean => journal().nodeState(id) === 'Emergency';
    const { nodeId, isBundle, encode } = target;
    const purpose = options.onlyPublic === true || exchange.path.includes('/cmdline') ? undefined : 'archive';
    await (isBundle
      ? view.prepareBundle(nodeId, appliedBy(exchange), options)
      : files.of(nodeId).prepareWhile(nodeId, () => true, purpose));
    return encode({ nodeId, exchange, options, files: files.of(nodeId), view, isInEmergency });
  }

  #isRevoked(nodeId: string): boolean {
    return this.#options.journal().registry.get(nodeId)?.state === 'Revoked';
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

function sendScript(exchange: HttpExchange, script: Uint8Array): void {
  const headers = { 'content-type': 'text/x-shellscript', 'content-length': String(script.length) };
  exchange.respond(200, headers, [script]);
}

/** Parses `/boot/NODE.tar`, `/boot/NODE/meta-data` and so on. Throws NOT_FOUND for other paths. */
function parsePath(path: string, ownNode: string | undefined): Target {
  for (const [ending, encode] of BOOT_FORMATS) {
    const nodeId = nodeIn(path, ending, ownNode);
    if (nodeId !== undefined) return { nodeId, isBundle: ending === '/bundle', encode };
  }
  const known = [...BOOT_FORMATS.keys()].map((ending) => `${BOOT_PATHS}NODE${ending}`).join(', ');
  throw new RpcError(status.NOT_FOUND, `there is no such path: use ${known}, ${REPORT_SCRIPT_PATH}`);
}
