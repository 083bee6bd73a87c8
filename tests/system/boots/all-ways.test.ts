/**
 * Random configurations reach a node unchanged by all ways: a boot with gRPC, the tar, and cloud-init. A capture of the
 * unpacked root file system shows what was declared. `PACT_ROUNDS=1000` tries more of them.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect, type ClientHttp2Session } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { BootClient, type NodeConfig } from '@pact-journal/boot-stream';
import { DELTA_KINDS, type DeltaItem, type DeltaKind } from '@pact-journal/journal-state';
import { aCommit, node, vcluster } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { captureHost, completeDelta } from '@pact-journal/host-capture';
import { append, call, stubs, type Stubs } from '../../support/server/calls.ts';
import { needs } from '../../support/programs.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

type Declared = { readonly [Kind in DeltaKind]: Readonly<Record<string, Pick<DeltaItem, 'value' | 'spec'>>> };

const ROUNDS = Number(process.env['PACT_ROUNDS'] ?? 40);
const HASH = (content: string): string => `sha256:${createHash('sha256').update(content).digest('hex')}`;

let cluster: TestCluster;
let client: Stubs;
let boots: BootClient;
let http: ClientHttp2Session;
let folder: string;

beforeEach((context) => {
  needs(context, 'systemctl');
});

beforeAll(async () => {
  cluster = await TestCluster.start();
  const { grpc } = cluster.node(1).place;
  client = stubs(grpc);
  boots = new BootClient({ endpoints: [grpc] });
  http = connect(`http://${grpc}`);
  folder = mkdtempSync(join(tmpdir(), 'pact-ways-'));
  makeImage(join(folder, 'image'));
});

afterAll(async () => {
  http.close();
  boots.close();
  client.close();
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
});

const UNITS = ['a.service', 'b.service', 'c.timer', 'd.socket', 'e@1.service', 'f-g.service'];

/** The parts of a Linux image that systemctl needs. */
function makeImage(root: string): void {
  const units = join(root, 'usr/lib/systemd/system');
  mkdirSync(units, { recursive: true });
  for (const unit of UNITS) {
    const target = unit.endsWith('.timer') ? 'timers' : unit.endsWith('.socket') ? 'sockets' : 'multi-user';
    const body = unit.endsWith('.service') ? '[Service]\nExecStart=/bin/true\n' : '';
    writeFileSync(join(units, unit.replace('@1', '@')), `${body}[Install]\nWantedBy=${target}.target\n`);
  }
  mkdirSync(join(root, 'etc'));
  // Only root can unpack files for another user, so the user of this test has the name root there.
  writeFileSync(join(root, 'etc/passwd'), `root:x:${String(process.getuid?.())}:0::/root:/bin/sh\n`);
  writeFileSync(join(root, 'etc/group'), `root:x:${String(process.getgid?.())}:\n`);
  mkdirSync(join(root, 'sbin'));
  symlinkSync('/usr/lib/systemd/systemd', join(root, 'sbin/init'));
}

// -- random configurations ----------------------------------------------------------------------------------------

const byKey = <Value>(
  keys: readonly string[],
  value: fc.Arbitrary<Value>,
): fc.Arbitrary<Record<string, Value>> =>
  fc
    .uniqueArray(fc.tuple(fc.constantFrom(...keys), value), { selector: ([key]) => key })
    .map((entries) => Object.fromEntries(entries));

const text = (value: string): Pick<DeltaItem, 'value'> => ({ value });

const MOUNTS = fc
  .record({
    source: fc.constantFrom('10.0.0.1:/a', '10.0.0.1@o2ib:/s', '/dev/sdb1', 'tmpfs', 'LABEL=a%20b'),
    fs_type: fc.constantFrom('nfs', 'lustre', 'ext4', 'tmpfs'),
    options: fc.subarray(['noatime', 'size=50%', 'context="a b"', 'soft', 'noauto', 'x-systemd.automount']),
    read_only: fc.boolean(),
  })
  .map(({ options, ...mount }) => ({ value: mount.source, spec: { ...mount, options: options.join(',') } }));

const CONTENTS = [
  'hello\n',
  '',
  'ümläut\n'.repeat(2_000),
  '# a comment\nkey = value\n',
  'name={{node.name}}\n',
];

const FILES = fc
  .record({
    content: fc.constantFrom(...CONTENTS),
    spec: fc.constantFrom(
      {},
      { mode: 0o440 },
      { mode: 0o755, owner: 'root:root' },
      { mode: 0o4755, owner: 'munge:munge' },
    ),
  })
  .map(({ content, spec }) => ({
    value: HASH(content),
    spec: { ...spec, ...(content.includes('{{') ? { template: true as const } : {}) },
  }))
  .map(({ value, spec }) => (Object.keys(spec).length === 0 ? { value } : { value, spec }));

const NETWORKS = fc.constantFrom(
  'ip=dhcp',
  'ip=dhcp ip6=dhcp type=ethernet',
  'mtu=9000 ip=10.0.0.1/22 gateway=10.0.3.254 dns=10.0.0.2,fd00::2',
  'mtu=2044 ip=10.1.0.1/16 ip6=fd00::1/64 gateway6=fd00::9',
);

