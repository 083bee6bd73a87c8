/** `pact-node apply` and `diff` on images, against a real member. `pnpm test:long cluster` has the running systems. */
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
  truncateSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, PACT_NODE, run } from '../../system/node/image.ts';

const NODES = Array.from({ length: 30 }, (_, at) => `n${String(at)}`);
const unused = [...NODES];

let cluster: SecuredCluster;
let name: string;
let image: Image;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: NODES });
});

afterAll(() => cluster.stop());

/** Each test has a node in a virtual cluster of the same name. */
beforeEach(async (context) => {
  needs(context, 'curl', 'systemctl');
  name = unused.shift() ?? '';
  await pact('node', 'assign', name, name, '--create');
  image = new Image(cluster, name);
});

const pact = (...args: string[]) => admin(cluster, ...args);
const set = (...args: string[]) => pact('set', ...args, '--vcluster', name);
const unset = (...args: string[]) => pact('unset', ...args, '--vcluster', name);
const modeOf = (path: string) => statSync(image.at(path)).mode & 0o7777;

async function applies(): Promise<string> {
  const { code, output } = await image.run('apply');
  expect(code, output).toBe(0);
  return output;
}

it('a rollback removes a new file, and brings back a replaced file and a sysctl', async () => {
  image.put('/etc/issue', 'of the image', 0o640);
  image.put('/proc/sys/kernel/perf_event_paranoid', '2\n');
  await set('files', '/etc/motd', '--content', 'hello');
  await applies();
  const before = image.read('/etc/pact/version')?.trim() ?? '';
  await set('files', '/etc/sudoers.d/vendor', '--content', 'vendor ALL=(ALL) ALL');
  await set('files', '/etc/issue', '--content', 'first');
  await set('kernel', 'kernel.perf_event_paranoid', '0');
  await applies();
  await set('files', '/etc/issue', '--content', 'second');
  expect(await applies()).toBe('applied: files /etc/issue\n');
  expect(image.read('/proc/sys/kernel/perf_event_paranoid')).toBe('0');
  expect(statSync(image.at('/etc/issue')).mtime.getFullYear()).toBeGreaterThan(2000);

  await pact('rollback', '--vcluster', name, '--to', before);
  expect(await applies()).toContain('restored: files /etc/sudoers.d/vendor\n');
  expect(['/etc/sudoers.d', '/etc/sysctl.d'].filter((path) => existsSync(image.at(path)))).toEqual([]);
  expect([image.read('/etc/issue'), modeOf('/etc/issue')]).toEqual(['of the image', 0o640]);
  expect(image.read('/proc/sys/kernel/perf_event_paranoid')).toBe('2');
  expect(await pact('node', 'show', name)).not.toMatch(/outdated|Drifted/u);
});

it('links, directories and absent files end like files', async () => {
  image.put('/etc/vendor.conf', 'vendor');
  image.put('/etc/localtime', 'a file');
  mkdirSync(image.at('/opt/shared'), { recursive: true });
  chmodSync(image.at('/opt/shared'), 0o2775);
  await set('files', '/etc/vendor.conf', '--absent');
  await set('files', '/etc/localtime', '--link', '../usr/UTC');
  await set('files', '/opt/shared', '--directory');
  await set('files', '/var/spool/slurmd', '--directory', '--mode', '0750');
  await applies();
  expect([image.read('/etc/vendor.conf'), readlinkSync(image.at('/etc/localtime'))]).toEqual([
    undefined,
    '../usr/UTC',
  ]);
  expect([modeOf('/opt/shared'), modeOf('/var/spool/slurmd'), modeOf('/var/spool')]).toEqual([
    0o755, 0o750, 0o755,
  ]);

  await unset('files', '/etc/vendor.conf', '/etc/localtime', '/opt/shared', '/var/spool/slurmd');
  await applies();
  expect([image.read('/etc/vendor.conf'), image.read('/etc/localtime')]).toEqual(['vendor', 'a file']);
  expect([modeOf('/opt/shared'), existsSync(image.at('/var'))]).toEqual([0o2775, false]);
});

it('a new file or link arrives in the same run in which the last file of its folder goes', async () => {
  await set('files', '/etc/app/conf.d/old', '--content', 'old');
  await set('files', '/etc/links/old', '--content', 'old');
  await applies();
  for (const path of ['/etc/app/conf.d/old', '/etc/links/old'])
    await pact('unset', 'files', path, '--vcluster', name);
  await set('files', '/etc/app/conf.d/new', '--content', 'new');
  await set('files', '/etc/links/new', '--link', '../app/conf.d/new');
  await applies();
  expect(image.read('/etc/links/new')).toBe('new');
  for (const path of ['/etc/app/conf.d/new', '/etc/links/new'])
    await pact('unset', 'files', path, '--vcluster', name);
  await applies();
  expect(['/etc/app', '/etc/links'].filter((path) => existsSync(image.at(path)))).toEqual([]);
});

