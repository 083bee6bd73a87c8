/** Runs the script of the dracut module in a chroot, with stand-ins for the programs of each kind of initramfs. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { needs } from '../../support/programs.ts';

const SCRIPT = new URL('../../../apps/pact-node/deploy/dracut/configure-root.sh', import.meta.url);
const ONE_RUN = 'NetworkManager --configure-and-quit=initrd --no-daemon';
const FLUSH = 'ip address flush dev eth0';
/** Lets the download end, and then waits for a signal. */
const PAUSE = 'echo >/asked; read -r line </never';

const BASE = {
  ip: '',
  mount: '',
  umount: '',
  sleep: PAUSE,
  chroot: 'case $2:$3 in realpath:*) echo /etc/resolv.conf ;; *:fetch) read -r line </asked ;; esac',
};
const NMCLI = '[ "$1" != -g ] || echo "30 (disconnected)"';
const running = (units: string): string =>
  `for word; do for unit in ${units}; do case $unit in $word) exit ;; esac; done; done; exit 3`;

beforeEach((context) => needs(context, 'unshare'));

function boot(
  programs: Readonly<Record<string, string>>,
  netroot = '',
): { calls: string[]; printed: string } {
  const root = mkdtempSync(join(tmpdir(), 'pact-initramfs-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const put = (path: string, content: string | Buffer = ''): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content, { mode: 0o755 });
  };
  const real = ['/bin/sh', '/bin/cat', '/bin/mkdir', '/bin/rm'];
  for (const path of new Set(execFileSync('ldd', real, { encoding: 'utf8' }).match(/\/[^\s:]+/gu)))
    put(path, readFileSync(path));
  for (const [name, body] of Object.entries({ ...BASE, ...programs }))
    put(`/bin/${name}`, `#!/bin/sh\necho "${name} $*" >>/calls\n${body}\n`);
  for (const path of ['/dev/null', '/tmp/empty', '/sys/class/net/eth0/device']) put(path);
  for (const path of ['usr/lib/pact-node/pact-node', 'etc/pact/state/items/interface-1'])
    put(`/sysroot/${path}`);
  put('/configure', readFileSync(SCRIPT));
  execFileSync('mkfifo', ['asked', 'never'], { cwd: root });
  const args = [
    '--map-root-user',
    '--pid',
    '--kill-child',
    `--root=${root}`,
    '/configure',
    '/sysroot',
    netroot,
  ];
  const env = { PATH: '/bin:/usr/bin', DRACUT_SYSTEMD: 'systemctl' in programs ? '1' : '' };
  const { status, stderr } = spawnSync('unshare', args, { env, encoding: 'utf8' });
  expect(status, stderr).toBe(0);
  expect(stderr).not.toContain('not found');
  return { calls: readFileSync(join(root, 'calls'), 'utf8').split('\n'), printed: stderr };
}

it.each([
  ['dracut 049 with systemd', { systemctl: running('') }],
  ['dracut 049 with an added nmcli', { systemctl: running(''), nmcli: 'exit 8' }],
  ['an initramfs without systemd', {}],
])('runs NetworkManager again in %s', (_, programs) => {
  expect(boot({ ...programs, NetworkManager: '' }).calls).toEqual(expect.arrayContaining([ONE_RUN, FLUSH]));
});

it.each(['nm-initrd.service', 'NetworkManager-initrd.service'])(
  'asks through %s, and then stops it',
  (unit) => {
    const { calls } = boot({ systemctl: running(unit), nmcli: NMCLI, NetworkManager: '' });
    expect(calls.filter((call) => /connect|stop|flush|^Network/u.test(call))).toEqual([
      'nmcli --wait 0 device connect eth0',
      `systemctl stop ${unit}`,
      FLUSH,
    ]);
  },
);

it('stops all sockets of networkd before its service', () => {
  const { calls, printed } = boot({
    systemctl: running('systemd-networkd.service systemd-networkd-resolve-hook.socket'),
  });
  expect(calls.filter((call) => call.includes('stop'))).toEqual([
    'systemctl stop systemd-networkd*.socket',
    'systemctl stop systemd-networkd.service',
  ]);
  expect(printed).not.toContain('cannot');
});

it('ends a NetworkManager that still waits before it configures the system', () => {
  const { calls } = boot({
    NetworkManager: `trap 'echo ended >>/calls; exit' TERM; echo >/asked; while :; do :; done`,
  });
  expect(calls.find((call) => /ended|apply/u.test(call))).toBe('ended');
});

it.each([
  ['the initramfs has no nmcli', { systemctl: running('nm-initrd.service') }],
  ['build the initramfs with the module network-manager', { systemctl: running('') }],
  ['NetworkManager has failed with status 7', { NetworkManager: 'exit 7' }],
])('prints "%s"', (text, programs) => {
  expect(boot(programs).printed).toContain(text);
});

it('keeps the addresses of wicked, and of a root file system on the network', () => {
  const wicked = boot({ systemctl: running('wickedd.service') });
  expect(wicked.printed).toContain('declared interfaces need NetworkManager');
  expect([...wicked.calls, ...boot({ NetworkManager: '' }, 'nfs:server:/root').calls]).not.toContain(FLUSH);
});
