/**
 * The table of settings. The type {@link ServerConfig}, the TOML keys, the variables, the flags with their help, and
 * `config check` are derived from it.
 */
import { DEFAULT_DATA_DIR } from '@pact-journal/utilities/internal/system';
import { parseAddress, type Address } from '@pact-journal/rpc-server/internal/network';
import { limitsSettings } from './limit-settings.ts';
import { authSettings, peerSettings, tlsSettings } from './security-settings.ts';
import { lokiSettings, tracingSettings } from './telemetry-settings.ts';
import { memberList } from './members.ts';
import { setting, type Setting } from './setting.ts';
import {
  address,
  addressList,
  duration,
  flag,
  integer,
  networkList,
  oneOf,
  optionalAddress,
  optionalText,
  size,
  text,
} from './value-types.ts';

function loopback(port: number): Address {
  const parsed = parseAddress(`127.0.0.1:${String(port)}`);
  if (parsed === undefined) throw new Error(`assertion failed: ${String(port)} is a port`);
  return parsed;
}

const anyId = integer(1, Number.MAX_SAFE_INTEGER);
const port = integer(1, 65_535);

/** Default ports. Other programs rely on them. */
export const DEFAULT_PORTS = { grpc: 9443, raft: 9444, metrics: 9091 } as const;

export const settings = {
  node: {
    id: setting(
      anyId,
      'node-id',
      1,
      'Raft id of this member; never give the id of a removed member to another machine',
    ),
    dataDir: setting(
      text('DIR'),
      'data-dir',
      DEFAULT_DATA_DIR,
      'directory for the log and the snapshots; only one process can use it',
    ),
    mode: setting(
      oneOf('standalone', 'co-located'),
      'mode',
      'standalone',
      'standalone: dedicated management nodes; co-located: the same nodes as lattice-server',
    ),
    insecure: setting(
      flag(),
      'insecure',
      false,
      'allow other machines to connect without TLS or authentication',
    ),
    niceness: setting(integer(0, 19), 'niceness', 0, 'lowers the CPU priority, as nice(1) does; 0 keeps it'),
  },
  cluster: {
    id: setting(
      text('ID', 128),
      'cluster-id',
      'pact',
      'name of the cluster; members and data directories of other clusters are refused',
    ),
    members: setting(
      memberList(),
      'member',
      [],
      'the members of a new cluster, the same list on each of them; without it, this member starts its own cluster',
    ),
    startIncomplete: setting(
      flag(),
      'start-incomplete',
      false,
      'start a new cluster even if some of cluster.members do not respond; if they have data, you get two clusters',
    ),
    holdFeatureLevel: setting(
      flag(),
      'hold-feature-level',
      false,
      'keep the feature level of the cluster after an upgrade, so that you can still downgrade',
    ),
    readdress: setting(
      flag(),
      'readdress',
      false,
      'use the new addresses in cluster.members after machines have moved; set it on all members for one restart',
    ),
    join: setting(
      addressList(),
      'join',
      [],
      'client addresses of a running cluster; a new member with an empty directory joins it as a learner',
    ),
  },
  listen: {
    grpc: setting(address(), 'listen-grpc', loopback(DEFAULT_PORTS.grpc), 'address for clients (gRPC)'),
    raft: setting(
      address(),
      'listen-raft',
      loopback(DEFAULT_PORTS.raft),
      'address for the other members (Raft)',
    ),
    metrics: setting(
      address(),
      'listen-metrics',
      loopback(DEFAULT_PORTS.metrics),
      'address for /metrics, /health, /ready and /discovery (HTTP)',
    ),
    bootHttp: setting(
      optionalAddress(),
      'listen-boot-http',
      undefined,
      'address for boots without TLS (iPXE, cloud-init); it identifies nodes by their IP addresses; empty: off',
    ),
    bootCaches: setting(
      networkList(),
      'boot-cache',
      [],
      'addresses or networks of HTTP caches that may fetch the public parts of bundles from listen.boot_http',
    ),
  },
  advertise: {
    grpc: setting(
      optionalAddress(),
      'advertise-grpc',
      undefined,
      'client address that other machines use; the default is the one in cluster.members, or listen.grpc',
    ),
    raft: setting(
      optionalAddress(),
      'advertise-raft',
      undefined,
      'Raft address that other machines use; the default is the one in cluster.members, or listen.raft',
    ),
    metrics: setting(
      optionalAddress(),
      'advertise-metrics',
      undefined,
      'HTTP address that other machines use; the default is the one in cluster.members, or listen.metrics',
    ),
  },
  tls: tlsSettings,
  peer: peerSettings,
  log: {
    level: setting(
      oneOf('trace', 'debug', 'info', 'warn', 'error', 'fatal'),
      'log-level',
      'info',
      'lowest level that is logged',
    ),
    format: setting(oneOf('json', 'pretty'), 'log-format', 'json', 'JSON lines, or a readable format'),
  },
  storage: {
    entriesPerFile: setting(
      integer(1, 1_000_000),
      'entries-per-file',
      1_000_000,
      'entries per log file; a new file also starts after 16 MiB; 1 writes one file per entry, which is slower',
    ),
    snapshotIntervalEntries: setting(
      integer(100, 1_000_000_000),
      'snapshot-interval-entries',
      50_000,
      'number of log entries between two snapshots',
    ),
    snapshotIntervalSize: setting(
      size(2 ** 20, 2 ** 40),
      'snapshot-interval-size',
      256 * 2 ** 20,
      'size of the log between two snapshots; the limit that is reached first counts',
    ),
    retainedEntries: setting(
      integer(0, 100_000_000),
      'retained-entries',
      10_000,
      'log entries that are kept after a snapshot, for members that are behind; at most as many bytes as between two snapshots. The leader keeps up to ten times as much for a member that is catching up',
    ),
    digestInterval: setting(
      duration(100, 3_600_000),
      'digest-interval',
      1_000,
      'how often this member compares its state with the other members',
    ),
    secretKeyDir: setting(
      optionalText('DIRECTORY'),
      'secret-key-dir',
      '',
      'directory for the keys of secret files; empty: secret-keys in the data directory',
    ),
  },
  backup: {
    url: setting(
      optionalText('URL'),
      'backup-url',
      '',
      'backup store, s3://BUCKET/PREFIX or file:///DIRECTORY; empty: no backup',
    ),
    interval: setting(
      duration(10, 3_600_000),
      'backup-interval',
      500,
      'how long committed entries are collected before they are exported together',
    ),
    snapshotInterval: setting(
      duration(1_000, 31 * 86_400_000),
      'backup-snapshot-interval',
      3_600_000,
      'how often a snapshot is exported; a restore starts from a snapshot',
    ),
    keepCount: setting(
      integer(1, 1_000_000),
      'backup-keep-count',
      24,
      'number of exported snapshots that are always kept',
    ),
    keepAge: setting(
      duration(0, 10_000 * 86_400_000),
      'backup-keep-age',
      7 * 86_400_000,
      'you can restore any point that is younger than this',
    ),
    archive: setting(
      flag(),
      'backup-archive',
      false,
      'move audit records that are older than audit_retention_days from the members to the backup',
    ),
  },
  raft: {
    heartbeatInterval: setting(
      duration(10, 10_000),
      'heartbeat-interval',
      100,
      'how often the leader sends a heartbeat',
    ),
    electionTimeout: setting(
      duration(50, 60_000),
      'election-timeout',
      800,
      'time without a heartbeat before an election starts, up to twice this long; at least 5 heartbeats. A leader whose process has crashed is usually replaced sooner',
    ),
    maxPendingSize: setting(
      size(2 ** 20, 2 ** 34),
      'max-pending-size',
      64 * 2 ** 20,
      'size of proposals that are not committed yet; beyond it, writes are refused as overload',
    ),
  },
  limits: limitsSettings,
  overlay: {
    rebuildDelay: setting(
      duration(0, 60_000),
      'overlay-rebuild-delay',
      5,
      'how long commits are collected before the overlay of a virtual cluster is built again',
    ),
  },
  auth: authSettings,
  loki: lokiSettings,
  tracing: tracingSettings,
  lattice: {
    raftPort: setting(
      port,
      'lattice-raft-port',
      9000,
      'co-located: Raft port of lattice-server, which the journal must not use',
    ),
    grpcPort: setting(port, 'lattice-grpc-port', 50051, 'co-located: gRPC port of lattice-server'),
    restPort: setting(port, 'lattice-rest-port', 8080, 'co-located: REST port of lattice-server'),
    dataDir: setting(
      optionalText('DIR'),
      'lattice-data-dir',
      '',
      'co-located: data directory of lattice-server',
    ),
  },
};

