/** Tests captures of images that do not run, so the kernel knows nothing about them. */
import { expect, test } from 'vitest';
import { Accounts } from '../src/host/accounts.ts';
import { captureHost } from '../src/index.ts';
import { put, root, values } from './system.ts';

test('sysctls are those that administrators have set, in the order of sysctl --system', async () => {
  put('usr/lib/sysctl.d/50-default.conf', 'kernel.sysrq = 16\n');
  put('etc/sysctl.d/20-b.conf', '# comment\nvm.swappiness=10\n-net/ipv4/conf/eth0.5/forwarding = 1\n');
  put('etc/sysctl.d/10-a.conf', 'vm.swappiness = 60\nnet.ipv4.tcp_rmem = 4096 1 2\n');
  put('etc/sysctl.d/off.conf.bak', 'vm.laptop_mode = 1\n');
  put('etc/sysctl.conf', ' kernel.panic = 5 \nnet.ipv4.conf.*.rp_filter = 2\n');
  const { delta, leftOut } = await captureHost({ root, include: ['kernel'] });
  expect(values(delta.kernel)).toEqual({
    'kernel.panic': '5',
    'net.ipv4.conf.eth0/5.forwarding': '1',
    'net.ipv4.tcp_rmem': '4096 1 2',
    'vm.swappiness': '10',
  });
  expect(leftOut).toEqual([{ kind: 'kernel', reason: 'pattern for several parameters', count: 1 }]);
});

test('a mount that is not UTF-8 is left out', async () => {
  put('etc/fstab', String.raw`a:/m\374 /m nfs ro 0 0`);
  const { delta, leftOut } = await captureHost({ root, include: ['mounts'] });
  expect([delta.mounts, leftOut]).toEqual([[], [{ kind: 'mounts', reason: 'not UTF-8', count: 1 }]]);
});

test('mounts come from fstab and from units, which win', async () => {
  put(
    'etc/fstab',
    '# root\n/dev/vda / ext4 defaults 0 1\n/dev/vdb none swap sw\na:/old /home nfs ro,soft 0 0\n',
  );
  put('etc/systemd/system/home.mount', '[Mount]\nWhat=a:/new\nWhere=/home\nType=nfs\nOptions=x=100%%\n');
  const { delta } = await captureHost({ root, include: ['mounts'] });
  expect(values(delta.mounts)).toEqual({ '/': '/dev/vda', '/home': 'a:/new' });
  expect(delta.mounts[1]?.spec).toEqual({
    fs_type: 'nfs',
    source: 'a:/new',
    options: 'x=100%',
    read_only: false,
  });
});

test('interfaces come from systemd-networkd, and the first file wins', async () => {
  const lines = ['[Match]', 'Name=ib0', '[Link]', 'MTUBytes=2044', '[Network]', 'Address=10.1.0.1/16'];
  put('etc/systemd/network/05-ib0.network', [...lines, 'Address=fd00::1/64', 'Gateway=10.1.0.9'].join('\n'));
  put('etc/systemd/network/10-ib0.network', '[Match]\nName=ib0\n[Network]\nDHCP=yes\n');
  put('etc/systemd/network/20-eth0.network', '[Match]\nName=eth0\n[Network]\nDHCP=yes\n');
  put('etc/systemd/network/99-all.network', '[Match]\nName=en*\n[Network]\nDHCP=yes\n');
  const { delta, hostDelta, leftOut } = await captureHost({ root, include: ['network'] });
  expect(values(delta.network)).toEqual({ eth0: 'ip=dhcp', ib0: 'mtu=2044 gateway=10.1.0.9' });
  expect(values(hostDelta.network), 'no other node may have this address').toEqual({
    ib0: 'mtu=2044 ip=10.1.0.1/16 ip6=fd00::1/64 gateway=10.1.0.9',
  });
  expect(leftOut).toEqual([{ kind: 'network', reason: 'configuration for several interfaces', count: 1 }]);
});

test('a file without a declared owner belongs to root, even if the image has no accounts yet', () => {
  const owners = (): readonly string[] =>
    ['', '0:0', 'root:root', '7:0'].map((owner) => accounts.normalOwner(owner));
  let accounts = new Accounts(root);
  expect(owners()).toEqual(['root:root', 'root:root', 'root:root', '7:root']);
  put('etc/passwd', 'root:x:0:0::/root:/bin/sh\nlp:x:7:7::/:/bin/sh\n');
  accounts = new Accounts(root);
  expect(owners()).toEqual(['root:root', 'root:root', 'root:root', 'lp:root']);
});