it('no copy of a secret stays on a node that has left its virtual cluster', async () => {
  await set('files', '/etc/munge/munge.key', '--content', 'the key of the old cluster', '--secret');
  await applies();
  expect(modeOf('/etc/munge/munge.key')).toBe(0o600);
  await pact('node', 'assign', name, 'elsewhere', '--create');
  await applies();
  const search = 'find "$1" -type f -exec gzip -cdf {} + | grep -ac "the key of"';
  expect((await run('sh', ['-c', search, 'sh', image.root])).output).toBe('0\n');
});

it('a path changes from a file to a directory and back', async () => {
  await set('files', '/etc/t', '--content', 'a file');
  await applies();
  const before = image.read('/etc/pact/version') ?? '';
  await unset('files', '/etc/t');
  await set('files', '/etc/t', '--directory');
  await set('files', '/etc/t/inside', '--content', 'x');
  await applies();
  await pact('rollback', '--vcluster', name, '--to', before);
  await applies();
  expect(image.read('/etc/t')).toBe('a file');
});

it('the end of a declaration keeps a manual version, but none of a secret', async () => {
  await set('files', '/etc/motd', '--content', 'hello');
  await set('files', '/etc/key', '--content', 'first key', '--secret');
  await applies();
  image.put('/etc/motd', 'precious');
  image.put('/etc/key', 'first key, edited', 0o600);
  await unset('files', '/etc/motd');
  await set('files', '/etc/key', '--content', 'second key', '--secret');
  await applies();
  const copies = readdirSync(image.at('/etc/pact/state/manual'));
  expect(copies.map((copy) => image.read(`/etc/pact/state/manual/${copy}`))).toEqual(['precious']);
});

it('a template that can no longer be rendered keeps its last output', async () => {
  await set('files', '/etc/pact/variables/rack', '--content', 'r1');
  await set('files', '/etc/rack', '--content', '{{variables.rack}}', '--template');
  expect(await applies()).toContain('applied: variables rack\n');
  await unset('files', '/etc/pact/variables/rack');
  expect((await image.run('apply')).output).toContain('differs: files /etc/rack (left out');
  expect(image.read('/etc/rack')).toBe('r1');
});

it('a secret that an archive has brought ends too', async () => {
  await set('files', '/etc/key', '--content', 'key from an archive', '--secret');
  const tls =
    '--cacert "$1/etc/pact/server-ca.pem" --cert "$1/etc/pact/node.pem" --key "$1/etc/pact/node.key"';
  const url = `https://${cluster.only.grpc}/boot/self.tar`;
  await run('sh', ['-c', `curl -sf ${tls} "$2" | tar -x -C "$1"`, 'sh', image.root, url]);
  expect(image.read('/etc/key')).toBe('key from an archive');
  await unset('files', '/etc/key');
  await applies();
  expect(image.read('/etc/key')).toBeUndefined();
});

it('units are enabled, disabled and masked, and return to the state of the image', async () => {
  for (const unit of ['ssh', 'cups', 'cron'])
    image.put(
      `/usr/lib/systemd/system/${unit}.service`,
      `[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\nAlias=${unit}d.service\n`,
    );
  await run('systemctl', ['--root', image.root, 'enable', 'cups', 'cron']);
  const states = async () =>
    (await run('systemctl', ['--root', image.root, 'is-enabled', 'ssh', 'cups', 'cron'])).output;
  await set('services', 'ssh', 'enabled');
  await set('services', 'cupsd', 'disabled');
  await set('services', 'cron', 'masked');
  await applies();
  expect(await states()).toBe('enabled\ndisabled\nmasked\n');
  expect(await applies()).toBe('');
  await unset('services', 'ssh', 'cupsd', 'cron');
  await applies();
  expect(await states()).toBe('disabled\nenabled\nenabled\n');
});

