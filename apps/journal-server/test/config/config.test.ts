import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, test } from 'vitest';
import {
  ConfigError,
  loadConfig,
  settingRows,
  settingsReference,
  type ConfigSources,
  type LoadedConfig,
} from '../../src/config/index.ts';

let directory = '';
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'pact-config-'));
});
afterAll(async () => {
  await rm(directory, { recursive: true, force: true });
});

async function load(toml: string | undefined, more: Partial<ConfigSources> = {}): Promise<LoadedConfig> {
  const file = join(directory, 'journal.toml');
  if (toml !== undefined) await writeFile(file, toml);
  return loadConfig({ file: toml === undefined ? undefined : file, environment: {}, flags: {}, ...more });
}

async function problemOf(toml: string | undefined, more: Partial<ConfigSources> = {}): Promise<string> {
  const error: unknown = await load(toml, more).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (!(error instanceof ConfigError)) throw new Error(`expected a ConfigError, got ${String(error)}`);
  return error.message.replaceAll(`${directory}/`, '');
}

const origin = (loaded: LoadedConfig, key: string): string | undefined =>
  loaded.settings.find((item) => item.row.key === key)?.origin.replaceAll(`${directory}/`, '');

describe('sources', () => {
  it('use the default of every setting, and listen only on loopback', async () => {
    const loaded = await load(undefined);
    expect(loaded.config.listen.grpc).toEqual({ host: '127.0.0.1', port: 9443 });
    expect(loaded.config.listen.raft.port).toBe(9444);
    expect(loaded.config.listen.metrics.port).toBe(9091);
    expect(loaded.config.node.dataDir).toBe('/var/lib/pact/journal');
    expect(loaded.config.limits.maxConcurrentBootStreams).toBe(15_000);
    expect(
      loaded.settings
        .filter((item) => item.row.section !== 'advertise')
        .every((item) => item.origin === 'default'),
    ).toBe(true);
  });

  it('prefer flags to variables, and variables to the file, and report the source of each value', async () => {
    const toml = '[node]\nid = 2\ndata_dir = "/from/file"\n[log]\nlevel = "warn"\n';
    const environment = { PACT_JOURNAL_DATA_DIR: '/from/variable', PACT_JOURNAL_LOG_LEVEL: 'error' };
    const loaded = await load(toml, { environment, flags: { 'log-level': 'debug' } });
    expect(loaded.config.node).toMatchObject({ id: 2, dataDir: '/from/variable' });
    expect(loaded.config.log.level).toBe('debug');
    expect(origin(loaded, 'node.id')).toBe('journal.toml:2');
    expect(origin(loaded, 'node.data_dir')).toBe('$PACT_JOURNAL_DATA_DIR');
    expect(origin(loaded, 'log.level')).toBe('--log-level');
  });

  it('include the file in PACT_JOURNAL_CONFIG', async () => {
    const file = join(directory, 'named.toml');
    await writeFile(file, '[node]\nid = 7\n');
    const loaded = await loadConfig({ environment: { PACT_JOURNAL_CONFIG: file }, flags: {} });
    expect(loaded.config.node.id).toBe(7);
  });

  it('can contain members as tables, as text in TOML, as a variable and as repeated flags', async () => {
    const text = ['1=127.0.0.1:1001,127.0.0.1:1002', '2=[::1]:2001,node2:2002,node2:2003,learner'];
    const expected = [
      {
        id: 1,
        raft: { host: '127.0.0.1', port: 1001 },
        grpc: { host: '127.0.0.1', port: 1002 },
        metrics: undefined,
        learner: false,
      },
      {
        id: 2,
        raft: { host: '::1', port: 2001 },
        grpc: { host: 'node2', port: 2002 },
        metrics: { host: 'node2', port: 2003 },
        learner: true,
      },
    ];
    const tables =
      '[[cluster.members]]\nid = 1\nraft = "127.0.0.1:1001"\ngrpc = "127.0.0.1:1002"\n' +
      '[[cluster.members]]\nid = 2\nraft = "[::1]:2001"\ngrpc = "node2:2002"\nmetrics = "node2:2003"\nlearner = true\n';
    const loads = await Promise.all([
      loadConfig({ environment: { PACT_JOURNAL_MEMBER: text.join(';') }, flags: {} }),
      loadConfig({ environment: {}, flags: { member: text } }),
    ]);
    loads.push(await load(tables), await load(`[cluster]\nmembers = ${JSON.stringify(text)}\n`));
    for (const loaded of loads) expect(loaded.config.cluster.members).toEqual(expected);
  });

  it('set the advertised address from the list of members, or from the listen address', async () => {
    const listed = await load('[cluster]\nmembers = ["1=10.9.8.7:1,10.9.8.7:2"]\n');
    expect(listed.config.advertise).toMatchObject({
      raft: { host: '10.9.8.7', port: 1 },
      metrics: { host: '127.0.0.1', port: 9091 },
    });
    expect(origin(listed, 'advertise.raft')).toBe('cluster.members');
    expect(origin(listed, 'advertise.metrics')).toBe('listen.metrics');
  });

  it('ignore the variables of Kubernetes, but not misspelled ones', async () => {
    await expect(
      load(undefined, {
        environment: { PACT_JOURNAL_PORT_9443_TCP_ADDR: '10.0.0.1', PACT_JOURNAL_SERVICE_HOST: '10.0.0.1' },
      }),
    ).resolves.toBeDefined();
    expect(await problemOf(undefined, { environment: { PACT_JOURNAL_DATADIR: 'x' } })).toBe(
      '$PACT_JOURNAL_DATADIR: unknown variable; did you mean PACT_JOURNAL_DATA_DIR?',
    );
  });

  it('have a unique key, variable and flag for every setting', () => {
    for (const part of ['key', 'variable', 'flag'] as const) {
      expect(new Set(settingRows.map((row) => row[part])).size).toBe(settingRows.length);
    }
  });
});

