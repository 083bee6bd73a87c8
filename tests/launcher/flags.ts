/** Where a member runs, and the flags that say so. */
import { join } from 'node:path';
import { freePorts } from './ports.ts';

/** By their names, without dashes. */
export type Flags = Readonly<Record<string, string | readonly string[]>>;

/** The addresses and the directory of a member. */
export interface NodePlace {
  readonly id: number;
  readonly grpc: string;
  readonly raft: string;
  readonly metrics: string;
  readonly dataDir: string;
}

const PORTS_PER_NODE = 3;

/** Returns a place on loopback, with `port` for clients and the next two for Raft and metrics. */
export function placeAt(id: number, dataDir: string, port: number): NodePlace {
  const at = (offset: number): string => `127.0.0.1:${String(port + offset)}`;
  return { id, grpc: at(0), raft: at(1), metrics: at(2), dataDir };
}

/** Returns a place with the default ports. */
export const placeOn = (id: number, dataDir: string, host: string): NodePlace => ({
  ...{ id, dataDir },
  ...{ grpc: `${host}:9443`, raft: `${host}:9444`, metrics: `${host}:9091` },
});

/** The members store their data in the folders `node-ID` of `directory`. */
export async function freePlaces(directory: string, count: number, firstId = 1): Promise<NodePlace[]> {
  const base = await freePorts(PORTS_PER_NODE * count);
  return Array.from({ length: count }, (_, at) =>
    placeAt(firstId + at, join(directory, `node-${String(firstId + at)}`), base + PORTS_PER_NODE * at),
  );
}

export const placeFlags = ({ id, dataDir, grpc, raft, metrics }: NodePlace): Flags => ({
  'node-id': String(id),
  'data-dir': dataDir,
  'listen-grpc': grpc,
  'listen-raft': raft,
  'listen-metrics': metrics,
});

/** The places after the first `voters` are learners. */
export const groupFlags = (places: readonly NodePlace[], voters = places.length): Flags => ({
  member: places.map(
    ({ id, raft, grpc, metrics }, at) =>
      `${String(id)}=${raft},${grpc},${metrics}${at < voters ? '' : ',learner'}`,
  ),
});

/** Returns the flags for TLS on both ports. `folder` is one of `certs init`. */
export function protection(folder: string, id: number): Readonly<Record<string, string>> {
  const own = join(folder, `member-${String(id)}`);
  return {
    'tls-cert': join(own, 'server.pem'),
    'tls-key': join(own, 'server.key'),
    'tls-client-ca': join(folder, 'client-ca.pem'),
    'peer-cert': join(own, 'peer.pem'),
    'peer-key': join(own, 'peer.key'),
    'peer-ca': join(folder, 'peer-ca.pem'),
  };
}

export const argsOf = (flags: Flags): readonly string[] =>
  Object.entries(flags).flatMap(([name, values]) => [values].flat().map((value) => `--${name}=${value}`));

/** Returns the arguments of `pact-journal` that run a member. */
export const serveArgs = (place: NodePlace, more: readonly string[]): readonly string[] => [
  'serve',
  ...argsOf(placeFlags(place)),
  ...more,
];