it('a service that its socket enables follows its declaration, and the socket returns', async () => {
  image.put(
    '/usr/lib/systemd/system/tftp.service',
    '[Service]\nExecStart=/bin/true\n[Install]\nAlso=tftp.socket\n',
  );
  image.put(
    '/usr/lib/systemd/system/tftp.socket',
    '[Socket]\nListenDatagram=69\n[Install]\nWantedBy=sockets.target\n',
  );
  const systemctl = async (verb: string) =>
    (await run('systemctl', ['--root', image.root, verb, 'tftp.socket'])).output.trim();
  for (const [former, declared] of [
    ['enable', 'disabled'],
    ['disable', 'enabled'],
  ] as const) {
    await systemctl(former);
    await set('services', 'tftp', declared);
    expect(await applies()).toContain('applied: services tftp.service');
    expect(await systemctl('is-enabled')).toBe(declared);
    await systemctl(former);
    expect((await image.run('diff')).output).toBe(
      `differs: services tftp.service (tftp.socket is ${former}d)\n`,
    );
    await applies();
    await unset('services', 'tftp');
    await applies();
    expect(await systemctl('is-enabled')).toBe(`${former}d`);
  }
  await set('services', 'tftp.socket', 'enabled');
  await set('services', 'tftp', 'disabled');
  await applies();
  expect([await applies(), await systemctl('is-enabled')]).toEqual(['', 'enabled']);
});

it.each([
  ['pattern', '0,2'],
  ['name', '1,1'],
])(
  'a sysctl that is declared by its name wins over a pattern, and the %s ends first',
  async (ending, between) => {
    const paths = ['eth0', 'ib0'].map((link) => `/proc/sys/net/ipv4/conf/${link}/rp_filter`);
    const [all, one] = ['net.ipv4.conf.*.rp_filter', 'net.ipv4.conf.ib0.rp_filter'];
    const after = async (change: Promise<string>) => {
      await change;
      await applies();
      return paths.map((path) => image.read(path)).join();
    };
    for (const path of paths) image.put(path, '0\n');
    const [first, second] = ending === 'pattern' ? [all, one] : [one, all];
    expect(await after(set('kernel', all, '1'))).toBe('1,1');
    expect(await after(set('kernel', one, '2'))).toBe('1,2');
    expect(await after(unset('kernel', first))).toBe(between);
    expect(await after(unset('kernel', second))).toBe('0,0');
  },
);

it('damaged records are put aside with the former files, and newer ones are left alone', async () => {
  image.put('/etc/issue', 'former');
  await set('files', '/etc/issue', '--content', 'new');
  await applies();
  image.put('/etc/pact/state/records.json', '{"format":99}');
  expect(await image.run('apply')).toEqual({
    code: 3,
    output: expect.stringContaining('a newer pact-node') as string,
  });
  image.put('/etc/pact/state/records.json', '{"format":2,"rec');
  expect(await image.run('diff')).toEqual({
    code: 3,
    output: expect.stringContaining('is damaged') as string,
  });
  const [, aside = ''] = /are now in (.*)/u.exec(await applies()) ?? [];
  expect((await run('grep', ['-rh', 'former', `${aside}/originals`])).output).toBe('former\n');
});

it('a mask replaces a delivered unit file, and leaves nothing behind', async () => {
  const path = '/etc/systemd/system/ok.service';
  await set(
    'files',
    path,
    '--content',
    '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target',
  );
  await set('services', 'ok', 'enabled');
  await applies();
  await set('services', 'ok', 'masked');
  await applies();
  expect(readlinkSync(image.at(path))).toBe('/dev/null');
  await set('services', 'ok', 'enabled');
  await applies();
  expect(image.read(path)).toContain('ExecStart');
  await unset('services', 'ok');
  await unset('files', path);
  await applies();
  expect(existsSync(image.at(path))).toBe(false);
});

it('a damaged bundle is downloaded again, and no boot leaves its download', async () => {
  await set('files', '/etc/motd', '--content', 'hello');
  await applies();
  const bundle = image.at('/etc/pact/state/bundle');
  truncateSync(bundle, statSync(bundle).size - 4);
  expect((await image.run('diff')).output).toContain('damaged');
  image.put('/run/pact-node/download', 'damaged too');
  expect(await image.run('boot')).toEqual({ code: 0, output: '' });
  expect(await image.run('diff')).toEqual({ code: 0, output: '' });
  expect(image.read('/run/pact-node/download')).toBeUndefined();
});