describe('error messages', () => {
  const cases: readonly (readonly [name: string, toml: string, message: string])[] = [
    [
      'an invalid URL of Loki',
      '[loki]\nurl = "loki:3100"\n',
      'journal.toml:2: loki.url is not an http or https URL: use for example http://loki.example:3100',
    ],
    [
      'a password in the URL of Loki',
      '[loki]\nurl = "http://pact:secret@loki:3100"\n',
      'journal.toml:2: loki.url contains a user or a password: use loki.username and loki.password_file',
    ],
    ...(['auth.issuer', 'auth.idp_url', 'tracing.otlp_url'] as const).map(
      (key) =>
        [
          `a password in ${key}`,
          `${key} = "https://pact:secret@idp.example"\n`,
          `journal.toml:1: ${key} contains a user or a password, and everyone can read this setting: remove them from the URL`,
        ] as const,
    ),
    [
      'half of the credentials for Loki',
      '[loki]\nurl = "http://loki:3100"\nusername = "pact"\n',
      'journal.toml:3: loki.username and loki.password_file need each other: set both or none',
    ],
    [
      'unknown key',
      '[node]\ndata_dri = "/x"\n',
      'journal.toml:2: unknown key node.data_dri; did you mean node.data_dir?',
    ],
    [
      'key of another section',
      '[node]\nid = 1\n[storage]\nlevel = "info"\n',
      'journal.toml:4: unknown key storage.level; did you mean log.level?',
    ],
    [
      'key outside of a section',
      'data_dir = "/x"\n',
      'journal.toml:1: unknown key data_dir; did you mean node.data_dir?',
    ],
    [
      'unknown section',
      '[node]\nid = 1\n\n[listn]\n',
      'journal.toml:4: unknown key listn; did you mean listen?',
    ],
    [
      'unknown member key',
      '[[cluster.members]]\nid = 1\nraft = "a:1"\ngrpc = "a:2"\nport = 3\n',
      'journal.toml:1: cluster.members[0] is {"id":1,"raft":"a:1","grpc":"a:2","port":3}: unknown port: a member has only id, raft, grpc, metrics and learner',
    ],
    [
      'bad address',
      '[listen]\ngrpc = "127.0.0.1"\n',
      'journal.toml:2: listen.grpc is "127.0.0.1": expected host:port with a port from 1 to 65535, for example "127.0.0.1:9443" or "[::1]:9443"',
    ],
    [
      'bad port',
      '[listen]\n\nraft = "127.0.0.1:70000"\n',
      'journal.toml:3: listen.raft is "127.0.0.1:70000": expected host:port with a port from 1 to 65535, for example "127.0.0.1:9443" or "[::1]:9443"',
    ],
    [
      'bad IP',
      '[listen]\nraft = "127.0.0.300:7"\n',
      'journal.toml:2: listen.raft is "127.0.0.300:7": expected host:port with a port from 1 to 65535, for example "127.0.0.1:9443" or "[::1]:9443"',
    ],
    [
      'duration without a unit',
      '[raft]\nelection_timeout = 1000\n',
      'journal.toml:2: raft.election_timeout is 1000: expected a duration from 50ms to 1m, for example "500ms", "10s", "5m" or "2h"',
    ],
    [
      'duration out of range',
      '[raft]\nelection_timeout = "5h"\n',
      'journal.toml:2: raft.election_timeout is "5h": expected a duration from 50ms to 1m, for example "500ms", "10s", "5m" or "2h"',
    ],
    [
      'bad size',
      '[limits]\nmax_message_size = "16 megs"\n',
      'journal.toml:2: limits.max_message_size is "16 megs": expected a size from 64KiB to 1GiB, for example "512KiB", "64MiB" or "1GiB"',
    ],
    [
      'fraction for an integer',
      '[node]\nid = 1.5\n',
      'journal.toml:2: node.id is 1.5: expected a whole number from 1 to 9007199254740991',
    ],
    [
      'unknown word',
      '[log]\nlevel = "loud"\n',
      'journal.toml:2: log.level is "loud": expected one of trace, debug, info, warn, error, fatal',
    ],
    ['value for a table', 'listen = 9443\n', 'journal.toml:1: listen is 9443: expected the table [listen]'],
    [
      'member without address',
      '[[cluster.members]]\nid = 1\ngrpc = "a:2"\n',
      `journal.toml:1: cluster.members[0].raft is missing: expected host:port with a port from 1 to 65535, for example "127.0.0.1:9443" or "[::1]:9443"`,
    ],
    [
      'not listed',
      '[cluster]\nmembers = ["2=a:1,a:2"]\n',
      'journal.toml:2: cluster.members does not contain this member (node.id 1): add it, or use cluster.join',
    ],
    [
      'id twice',
      '[cluster]\nmembers = ["1=a:1,a:2", "1=b:1,b:2"]\n',
      'journal.toml:2: cluster.members contains id 1 twice: give each member its own id and addresses',
    ],
    [
      'learners only',
      '[cluster]\nmembers = ["1=a:1,a:2,learner"]\n',
      'journal.toml:2: cluster.members contains only learners: add at least one member with a vote',
    ],
    [
      'members and join',
      '[cluster]\nmembers = ["1=a:1,a:2"]\njoin = ["a:2"]\n',
      'journal.toml:2: cluster.members and cluster.join cannot be used together: a member either starts a cluster or joins one',
    ],
    [
      'one port twice',
      '[listen]\nraft = "127.0.0.1:9443"\n',
      'journal.toml:2: listen.raft and listen.grpc both use port 9443: use different ports',
    ],
    [
      'an open client port',
      '[listen]\ngrpc = "10.0.0.1:9443"\n',
      'journal.toml:2: other machines can reach listen.grpc 10.0.0.1:9443 without TLS (tls.cert and tls.key) and authentication (auth.issuer or tls.client_ca): set these, listen on 127.0.0.1, or accept the risk with --insecure',
    ],
    [
      'TLS without authentication',
      '[tls]\ncert = "c"\nkey = "k"\n[listen]\ngrpc = "10.0.0.1:9443"\n',
      'journal.toml:5: other machines can reach listen.grpc 10.0.0.1:9443 without authentication (auth.issuer or tls.client_ca): set these, listen on 127.0.0.1, or accept the risk with --insecure',
    ],
    [
      'authentication without TLS',
      '[auth]\nissuer = "https://login.example"\n[listen]\ngrpc = "10.0.0.1:9443"\n',
      'journal.toml:4: other machines can reach listen.grpc 10.0.0.1:9443 without TLS (tls.cert and tls.key): set these, listen on 127.0.0.1, or accept the risk with --insecure',
    ],
    [
      'an open Raft port',
      '[listen]\nraft = "10.0.0.1:9444"\n',
      'journal.toml:2: other machines can reach listen.raft 10.0.0.1:9444 without TLS and authentication (peer.cert, peer.key and peer.ca): set these, listen on 127.0.0.1, or accept the risk with --insecure',
    ],
    [
      'a certificate without its key',
      '[tls]\ncert = "c"\n',
      'journal.toml:2: tls.cert is set, but tls.key is not: set both or none',
    ],
    [
      'client certificates without TLS',
      '[tls]\nclient_ca = "c"\n',
      'journal.toml:2: tls.client_ca needs TLS on the client port: set tls.cert and tls.key too',
    ],
    [
      'half of mutual TLS',
      '[peer]\nca = "c"\n',
      'journal.toml:2: peer.cert, peer.key and peer.ca need each other: set all three or none',
    ],
    [
      'a secured client port without a secured Raft port',
      '[cluster]\nmembers = ["1=a:1,a:2", "2=b:1,b:2"]\n[auth]\nissuer = "https://login.example"\n',
      'journal.toml:4: members forward calls to each other, so a secured client port also needs a secured Raft port: set peer.cert, peer.key and peer.ca',
    ],
    [
      'keys of the provider without TLS',
      '[auth]\nissuer = "http://login.example"\n',
      "journal.toml:2: auth.issuer is http://login.example, so an attacker could replace the provider's keys: use https://",
    ],
    [
      'a signature that needs a shared secret',
      '[auth]\nalgorithms = ["HS256"]\n',
      'journal.toml:2: auth.algorithms[0] is "HS256": expected one of RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA',
    ],
    [
      'a clock skew above a minute',
      '[auth]\nclock_skew = "61s"\n',
      'journal.toml:2: auth.clock_skew is "61s": expected a duration from 0ms to 1m, for example "500ms", "10s", "5m" or "2h"',
    ],
    [
      'a wildcard address to advertise',
      '[node]\ninsecure = true\n[listen]\ngrpc = "0.0.0.0:9443"\n',
      'journal.toml:4: other machines cannot connect to 0.0.0.0:9443: set advertise.grpc to an address that they can reach',
    ],
    [
      'two different addresses to advertise',
      '[cluster]\nmembers = ["1=a:1,a:2"]\n[advertise]\nraft = "b:1"\n',
      'journal.toml:4: advertise.raft is b:1, but cluster.members contains a:1: remove one of them',
    ],
    [
      "lattice's port",
      '[node]\nmode = "co-located"\n[listen]\nraft = "127.0.0.1:9000"\n',
      'journal.toml:4: listen.raft uses port 9000, which is the Raft port of lattice-server: use another port',
    ],
    [
      "lattice's directory",
      '[node]\nmode = "co-located"\ndata_dir = "/srv/lattice/x"\n[lattice]\ndata_dir = "/srv/lattice"\n',
      'journal.toml:3: node.data_dir /srv/lattice/x and lattice.data_dir /srv/lattice overlap: use separate directories',
    ],
    [
      'an election timeout that is too short',
      '[raft]\nelection_timeout = "200ms"\n',
      'journal.toml:2: raft.election_timeout is 200ms: use at least 5 times raft.heartbeat_interval (100ms), so that one lost heartbeat does not start an election',
    ],
  ];
  it.each(cases)('%s', async (_name, toml, message) => {
    expect(await problemOf(toml)).toBe(message);
  });

  it('a file that is not TOML, with line and column', async () => {
    expect(await problemOf('[node]\nid = \n')).toMatch(/^journal\.toml:2:\d+: invalid TOML: \S/);
    expect(await problemOf('[node]\ndata_dir = "/x\n')).toMatch(
      /^journal\.toml:2:.*a closing quote is probably missing$/,
    );
  });

  it('a missing file', async () => {
    await expect(
      loadConfig({ file: join(directory, 'none.toml'), environment: {}, flags: {} }),
    ).rejects.toThrow(
      /none\.toml: cannot read this configuration file \(ENOENT\): check the path, or use another file with --config$/,
    );
  });

  it('wrong flags and variables have their names', async () => {
    expect(await problemOf(undefined, { flags: { 'node-id': 'one' } })).toMatch(
      /^--node-id: node\.id is "one": expected a whole number/,
    );
    expect(await problemOf(undefined, { environment: { PACT_JOURNAL_INSECURE: 'maybe' } })).toBe(
      '$PACT_JOURNAL_INSECURE: node.insecure is "maybe": expected true or false',
    );
  });

  it('every problem has a separate line', async () => {
    expect((await problemOf('[node]\nidd = 1\n[log]\nlevel = "x"\n')).split('\n')).toHaveLength(2);
  });

  it('with --insecure, other addresses than loopback are accepted', async () => {
    const loaded = await load('[listen]\ngrpc = "10.0.0.1:9443"\n', { flags: { insecure: true } });
    expect(loaded.config.listen.grpc.host).toBe('10.0.0.1');
  });
});

