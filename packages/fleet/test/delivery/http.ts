/** HTTP requests of any caller to a member in memory, with the whole response. */
import { gunzipSync } from 'node:zlib';
import { journal } from '@pact-journal/journal-proto';
import { aCommit } from '@pact-journal/journal-state/testing';
import type { NodeRequest } from '../../src/host.ts';
import { aUser } from '../../src/internal/testing.ts';
import { ADMIN, aSite, type Site } from '../site.ts';

export type Sender = NodeRequest['identity'];

export const OPERATOR = aUser('ops@example.org', 'pact-ops-lab');
export const VIEWER = aUser('viewer@example.org', 'pact-viewer-lab');
export const OUTSIDER = aUser('ml@example.org', 'pact-ops-ml');
export const PASSWORD = 'correct horse';
export const FACTS =
  'cpus=1 sockets=1 cores_per_socket=1 threads_per_core=1 memory_mib=9 gpus=4 cpu_model=a gpu_models=b interfaces=none kernel=6 image=none';

export const asNode = (nodeId: string): Sender => ({ kind: 'node', nodeId, expiresAtMs: Infinity });

interface Sent {
  /** With a body, the request is a POST. */
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string | number | undefined>>;
}

interface Received {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** The body, after gzip is removed. */
  readonly text: string;
}

/** Sends a request to the leader. A path without a leading slash is below `/boot/`. Time passes until the response arrives. */
export async function http(site: Site, identity: Sender, path: string, { body, headers }: Sent = {}) {
  const { boots } = site.group.leader.parts;
  const listeners: (() => void)[] = [];
  let received: Received | undefined;
  const request: NodeRequest = {
    identity,
    path: path.startsWith('/') ? path : `/boot/${path}`,
    method: body === undefined ? 'GET' : 'POST',
    address: undefined,
    port: undefined,
    connection: undefined,
    share: identity,
    get closed() {
      return received !== undefined;
    },
    header: (name) => headers?.[name]?.toString(),
    body: () => Promise.resolve(Buffer.from(body ?? '')),
    onceClosed: (listener) => void listeners.push(listener),
    respond(status, own, pieces) {
      const bytes = Buffer.concat(pieces);
      const text = String(own['content-type'] === 'application/gzip' ? gunzipSync(bytes) : bytes);
      received ??= { status, headers: own, text };
      setImmediate(() => {
        for (const listener of listeners.splice(0)) listener();
      });
    },
  };
  if (path.startsWith('/parts/')) boots.httpBoots.servePart(request);
  else site.group.leader.serve(request);
  // Compression and hashes run in threads, which simulated time does not wait for.
  while (received === undefined) await site.timers.advance(body === undefined ? 0 : 1);
  await site.timers.settle();
  return received;
}

/** Returns a site with n1 and n2 in `lab`, and m1 in `ml`. All of them are connected. */
export async function twoClusters(policy?: object) {
  const site = await aSite({ nodes: ['n1', 'n2'], ...(policy && { policy }) });
  (await site.assign('m1', 'ml')).follow();
  return site;
}

/** Commits without a rollout, and returns the entry. */
export async function declare(site: Site, ...commit: Parameters<typeof aCommit>) {
  const sequence = await site.commit({ type: 'AppendEntry', entry: aCommit(...commit) });
  await site.pass(1);
  return sequence;
}

/** Gives the nodes of `lab` a secret file with `PASSWORD`. */
export async function declareSecret(site: Site) {
  const request = journal.StoreContentRequest.create({
    content: Buffer.from(PASSWORD),
    secret: true,
    targetsChecked: true,
  });
  const { hash } = await site.group.leader.call(ADMIN, journal.FileServiceDefinition.storeContent, request);
  await declare(site, { VCluster: 'lab' }, { files: { '/etc/key': { value: hash, spec: { mode: 0o600 } } } });
  return hash;
}