it('diff takes folders, refuses undeclared paths, and hides a file that has become private', async () => {
  await set('files', '/etc/site/hosts', '--content', 'old');
  await applies();
  image.put('/etc/site/hosts', 'edited\n');
  for (const path of ['/', '/etc/', '/etc//site/./hosts'])
    expect((await image.run('diff', [path])).output).toContain('+edited');
  expect(await image.run('diff', ['/etc/sit'])).toEqual({
    code: 2,
    output: 'pact-node: nothing is declared at or below /etc/sit\n',
  });
  for (const [folder, file] of [
    [0o755, 0o600],
    [0o700, 0o644],
  ] as const) {
    chmodSync(image.at('/etc/site'), folder);
    chmodSync(image.at('/etc/site/hosts'), file);
    expect((await image.run('diff')).output).toBe('differs: files /etc/site/hosts (changed on the node)\n');
  }
});

it('paths can contain any character', async () => {
  const paths = ['/etc/a b/100% [x] \\ "q" * ', "/etc/-n/$(reboot)'ü", `/etc/${'x'.repeat(255)}`];
  for (const path of paths) await set('files', path, '--content', path);
  await applies();
  expect(paths.map((path) => image.read(path))).toEqual(paths);
  await unset('files', ...paths);
  await applies();
  expect(readdirSync(image.at('/etc')).sort()).toEqual(['hostname', 'pact']);
});