describe('shipped configurations', () => {
  it.each(['standalone', 'co-located'] as const)('config/%s.toml is valid and complete', async (mode) => {
    const file = fileURLToPath(new URL(`../../config/${mode}.toml`, import.meta.url));
    const loaded = await loadConfig({ file, environment: {}, flags: {} });
    expect(loaded.config.node.mode).toBe(mode);
    const source = await readFile(file, 'utf8');
    const missing = settingRows
      .filter((row) => row.section !== 'lattice' || mode === 'co-located')
      // Earlier releases refuse a file with `hold_feature_level`, so it is only a comment.
      .filter((row) => !['cluster.members', 'cluster.join', 'cluster.hold_feature_level'].includes(row.key))
      .filter((row) => loaded.settings.find((item) => item.row === row)?.origin === 'default');
    expect(missing.map((row) => row.key)).toEqual([]);
    expect(source).toContain('[[cluster.members]]');
  });

  it('config/standalone.toml contains the defaults', async () => {
    const file = fileURLToPath(new URL('../../config/standalone.toml', import.meta.url));
    const loaded = await loadConfig({ file, environment: {}, flags: {} });
    expect(loaded.config).toEqual((await load(undefined)).config);
  });
});

test('the page of settings equals the output of `pact-journal config reference`', async () => {
  const file = fileURLToPath(new URL('../../../../docs/reference/settings.md', import.meta.url));
  expect(await readFile(file, 'utf8')).toBe(settingsReference());
});

test.each(['gs://bucket/p', 's3://key:secret@bucket/p', 's3://', 'file://elsewhere/p'])(
  'backup.url %j is refused at startup',
  async (url) => {
    await expect(loadConfig({ environment: {}, flags: { 'backup-url': url } })).rejects.toThrow(
      'backup.url is',
    );
  },
);

test.each(['', '/mnt/backup', 'file:///mnt/backup', 's3://bucket', 's3://bucket/p?region=r'])(
  'backup.url %j is taken',
  async (url) => {
    const { config } = await loadConfig({ environment: {}, flags: { 'backup-url': url } });
    expect(config.backup.url).toBe(url);
  },
);