const CONFIGS: fc.Arbitrary<Declared> = fc.record({
  kernel: byKey(
    ['vm.swappiness', 'kernel.sysrq', 'net.ipv4.conf.eth0/5.forwarding', 'net.ipv4.tcp_rmem'],
    fc.constantFrom('0', '10', '4096\t131072\t6291456', 'a b = c # d').map(text),
  ),
  mounts: byKey(['/scratch', '/data/my-disk 1', '/opt/ä.b', '/-x'], MOUNTS),
  services: byKey(UNITS, fc.constantFrom('enabled', 'disabled', 'masked').map(text)),
  network: byKey(['eth0', 'ib0', 'bond0.5'], NETWORKS.map(text)),
  files: byKey(
    ['/etc/motd', '/opt/site/run', '/etc/app/a b.conf', '/etc/app/ü%d', `/etc/${'long/'.repeat(30)}name`],
    FILES,
  ),
  packages: byKey(['slurm', 'munge'], fc.constantFrom('23.11', '1:2~rc1').map(text)),
  gpu: byKey(['0'], fc.constant(text('NVIDIA H100'))),
});

// -- the ways -----------------------------------------------------------------------------------------------------

async function fetchFile(path: string): Promise<Buffer> {
  const stream = http.request({ ':path': path });
  const body = await buffer(stream);
  expect(stream.rstCode, body.toString().slice(0, 200)).toBe(0);
  return body;
}

/** Unpacks an archive over the image, applies the presets like the recipes do, and captures the result. */
async function unpacked(archive: Buffer, declared: Declared): Promise<Declared> {
  const root = join(folder, 'root');
  rmSync(root, { recursive: true, force: true });
  cpSync(join(folder, 'image'), root, { recursive: true, verbatimSymlinks: true });
  execFileSync('tar', ['-x', '-p', '-C', root], { input: archive });
  const presets = join(root, 'etc/systemd/system-preset/00-pact.preset');
  const preset = `sed -n 's/^[a-z]* //p' ${presets} | xargs -n 1 systemctl --root=${root} preset || true`;
  if (existsSync(presets)) execFileSync('sh', ['-c', preset], { stdio: 'ignore' });
  const captured = completeDelta(await captureHost({ root, include: KINDS_WITH_FILES }));
  const all = DELTA_KINDS.map((kind) => [
    kind,
    Object.fromEntries(captured[kind].map(({ key, value, spec }) => [key, { value, ...(spec && { spec }) }])),
  ]);
  const config = Object.fromEntries(all) as Declared;
  // The image has units and files that the configuration does not declare.
  const services = Object.entries(config.services).filter(([unit]) => unit in declared.services);
  const files = Object.entries(config.files).filter(([path]) => !/^\/etc\/(?:passwd|group)$/u.test(path));
  return { ...config, services: Object.fromEntries(services), files: Object.fromEntries(files) };
}

/** The archives contain nothing of the other kinds. */
const KINDS_WITH_FILES = ['kernel', 'mounts', 'services', 'network', 'files'] as const;

/** What a capture shows of a declared configuration. */
function asCaptured(declared: Declared): Declared {
  // systemctl does not list a disabled instance of a template.
  const isListed = ([unit, { value }]: readonly [string, Pick<DeltaItem, 'value'>]): boolean =>
    !unit.includes('@') || value !== 'disabled';
  const services = Object.fromEntries(Object.entries(declared.services).filter(isListed));
  return { ...declared, services, packages: {}, gpu: {} };
}

const sorted = (config: NodeConfig | Declared): unknown => JSON.parse(JSON.stringify(config)) as unknown;

it(
  `${String(ROUNDS)} random configurations are the same by all ways`,
  { timeout: ROUNDS * 10_000 },
  async () => {
    const { files, nodes } = client;
    const author = { principal: 'ada', principalType: 'human', role: 'pact-platform-admin' };
    for (const content of CONTENTS) {
      const request = { content: Buffer.from(content), author, secret: false, path: '' };
      await call(files, files.storeContent.bind(files), request);
    }
    let round = 0;
    await fc.assert(
      fc.asyncProperty(CONFIGS, CONFIGS, async (shared, own) => {
        round += 1;
        const [nodeId, vclusterId] = [`n${String(round)}`, `v${String(round)}`];
        await append(client, aCommit(vcluster(vclusterId), shared));
        await call(nodes, nodes.assignNode.bind(nodes), { nodeId, vclusterId, author });
        await append(client, aCommit(node(nodeId), own));
        const merged = DELTA_KINDS.map((kind) => [kind, { ...shared[kind], ...own[kind] }]);
        const declared = Object.fromEntries(merged) as Declared;

        const { config } = await boots.boot({ nodeId });
        expect(sorted(config)).toEqual(sorted(declared));

        const expected = asCaptured(declared);
        expect(await unpacked(await fetchFile(`/boot/${nodeId}.tar`), declared)).toEqual(expected);

        const userData = JSON.parse(
          (await fetchFile(`/boot/${nodeId}/user-data`)).toString().replace(/^#.*/u, ''),
        ) as {
          readonly bootcmd: readonly [string];
          readonly packages?: readonly (string | readonly [string, string])[];
        };
        const [, base64 = ''] = /^base64 -d <<'END' [^\n]*\n([^]*?)\nEND\n/mu.exec(userData.bootcmd[0]) ?? [];
        const tar = execFileSync('gzip', ['-d'], { input: Buffer.from(base64, 'base64') });
        expect(await unpacked(tar, declared)).toEqual(expected);
        expect(Object.fromEntries((userData.packages ?? []) as [string, string][])).toEqual(
          Object.fromEntries(Object.entries(declared.packages).map(([name, { value }]) => [name, value])),
        );
      }),
      { numRuns: ROUNDS, endOnFailure: true },
    );
  },
);