it('an item that cannot be applied is reported, and the others arrive', async () => {
  mkdirSync(image.at('/etc/security/limits.d'), { recursive: true });
  mkdirSync(image.at('/outside'));
  symlinkSync('/', image.at('/srv'));
  await set('files', '/etc/security/limits.d', '--content', 'x');
  await set('files', '/srv/tmp/pact-node-escaped', '--content', 'x');
  await set('files', '/etc/gpu', '--content', '{{variables.gpu}}', '--template', '--force');
  await set('files', '/etc/zzz', '--content', 'arrives');
  await set('kernel', 'vm.nothing', '1');
  await set('services', 'nothing', 'enabled');
  const { code, output } = await image.run('apply');
  expect(output.split('\n').filter((line) => line.startsWith('differs'))).toEqual([
    expect.stringMatching(/^differs: files \/etc\/gpu \(left out: .*gpu/u),
    'differs: files /etc/security/limits.d (failed: the path is a directory)',
    'differs: files /srv/tmp/pact-node-escaped (failed: a link leads out of the root)',
    'differs: kernel vm.nothing (failed: the kernel has no such setting)',
    'differs: services nothing.service (failed: the node has no such unit)',
  ]);
  expect((await image.run('diff')).output).toContain('limits.d (the path is a directory)\n');
  expect([code, image.read('/etc/zzz')]).toEqual([1, 'arrives']);
  expect(lstatSync(image.at('/etc/security/limits.d')).isDirectory()).toBe(true);
  expect(await pact('node', 'show', name)).toContain('files /etc/gpu');
});

it('diff shows manual changes without secrets, and apply keeps a copy when it undoes them', async () => {
  await set('files', '/etc/motd', '--content', 'one\ntwo');
  await set('files', '/etc/key', '--content', 'hidden', '--secret');
  await applies();
  expect(await image.run('diff')).toEqual({ code: 0, output: '' });
  image.put('/etc/motd', 'one\nthree\n');
  image.put('/etc/key', 'also hidden', 0o600);
  const { code, output } = await image.run('diff');
  expect(output).toContain('differs: files /etc/key (changed on the node)\n');
  expect(output).toContain('-two\n+three\n');
  expect([code, output.includes('hidden')]).toEqual([1, false]);
  expect((await image.run('diff', ['/etc/key'])).output).not.toContain('motd');

  const [, copy = ''] =
    /\/etc\/motd was changed by hand: that version is now (.*)/u.exec(await applies()) ?? [];
  expect([image.read('/etc/motd'), image.read(copy.slice(image.root.length))]).toEqual([
    'one\ntwo',
    'one\nthree',
  ]);
});

it('values that the kernel prints in another form are equal', async () => {
  image.put('/proc/sys/kernel/printk', '3\t4\t1\t7\n');
  image.put('/proc/sys/net/ipv4/ip_local_reserved_ports', '22,6817-6819\n');
  image.put('/proc/sys/net/ipv4/conf/eth0.1/forwarding', '1\n');
  await set('kernel', 'kernel.printk', '3');
  await set('kernel', 'net.ipv4.ip_local_reserved_ports', '6817,6818,6819,22');
  await set('kernel', 'net.ipv4.conf.eth0/1.forwarding', '1');
  expect(await applies()).not.toContain('kernel');
});

it('a mount is compared with the kernel, and files below it wait for it', async () => {
  await set('mounts', '/mnt/data 1', 'tmpfs', '--type', 'tmpfs');
  await set('files', '/mnt/data 1/README', '--content', 'on the mount');
  const differences = async (mounted: string) => {
    image.put('/proc/self/mounts', mounted);
    return (await image.run('apply')).output.split('\n').filter((line) => line.startsWith('differs'));
  };
  expect(await differences('tmpfs /mnt/data\\0401 tmpfs rw 0 0\n')).toEqual([]);
  expect(await differences('/dev/sda /mnt/data\\0401 xfs rw 0 0\n')).toHaveLength(1);
  expect(await differences('tmpfs /mnt/data\\0401 tmpfs ro 0 0\n')).toHaveLength(1);
  await set('files', '/mnt/data 1/README', '--content', 'hidden');
  expect(await differences('')).toEqual([
    'differs: files /mnt/data 1/README (its file system is not mounted)',
    'differs: mounts /mnt/data 1 (not mounted)',
  ]);
  expect(image.read('/mnt/data 1/README')).toBe('on the mount');
});

it('after a kill at any step, the next run finishes the job, and a rollback still finds the former state', async () => {
  image.put('/etc/issue', 'former');
  await applies();
  const download = async (to: string) => {
    const tls = ['--cacert', image.at('/etc/pact/server-ca.pem'), '--cert', image.at('/etc/pact/node.pem')];
    const url = `https://${cluster.only.grpc}/boot/self/bundle`;
    await run('curl', ['-sf', ...tls, '--key', image.at('/etc/pact/node.key'), '-o', image.at(to), url]);
    return ['--bundle', image.at(to)];
  };
  await set('files', '/etc/issue', '--content', 'new');
  await set('files', '/etc/site/added', '--content', 'new');
  const declared = await download('/declared');
  await unset('files', '/etc/issue', '/etc/site/added');
  const ended = await download('/ended');
  const program = [
    '--import',
    join(import.meta.dirname, 'killer.ts'),
    join(PACT_NODE, '../../pact-node.cjs'),
  ];
  const survives = async (killed: string[], next: string[], step: number) => {
    const { code } = await run(process.execPath, [...program, 'apply', '--root', image.root, ...killed], {
      ROOT: image.root,
      STEP: step,
    });
    expect(['former', 'new']).toContain(image.read('/etc/issue'));
    expect((await image.run('apply', next)).code).toBe(0);
    expect([image.read('/etc/issue'), readdirSync(image.at('/etc')).sort()], `step ${String(step)}`).toEqual(
      next === ended
        ? ['former', ['hostname', 'issue', 'pact']]
        : ['new', ['hostname', 'issue', 'pact', 'site']],
    );
    return code === 0;
  };
  let step = 0;
  for (let isDone = false; !isDone;) {
    step += 1;
    isDone = true;
    for (const [killed, next] of [
      [declared, ended],
      [declared, declared],
      [ended, declared],
      [ended, ended],
    ] as const)
      isDone = (await survives(killed, next, step)) && isDone;
  }
  expect(step).toBeGreaterThan(8);
}, 240_000);

it('a disk boots with its last good configuration if no member answers, and reports that later', async () => {
  await set('files', '/etc/motd', '--content', 'hello');
  await applies();
  image.put('/etc/motd', 'edited');
  const settings = image.read('/etc/pact/node.conf') ?? '';
  image.put('/etc/pact/node.conf', '\uFEFFMEMBERS="127.0.0.1:1"\r\nFALLBACK_SECONDS=0\r\n');
  const { code, output } = await image.run('boot');
  expect(output).toContain('using the last good configuration');
  expect([code, image.read('/etc/motd')]).toEqual([0, 'hello']);

  image.put('/etc/pact/node.conf', settings);
  await applies();
  await applies();
  expect((await pact('log', '--node', name, '--json')).match(/booted without the journal/gu)).toHaveLength(1);
  expect(await pact('node', 'show', name)).not.toMatch(/outdated|Drifted/u);
});

it('wrong arguments and settings have clear errors', async () => {
  expect(await image.run('aply')).toEqual({
    code: 2,
    output: 'pact-node: unknown command aply: see --help\n',
  });
  expect((await image.run('diff')).output).toContain('no configuration yet');
  expect(await image.run('apply', ['--bundle', image.at('/etc/pact/node.conf')])).toMatchObject({ code: 3 });
  for (const [text, error] of [
    ['MEMBERS = 10.0.0.1', 'no space around ='],
    ['', 'no member is known'],
  ] as const) {
    image.put('/etc/pact/node.conf', text);
    expect(await image.run('apply')).toEqual({ code: 2, output: expect.stringContaining(error) as string });
  }
});
