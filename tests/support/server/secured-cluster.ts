/** Runs servers with TLS on all ports and an OpenID provider in this process. */
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { credentials, Metadata, type ChannelCredentials } from '@grpc/grpc-js';
import { pino } from 'pino';
import { expect, vi } from 'vitest';
import { Authority, CertsFolder, userAuthority } from '@pact-journal/journal-auth/internal/certs';
import { initCerts } from '@pact-journal/journal-auth';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import type { RunningServer } from '../../../apps/journal-server/src/server/server.ts';
import '../../../packages/raft-core/test/follower-delay.ts';
import { OpenIdProvider } from './openid-provider.ts';
import { freePlaces, groupFlags, protection, type Flags, type NodePlace } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';

export { protection };

export const CLUSTER_ID = 'secured';

export interface SecuredOptions {
  readonly nodes?: number;
  /** Names of compute nodes that need certificates. */
  readonly computeNodes?: readonly string[];
  /** Accepts the certificates of users. */
  readonly users?: boolean;
  readonly flags?: Readonly<Record<string, string | readonly string[]>>;
  /** How long the certificates last. With the default, `pact-node` tries to renew its own. */
  readonly days?: number;
  /** Returns more flags for one member. */
  readonly flagsOf?: (id: number) => Readonly<Record<string, string>>;
}

/** A server and its log. */
export interface SecuredNode {
  readonly id: number;
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  readonly server: RunningServer;
  readonly log: readonly string[];
}

export class SecuredCluster {
  readonly #nodes: Map<number, SecuredNode>;
  readonly #start: (id: number) => Promise<SecuredNode>;
  readonly provider: OpenIdProvider;
  /** The folder that `certs init` has created. */
  readonly folder: string;
  readonly #directory: string;

  private constructor(
    directory: string,
    provider: OpenIdProvider,
    nodes: readonly SecuredNode[],
    start: (id: number) => Promise<SecuredNode>,
  ) {
    this.#directory = directory;
    this.#start = start;
    this.folder = join(directory, 'certs');
    this.provider = provider;
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
  }

