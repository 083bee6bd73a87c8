/** Tests that settings of a single machine are separated from settings that all machines share. */
import { describe, expect, test } from 'vitest';
import { captureHost } from '../src/index.ts';
import { layOutNode, link, put, root, values } from './system.ts';

const uuid = '0b1c2d3e-4f50-6172-8394-a5b6c7d8e9f0';

describe('files', () => {
  test.each([
    ['mailname', 'mail\n'],
    ['adjtime', '0.0 1 0.0\n'],
    ['ssh/ssh_host_rsa_key.pub', 'ssh-rsa AAAA\n'],
    ['iscsi/initiatorname.iscsi', 'InitiatorName=iqn.1993-08.org.debian:01:ab\n'],
    ['nvme/hostnqn', 'nqn.2014-08.org.nvmexpress:uuid:x\n'],
    ['udev/rules.d/70-persistent-net.rules', 'NAME="eth0"\n'],
    ['fstab', `UUID=${uuid} / ext4 defaults 0 1\n`],
    ['fstab.old', 'UUID=1A2B-3C4D /boot/efi vfat\n'],
    ['crypttab', `data /dev/disk/by-id/nvme-eui.1 none\n`],
    ['mdadm/mdadm.conf', 'ARRAY /dev/md0 UUID=0b1c2d3e:4f506172:8394a5b6:c7d8e9f0\n'],
    ['hosts', '127.0.0.1 localhost\n127.0.1.1 login.example login\n10.0.0.1 a\n10.0.0.2 b\n'],
    ['network/interfaces', 'iface eth0 inet static\n  address 10.9.9.9/24\n'],
    ['netplan/01.yaml', 'ethernets:\n  eth0:\n    addresses:\n      - 10.9.9.9/24\n'],
    ['netplan/02.yaml', 'ethernets: {eth0: {match: {macaddress: "02:00:00:00:00:99"}}}\n'],
    ['systemd/network/10-eth0.network', '[Network]\nAddress=fd00::99/64\n'],
    ['sysconfig/network-scripts/ifcfg-eth0', 'IPADDR="10.9.9.9"\n'],
    ['postfix/main.cf', 'myhostname = n017.cluster.example\n'],
    ['ssh/sshd_config', 'ListenAddress 10.0.0.17\n'],
    ['chrony.conf', 'server 10.0.0.1\nbindaddress fd00::17\n'],
    ['site/eth.conf', 'mac 02:00:00:00:00:17\n'],
    ['puppet/certs/n017.pem', 'certificate\n'],
    ['long.conf', `${'x = 1\n'.repeat(20_000)}name = n017`],
  ])('of a single machine: %s', async (name, text) => {
    layOutNode();
    put(`etc/${name}`, text);
    const { delta, hostDelta } = await captureHost({ root, include: ['files'] });
    expect(delta.files).toEqual([]);
    expect(hostDelta.files.map((item) => item.key).sort()).toEqual([`/etc/${name}`, '/etc/hostname'].sort());
  });

  test.each([
    ['fstab', 'LABEL=root / ext4 defaults 0 1\nnas:/home /home nfs4 hard 0 0\n'],
    ['hosts', '127.0.0.1 localhost localhost4\n::1 localhost\n10.0.0.17 n017\n10.0.0.18 n018\n'],
    ['hosts', '10.0.0.16 anna\n10.0.0.17 bert\n10.0.0.18 carl\n'],
    ['genders', 'n016 compute\nn017 compute\n'],
    ['ethers', '02:00:00:00:00:17 bert\n02:00:00:00:00:18 carl\n'],
    ['netplan/01.yaml', 'ethernets:\n  eth0:\n    dhcp4: true\n    nameservers: {addresses: [10.0.0.1]}\n'],
    ['network/interfaces', 'iface eth0 inet dhcp\n'],
    ['chrony.conf', 'server 10.0.0.1 iburst\n'],
  ])('of all machines: %s with %j', async (name, text) => {
    layOutNode();
    put(`etc/${name}`, text);
    const { delta } = await captureHost({ root, include: ['files'] });
    expect(delta.files.map((item) => item.key)).toEqual([`/etc/${name}`]);
  });
});

