/** The responses of the HTTP port. */
import type { ClusterFacts } from '@pact-journal/journal/internal/member';
import { authenticates, parseAddress, type ServerConfig } from '../../config/index.ts';
import { json, type HttpRoute, type TextAnswer } from './http.ts';

export interface EndpointSources {
  readonly facts: () => ClusterFacts;
  readonly config: ServerConfig;
  /** Returns the number of entries in the journal. */
  readonly entries: () => number;
  readonly version: string;
  /** Returns the reason why consensus or storage has stopped, or undefined. */
  readonly fatal: () => string | undefined;
  /** Returns the reasons why this member must not receive traffic. The list is empty if it can. */
  readonly unreadiness: () => Promise<readonly string[]>;
  readonly metrics: () => Promise<{ readonly contentType: string; readonly body: string }>;
}

/** Returns the paths that only this machine can read, because they describe a secured cluster. */
export function localPaths({ auth, tls }: ServerConfig): ReadonlySet<string> {
  if (!authenticates({ auth, tls })) return new Set();
  const guarded = { '/metrics': auth.metrics, '/discovery': auth.discovery };
  return new Set(Object.entries(guarded).flatMap(([path, who]) => (who === 'local' ? [path] : [])));
}

/** Serves `/health`, `/ready`, `/metrics`, `/discovery` and `/auth/discovery`. */
export function endpointRoutes(sources: EndpointSources): ReadonlyMap<string, HttpRoute> {
  const { facts, config, version } = sources;
  const summary = (): object => {
    const { nodeId, clusterId, role, leaderId, term, commitIndex, appliedIndex } = facts();
    return {
      node_id: nodeId,
      cluster_id: clusterId,
      role,
      leader_id: leaderId,
      term,
      commit_index: commitIndex,
      applied_index: appliedIndex,
      entries: sources.entries(),
      version,
    };
  };
  return new Map<string, HttpRoute>([
    [
      '/health',
      () => {
        const fatal = sources.fatal();
        return fatal === undefined
          ? json(200, { status: 'healthy', ...summary() })
          : json(503, { status: 'failed', reason: fatal, ...summary() });
      },
    ],
    [
      '/ready',
      async () => {
        const reasons = await sources.unreadiness();
        return json(reasons.length === 0 ? 200 : 503, { ready: reasons.length === 0, reasons, ...summary() });
      },
    ],
    [
      '/metrics',
      async () => {
        const { contentType, body } = await sources.metrics();
        return { status: 200, contentType, body };
      },
    ],
    ['/discovery', () => json(200, discovery(facts(), config))],
    [AUTH_DISCOVERY_PATH, () => authDiscovery(config)],
  ]);
}

export const AUTH_DISCOVERY_PATH = '/auth/discovery';

/** Returns what a client needs for a login. Everyone can read it, also on the client port. */
export function authDiscovery({ auth }: ServerConfig): TextAnswer {
  return json(200, {
    idp_url: auth.idpUrl === '' ? auth.issuer : auth.idpUrl,
    client_id: auth.clientId,
    scopes: auth.scopes,
    ...(auth.issuer === '' ? {} : { issuer: auth.issuer, audience: auth.audience }),
  });
}

/** Returns the ports and directories of the journal, for an administrator who adds another system to the same machines. */
function discovery({ clusterId, leaderId, term, members }: ClusterFacts, config: ServerConfig): object {
  const { node, listen, lattice } = config;
  return {
    cluster_id: clusterId,
    leader_id: leaderId,
    term,
    mode: node.mode,
    members: members.map(({ id, role, grpc, raft, metrics }) => ({
      id,
      role,
      voter: role !== 'learner',
      host: parseAddress(raft)?.host ?? '',
      grpc,
      raft,
      metrics,
    })),
    node: {
      id: node.id,
      ports: { grpc: listen.grpc.port, raft: listen.raft.port, metrics: listen.metrics.port },
      data_dir: node.dataDir,
    },
    lattice:
      node.mode === 'standalone'
        ? null
        : { raft_port: lattice.raftPort, grpc_port: lattice.grpcPort, rest_port: lattice.restPort },
  };
}
