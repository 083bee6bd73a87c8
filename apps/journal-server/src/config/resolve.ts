/** Checks settings that depend on each other, and fills in defaults that follow other settings. */
import { resolve as resolvePath } from 'node:path';
import { isLoopback } from '@pact-journal/rpc-server/internal/network';
import {
  formatAddress,
  isWildcard,
  sameAddress,
  type Address,
} from '@pact-journal/rpc-server/internal/network';
import type { ConfigProblem } from './errors.ts';
import { limitsByMemory } from './limit-settings.ts';
import { lokiConflicts } from './loki-conflicts.ts';
import type { ConfiguredMember } from './members.ts';
import { missingProtection, securityConflicts, type OriginOf } from './security.ts';
import type { EffectiveSetting, ServerConfig } from './settings.ts';

const endpoints = ['grpc', 'raft', 'metrics'] as const;

export interface Resolution {
  readonly config: ServerConfig;
  readonly settings: readonly EffectiveSetting[];
  readonly conflicts: readonly ConfigProblem[];
}

/** Fills in defaults that depend on other settings, and checks the settings against each other. */
export function resolveConfig(given: readonly EffectiveSetting[]): Resolution {
  const merged = nest(given);
  const self = merged.cluster.members.find((member) => member.id === merged.node.id);
  const byMemory = limitsByMemory(merged.limits);
  const config: ServerConfig = {
    ...merged,
    advertise: advertised(merged, self),
    limits: { ...merged.limits, ...byMemory },
  };
  const settings = given.map((item): EffectiveSetting => {
    if (item.row.section === 'limits' && item.value === 0 && item.row.name in byMemory)
      return { ...item, value: byMemory[item.row.name as keyof typeof byMemory] };
    if (item.row.section !== 'advertise' || item.value !== undefined) return item;
    const name = endpoints.find((endpoint) => endpoint === item.row.name) ?? 'grpc';
    return {
      ...item,
      value: config.advertise[name],
      origin: self?.[name] === undefined ? `listen.${name}` : 'cluster.members',
    };
  });
  const origin = (key: string): string =>
    given.find((item) => item.row.key === key)?.origin ?? 'configuration';
  const conflicts = [
    ...memberConflicts(config, self, origin),
    ...addressConflicts(config, merged.advertise, self, origin),
    ...coLocationConflicts(config, origin),
    ...timingConflicts(config, origin),
    ...backupConflicts(config, origin),
    ...cacheConflicts(config, origin),
    ...lokiConflicts(config, origin),
    ...securityConflicts(config, origin),
  ].map((problem) => (problem.where === 'default' ? { ...problem, where: 'configuration' } : problem));
  return { config, settings, conflicts };
}

/** Builds the nested configuration from the rows of the table. Each value has already been checked. */
function nest(given: readonly EffectiveSetting[]): ServerConfig {
  const nested: Record<string, Record<string, unknown>> = {};
  for (const { row, value } of given) (nested[row.section] ??= {})[row.name] = value;
  return nested as unknown as ServerConfig;
}

function advertised(config: ServerConfig, self: ConfiguredMember | undefined): ServerConfig['advertise'] {
  const one = (name: (typeof endpoints)[number]): Address =>
    config.advertise[name] ?? self?.[name] ?? config.listen[name];
  return { grpc: one('grpc'), raft: one('raft'), metrics: one('metrics') };
}

function memberConflicts(
  config: ServerConfig,
  self: ConfiguredMember | undefined,
  origin: OriginOf,
): readonly ConfigProblem[] {
  const { members, join } = config.cluster;
  const problems: ConfigProblem[] = [];
  const add = (message: string): void => {
    problems.push({ code: 'conflict', where: origin('cluster.members'), message });
  };
  const seen = new Map<string, number>();
  for (const member of members) {
    for (const place of [`id ${String(member.id)}`, formatAddress(member.raft), formatAddress(member.grpc)]) {
      if (seen.has(place))
        add(`cluster.members contains ${place} twice: give each member its own id and addresses`);
      seen.set(place, member.id);
    }
  }
  if (members.length > 0 && join.length > 0)
    add(
      'cluster.members and cluster.join cannot be used together: a member either starts a cluster or joins one',
    );
  if (members.length > 0 && self === undefined) {
    add(
      `cluster.members does not contain this member (node.id ${String(config.node.id)}): add it, or use cluster.join`,
    );
  }
  if (members.length > 0 && members.every((member) => member.learner))
    add('cluster.members contains only learners: add at least one member with a vote');
  return problems;
}