test('a host name that is a common word is recognized only in settings of the host name', async () => {
  put('etc/hostname', 'login\n');
  put('etc/postfix/main.cf', 'myhostname = login.cluster.example\n');
  put('etc/sysconfig/network', 'HOSTNAME="login"\n');
  put('etc/motd', 'Please login with your own account.\n');
  put('etc/site.conf', 'hostname = files\n');
  const { delta } = await captureHost({ root, include: ['files'] });
  expect(delta.files.map((item) => item.key)).toEqual(['/etc/motd', '/etc/site.conf']);
});

test('mounts of a single machine are recognized by a UUID or the address of an NFS client', async () => {
  layOutNode();
  put(
    'proc/self/mountinfo',
    `1 0 8:1 / /data rw - ext4 /dev/disk/by-uuid/${uuid} rw\n` +
      `2 0 8:2 / /media/${uuid} rw - ext4 /dev/sdb1 rw\n` +
      `4 0 0:50 / /var/lib/docker/overlay2/${'0a'.repeat(32)}/merged rw - overlay overlay rw\n` +
      '3 0 0:40 / /home rw - nfs4 nas:/home rw,vers=4.2,clientaddr=10.0.0.17,addr=10.0.0.1\n',
  );
  const { delta, hostDelta } = await captureHost({ root, include: ['mounts'] });
  const options = 'rw,vers=4.2,addr=10.0.0.1';
  expect(delta.mounts).toMatchObject([{ key: '/home', value: 'nas:/home', spec: { options } }]);
  expect(hostDelta.mounts.map((item) => item.key)).toEqual([
    '/data',
    '/home',
    `/media/${uuid}`,
    `/var/lib/docker/overlay2/${'0a'.repeat(32)}/merged`,
  ]);
});

test('sysctls, interfaces and units are recognized by name and by value', async () => {
  layOutNode();
  put('proc/sys/kernel/core_pattern', '/cores/n017/%p\n');
  put('proc/sys/kernel/panic', '1\n');
  put('proc/sys/net/ipv4/conf/enx020000000017/forwarding', '1\n');
  put('sys/class/net/enx020000000017/mtu', '1500\n');
  put('sys/class/net/lo/address', '00:00:00:00:00:00\n');
  put('usr/lib/systemd/system/a.service');
  const unit = String.raw`dev-disk-by\x2duuid-${uuid.replaceAll('-', String.raw`\x2d`)}.swap`;
  const run = () => Promise.resolve(`${unit} static -\na.service static -\n`);
  const include = ['kernel', 'network', 'services'] as const;
  const { delta, hostDelta } = await captureHost({ root, include, run });
  expect(values(delta.kernel)).toEqual({ 'kernel.panic': '1' });
  expect(values(delta.network)).toEqual({ eth0: 'mtu=1500', lo: 'address=00:00:00:00:00:00' });
  expect(values(delta.services)).toEqual({ 'a.service': 'static' });
  expect(Object.keys(values(hostDelta.kernel))).toEqual([
    'kernel.core_pattern',
    'kernel.hostname',
    'net.ipv4.conf.enx020000000017.forwarding',
  ]);
  expect(values(hostDelta.network)).toEqual({
    enx020000000017: 'mtu=1500',
    eth0: 'mtu=1500 address=02:00:00:00:00:17',
  });
  expect(values(hostDelta.services)).toEqual({ [unit]: 'static' });
});

test('if an image contains /proc and /sys of the running host, their items are omitted and counted', async () => {
  put('etc/hostname', 'image\n');
  link('proc', '/proc');
  link('sys', '/sys');
  const { delta, hostDelta, leftOut } = await captureHost({ root, include: ['mounts', 'kernel', 'network'] });
  expect([...Object.values(delta), ...Object.values(hostDelta)].flat()).toEqual([]);
  expect(leftOut.map(({ kind, reason }) => `${kind} ${reason}`)).toEqual([
    'mounts of the running host',
    'network of the running host',
    'kernel of the running host',
  ]);
  expect(leftOut.find(({ kind }) => kind === 'kernel')?.count).toBeGreaterThan(300);
});