type Table = typeof settings;
type ValueOf<S> = S extends Setting<infer T> ? T : never;

/** The checked configuration of a member. Durations are in milliseconds, sizes in bytes. */
export type ServerConfig = {
  readonly [Section in keyof Table]: {
    readonly [Name in keyof Table[Section]]: ValueOf<Table[Section][Name]>;
  };
};

/** A row of the table with its names in the file, the environment and the command line. */
export interface SettingRow {
  readonly section: string;
  readonly name: string;
  /** Key in TOML, for example `storage.snapshot_interval_entries`. */
  readonly key: string;
  readonly variable: string;
  readonly flag: string;
  readonly setting: Setting<unknown>;
}

/** A setting's value and its source. */
export interface EffectiveSetting {
  readonly row: SettingRow;
  readonly value: unknown;
  /** `FILE:LINE`, `$VARIABLE`, `--flag`, `default`, or the key of the setting that it follows. */
  readonly origin: string;
}

export const VARIABLE_PREFIX = 'PACT_JOURNAL_';

const snakeCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

export const settingRows: readonly SettingRow[] = Object.entries<Readonly<Record<string, Setting<unknown>>>>(
  settings,
).flatMap(([section, entries]) =>
  Object.entries(entries).map(([name, row]) => ({
    section,
    name,
    key: `${section}.${snakeCase(name)}`,
    variable: VARIABLE_PREFIX + row.flag.replaceAll('-', '_').toUpperCase(),
    flag: row.flag,
    setting: row,
  })),
);