function addressConflicts(
  config: ServerConfig,
  advertise: ServerConfig['advertise'],
  self: ConfiguredMember | undefined,
  origin: OriginOf,
): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const used = new Map<number, string>();
  for (const name of endpoints) {
    const listen = config.listen[name];
    const key = `listen.${name}`;
    const other = used.get(listen.port);
    if (other !== undefined)
      problems.push({
        code: 'conflict',
        where: origin(key),
        message: `${key} and ${other} both use port ${String(listen.port)}: use different ports`,
      });
    used.set(listen.port, key);
    const missing = missingProtection(config, name);
    if (!isLoopback(listen.host) && missing !== undefined && !config.node.insecure) {
      problems.push({
        code: 'unsafe',
        where: origin(key),
        message: `other machines can reach ${key} ${formatAddress(listen)} ${missing}: set these, listen on 127.0.0.1, or accept the risk with --insecure`,
      });
    }
    const told = config.advertise[name];
    if (told !== undefined && isWildcard(told.host) && (config.node.insecure || missing === undefined)) {
      problems.push({
        code: 'conflict',
        where: origin(key),
        message: `other machines cannot connect to ${formatAddress(told)}: set advertise.${name} to an address that they can reach`,
      });
    }
    const own = advertise[name];
    const listed = self?.[name];
    if (own !== undefined && listed !== undefined && !sameAddress(own, listed)) {
      problems.push({
        code: 'conflict',
        where: origin(`advertise.${name}`),
        message: `advertise.${name} is ${formatAddress(own)}, but cluster.members contains ${formatAddress(listed)}: remove one of them`,
      });
    }
  }
  return problems;
}

function coLocationConflicts(config: ServerConfig, origin: OriginOf): readonly ConfigProblem[] {
  if (config.node.mode !== 'co-located') return [];
  const { lattice } = config;
  const theirs = new Map([
    [lattice.raftPort, 'Raft'],
    [lattice.grpcPort, 'gRPC'],
    [lattice.restPort, 'REST'],
  ]);
  const problems = endpoints.flatMap((name): readonly ConfigProblem[] => {
    const { port } = config.listen[name];
    const holder = theirs.get(port);
    if (holder === undefined) return [];
    return [
      {
        code: 'conflict',
        where: origin(`listen.${name}`),
        message: `listen.${name} uses port ${String(port)}, which is the ${holder} port of lattice-server: use another port`,
      },
    ];
  });
  if (lattice.dataDir === '' || !overlaps(config.node.dataDir, lattice.dataDir)) return problems;
  return [
    ...problems,
    {
      code: 'conflict',
      where: origin('node.data_dir'),
      message: `node.data_dir ${config.node.dataDir} and lattice.data_dir ${lattice.dataDir} overlap: use separate directories`,
    },
  ];
}

function overlaps(left: string, right: string): boolean {
  const [a, b] = [`${resolvePath(left)}/`, `${resolvePath(right)}/`];
  return a.startsWith(b) || b.startsWith(a);
}

/** Checks only the kind of address. The rest is checked when the store is opened. */
function backupConflicts({ backup }: ServerConfig, origin: OriginOf): readonly ConfigProblem[] {
  const { url } = backup;
  if (backup.archive && url === '')
    return [
      {
        code: 'conflict',
        where: origin('backup.archive'),
        message: 'backup.archive needs a backup: set backup.url',
      },
    ];
  if (!url.includes('://') || url.startsWith('file:///') || /^s3:\/\/[^/?@]+(?:[/?]|$)/.test(url)) return [];
  const message = `backup.url is ${JSON.stringify(url)}: use s3://BUCKET/PREFIX without credentials, or file:///DIRECTORY`;
  return [{ code: 'conflict', where: origin('backup.url'), message }];
}

function cacheConflicts({ listen }: ServerConfig, origin: OriginOf): readonly ConfigProblem[] {
  if (listen.bootCaches.length === 0 || listen.bootHttp !== undefined) return [];
  const message = 'listen.boot_caches needs the port without TLS: set listen.boot_http';
  return [{ code: 'conflict', where: origin('listen.boot_caches'), message }];
}

function timingConflicts(config: ServerConfig, origin: OriginOf): readonly ConfigProblem[] {
  const { heartbeatInterval, electionTimeout } = config.raft;
  if (electionTimeout >= 5 * heartbeatInterval) return [];
  return [
    {
      code: 'conflict',
      where: origin('raft.election_timeout'),
      message: `raft.election_timeout is ${String(electionTimeout)}ms: use at least 5 times raft.heartbeat_interval (${String(heartbeatInterval)}ms), so that one lost heartbeat does not start an election`,
    },
  ];
}