  get nodes(): readonly SecuredNode[] {
    return [...this.#nodes.values()];
  }

  static async start(options: SecuredOptions = {}): Promise<SecuredCluster> {
    const { nodes: count = 1, computeNodes = ['node-1', 'node-2'], flags = {}, days = 2 } = options;
    const directory = await mkdtemp(join(tmpdir(), 'pact-secured-'));
    const provider = await OpenIdProvider.start();
    const ids = Array.from({ length: count }, (_, index) => index + 1);
    const folder = join(directory, 'certs');
    await initCerts({ folder, clusterId: CLUSTER_ID, members: ids, hosts: [], nodes: computeNodes, days });
    if (options.users === true) await userAuthority(new CertsFolder(folder), CLUSTER_ID);
    const users = options.users === true ? { 'tls-user-ca': join(folder, 'user-ca.pem') } : {};
    const places = await freePlaces(directory, count);
    const start = (id: number): Promise<SecuredNode> =>
      startNode({
        place: places[id - 1] as NodePlace,
        directory,
        issuer: provider.issuer,
        flags: { ...(count === 1 ? {} : groupFlags(places)), ...users, ...flags, ...options.flagsOf?.(id) },
      });
    const nodes = await Promise.all(ids.map(start));
    await Promise.all(nodes.map(ready));
    return new SecuredCluster(directory, provider, nodes, start);
  }

  /** Starts a new server that joins the cluster through another one. The caller must stop it. */
  async join(id: number, known: SecuredNode): Promise<SecuredNode> {
    const plan = { clusterId: CLUSTER_ID, members: [id], hosts: [], nodes: [], days: 2 };
    await initCerts({ folder: this.folder, ...plan });
    const [place] = await freePlaces(this.#directory, 1, id);
    return startNode({
      place: place as NodePlace,
      directory: this.#directory,
      issuer: this.provider.issuer,
      flags: { join: [known.grpc] },
    });
  }

  /** Stops a server gracefully, and starts it again. */
  async restart(id: number): Promise<SecuredNode> {
    await this.node(id).server.stop();
    const node = await this.startAlone(id);
    await ready(node);
    return node;
  }

  /** Starts a stopped server, and does not wait for a leader. */
  async startAlone(id: number): Promise<SecuredNode> {
    const node = await this.#start(id);
    this.#nodes.set(id, node);
    return node;
  }

  /** Returns the endpoint of the local socket, on which root needs no token. */
  localSocket(id: number): string {
    return `unix:${localSocketPath(this.dataDir(id))}`;
  }

  dataDir(id: number): string {
    return join(this.#directory, `node-${String(id)}`);
  }

  get only(): SecuredNode {
    return this.node(1);
  }

  node(id: number): SecuredNode {
    const found = this.#nodes.get(id);
    if (found === undefined) throw new Error(`there is no node ${String(id)}`);
    return found;
  }

  file(name: string): string {
    return join(this.folder, name);
  }

  /** Returns a certificate authority, which can sign any certificate. */
  async authority(name: 'server-ca' | 'client-ca' | 'peer-ca' | 'user-ca'): Promise<Authority> {
    return Authority.open({
      cert: await readFile(this.file(`${name}.pem`), 'utf8'),
      key: await readFile(this.file(`${name}.key`), 'utf8'),
    });
  }

  /** Returns the credentials of a client, optionally with a certificate. */
  channel(identity: { readonly cert?: string; readonly key?: string } = {}): ChannelCredentials {
    return credentials.createFromSecureContext(createSecureContext(this.tls(identity)));
  }

  tls(identity: { readonly cert?: string; readonly key?: string } = {}): SecureContextOptions {
    return { ca: readFileSync(this.file('server-ca.pem')), minVersion: 'TLSv1.3', ...identity };
  }

  /** Returns a certificate and its key from `certs init`, for example `node-node-1/client`. */
  identity(name: string): { readonly cert: string; readonly key: string } {
    return {
      cert: readFileSync(this.file(`${name}.pem`), 'utf8'),
      key: readFileSync(this.file(`${name}.key`), 'utf8'),
    };
  }

  /** Returns metadata with a token for these roles. */
  async as(...roles: readonly string[]): Promise<Metadata> {
    return bearer(
      await this.provider.token({ pact_role: roles }, { subject: `${roles.join('+')}@example.org` }),
    );
  }

  /** Returns the number of refused calls per reason, from the metrics. */
  async failures(id = 1): Promise<Readonly<Record<string, number>>> {
    const response = await fetch(`http://${this.node(id).metrics}/metrics`);
    const found = (await response.text()).matchAll(/^pact_auth_failures_total\{reason="(\w+)"\} (\d+)$/gm);
    return Object.fromEntries([...found].map(([, reason = '', count]) => [reason, Number(count)] as const));
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map(({ server }) => server.stop()));
    await this.provider.stop();
    await rm(this.#directory, { recursive: true, force: true });
  }
}

interface NodePlan {
  readonly place: NodePlace;
  readonly directory: string;
  readonly issuer: string;
  readonly flags: Readonly<Record<string, string | readonly string[]>>;
}

async function startNode({ place, directory, issuer, flags }: NodePlan): Promise<SecuredNode> {
  const all: Flags = {
    'cluster-id': CLUSTER_ID,
    ...protection(join(directory, 'certs'), place.id),
    'auth-issuer': issuer,
    // Each reload parses all certificates. With a much shorter interval, that takes more CPU time than most tests.
    'tls-reload-interval': '2s',
    ...flags,
  };
  const log: string[] = [];
  const sink = { write: (line: string): void => void log.push(line) };
  const server = await startHere(place, all, pino({}, sink), '0.0.0');
  const [grpc = '', raft = '', metrics = ''] = (['grpc', 'raft', 'metrics'] as const).map((port) =>
    String(all[`listen-${port}`] ?? place[port]),
  );
  return { id: place.id, grpc, raft, metrics, server, log };
}

/** Waits until the server has a leader. It already responds before. */
async function ready({ metrics }: SecuredNode): Promise<void> {
  await vi.waitFor(
    async () => {
      const response = await fetch(`http://${metrics}/ready`);
      expect(response.status, await response.text()).toBe(200);
    },
    {
      timeout: 60_000,
      interval: 20,
    },
  );
}

export function bearer(token: string): Metadata {
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}
