/** Tests captures of a system in another root directory. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DELTA_KINDS } from '@pact-journal/journal-state';
import { describe, expect, test } from 'vitest';
import { captureHost, completeDelta } from '../../src/index.ts';
import { parseGpus } from '../../src/host/gpus.ts';
import { parseRpm } from '../../src/host/packages.ts';
import { needs } from '../../../../tests/support/programs.ts';
import { put, root, values } from '../system.ts';

function sha256(content: string): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

const user = process.getuid?.() ?? 0;
const group = process.getgid?.() ?? 0;

describe('files below /etc', () => {
  test('have a hash, a mode with its special bits, and the name of the owner', async () => {
    put('etc/passwd', `pactuser:x:${String(user)}:${String(group)}::/:/bin/sh\n`);
    put('etc/group', `pactgroup:x:${String(group)}:\n`);
    put('etc/hosts', '127.0.0.1 localhost\n', 0o664);
    put('etc/cron.d/run', 'x', 0o4755);
    const { delta } = await captureHost({ root, include: ['files'] });
    const owner = 'pactuser:pactgroup';
    expect(delta.files.map((item) => item.key)).toEqual([
      '/etc/cron.d/run',
      '/etc/group',
      '/etc/hosts',
      '/etc/passwd',
    ]);
    expect(delta.files[0]).toEqual({
      action: 'Add',
      key: '/etc/cron.d/run',
      value: sha256('x'),
      previous: null,
      spec: { mode: 0o4755, owner },
    });
    expect(delta.files[2]).toEqual({
      action: 'Add',
      key: '/etc/hosts',
      value: sha256('127.0.0.1 localhost\n'),
      previous: null,
      spec: { mode: 0o664, owner },
    });
  });

  test('have numeric IDs if the owner has no name', async () => {
    put('etc/site.conf');
    const { delta } = await captureHost({ root, include: ['files'] });
    expect(delta.files[0]?.spec).toEqual({ mode: 0o644, owner: `${String(user)}:${String(group)}` });
  });

  test('that contain secrets, are too large or are not regular files are omitted and counted', async () => {
    put('etc/plain.conf', 'colour = blue\n');
    put('etc/shadow', 'root:*:19000::::::\n', 0o644);
    put('etc/node.pem', `${'-'.repeat(5)}BEGIN PRIVATE KEY${'-'.repeat(5)}\n`);
    put('etc/large.db', 'y'.repeat(1001));
    put('etc/limit.db', 'y'.repeat(1000));
    symlinkSync('plain.conf', join(root, 'etc/link.conf'));
    execFileSync('mkfifo', [join(root, 'etc/pipe')]);
    put('home/outside.conf', 'x');
    const { delta, leftOut } = await captureHost({ root, include: ['files'], etcMaxBytes: 1000 });
    expect(delta.files.map((item) => item.key)).toEqual(['/etc/limit.db', '/etc/plain.conf']);
    expect(Object.fromEntries(leftOut.map(({ reason, count }) => [reason, count]))).toEqual({
      'secret by name': 1,
      'secret by content': 1,
      'larger than 1000 bytes': 1,
      'symbolic link': 1,
      'device, socket or pipe': 1,
    });
  });

  test('that not every user can read are secret', async () => {
    put('etc/site.conf', 'colour = blue\n', 0o640);
    put('etc/private/open.conf', 'colour = blue\n');
    chmodSync(join(root, 'etc/private'), 0o750);
    put('etc/public.conf', 'colour = blue\n', 0o604);
    const { delta, leftOut } = await captureHost({ root, include: ['files'] });
    expect(delta.files.map((item) => item.key)).toEqual(['/etc/public.conf']);
    expect(leftOut.map(({ reason }) => reason).sort()).toEqual([
      'directory not readable by every user',
      'not readable by every user',
    ]);
  });

  test('with a secret are recognized even if every user can read them', async () => {
    const secrets = {
      'slurm/slurmdbd.conf': 'StorageUser=slurm\nStoragePass=example1\n',
      'slurm/jwt_hs256': '\u0001\u0002example-key-of-32-bytes-in-binary',
      'ldap.secret': 'example2\n',
      'postfix/sasl_passwd': '[mail.example]:587 user:example3\n',
      'pgpass.conf': 'db.example:5432:*:user:example4\n',
      'rsyncd.secrets': 'user:example5\n',
      'beegfs/connauthfile': 'example6\n',
      'chrony.keys': '1 MD5 HEX:0123456789abcdef\n',
      'krb5.keytab.bak': '\u0005\u0002example7',
      'kubernetes/admin.conf': 'users:\n- user:\n    client-key-data: ZXhhbXBsZTg=\n',
      'conman/conman.conf': 'global ipmiopts="U:admin,P:example9"\n',
      'cron.d/power': '0 1 * * * root ipmitool -H bmc -U admin -P example10 power status\n',
      'cron.d/fetch': '0 2 * * * root curl -u admin:example11 https://files.example/\n',
    };
    const harmless = {
      'apt/keyrings/site-key.gpg': '\u0099\u0001\u000d\u0004',
      'cron.d/clean': '0 3 * * * root find /scratch -mtime +30 -delete\n',
      'default/keyboard': 'XKBLAYOUT="us"\n',
      hosts: '127.0.0.1 localhost\n',
      'pam.d/passwd': '@include common-password\n',
      passwd: 'root:x:0:0:root:/root:/bin/bash\n',
      'slurm/slurm.conf': 'AccountingStoragePass=/var/run/munge/munge.socket.2\n',
      'ssh/ssh_host_ed25519_key.pub': 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIExample root@n1\n',
      'ssh/sshd_config': 'PermitRootLogin no\nPasswordAuthentication no\n',
      'ssh/sshd_config.d/50-pubkeyauth.conf': 'PubkeyAuthentication yes\n',
    };
    for (const [name, text] of Object.entries({ ...secrets, ...harmless }))
      put(`etc/${name}`, Buffer.from(text, 'latin1'));
    const complete = completeDelta(await captureHost({ root, include: ['files'] }));
    expect(complete.files.map((item) => item.key)).toEqual(
      Object.keys(harmless).map((name) => `/etc/${name}`),
    );
  });

  test('that are larger than the buffer are hashed and searched completely', async () => {
    const text = 'z'.repeat(300_000);
    put('etc/big.conf', text);
    put('etc/hidden.conf', `${text}\npassword = s3cr3t-Pa55\n${text}`);
    const { delta, leftOut } = await captureHost({ root, include: ['files'] });
    expect(delta.files).toEqual([expect.objectContaining({ key: '/etc/big.conf', value: sha256(text) })]);
    expect(leftOut).toEqual([{ kind: 'files', reason: 'secret by content', count: 1 }]);
  });

  test('whose name is not UTF-8 are omitted and counted', async () => {
    mkdirSync(join(root, 'etc'));
    writeFileSync(Buffer.concat([Buffer.from(join(root, 'etc/')), Buffer.from([0xff, 0xfe])]), 'x');
    const { delta, leftOut } = await captureHost({ root, include: ['files'] });
    expect(delta.files).toEqual([]);
    expect(leftOut).toEqual([{ kind: 'files', reason: 'name is not UTF-8', count: 1 }]);
  });
});

describe('sysctls', () => {
  test('have the names of sysctl(8), and values without the final newline', async () => {
    put('proc/sys/vm/swappiness', '60\n');
    put('proc/sys/net/ipv4/ip_local_port_range', '32768\t60999\n');
    put('proc/sys/net/ipv4/conf/eth0.100/forwarding', '1\n');
    put('proc/sys/kernel/domainname', '\n');
    const { delta } = await captureHost({ root, include: ['kernel'] });
    expect(delta.kernel.map(({ key, value }) => [key, value])).toEqual([
      ['kernel.domainname', ''],
      ['net.ipv4.conf.eth0/100.forwarding', '1'],
      ['net.ipv4.ip_local_port_range', '32768\t60999'],
      ['vm.swappiness', '60'],
    ]);
  });

  test('that change automatically, are secret or only trigger an action are omitted', async () => {
    put('proc/sys/kernel/random/uuid', 'd2f1\n');
    put('proc/sys/kernel/random/boot_id', 'd2f1\n');
    put('proc/sys/fs/file-nr', '1 2 3\n');
    put('proc/sys/fs/dentry-state', '1 2 3\n');
    put('proc/sys/net/ipv6/conf/all/stable_secret', '::1\n');
    put('proc/sys/net/ipv4/route/flush', '', 0o200);
    put('proc/sys/vm/stat_refresh', '', 0o600);
    put('proc/sys/fs/binfmt_misc/status', 'enabled\n');
    put('proc/sys/kernel/random/poolsize', '256\n');
    const { delta, leftOut } = await captureHost({ root, include: ['kernel'] });
    expect(delta.kernel.map((item) => item.key)).toEqual(['kernel.random.poolsize']);
    expect(Object.fromEntries(leftOut.map(({ reason, count }) => [reason, count]))).toEqual({
      volatile: 4,
      secret: 1,
    });
  });
});

describe('mounts', () => {
  test('the root of a container is not a bind mount', async () => {
    put(
      'proc/self/mountinfo',
      '1 0 8:1 /machines/x / rw - ext4 /dev/sda1 rw\n2 1 8:1 /machines/x/a /b rw - ext4 /dev/sda1 rw\n',
    );
    const { delta } = await captureHost({ root, include: ['mounts'] });
    expect(delta.mounts.map(({ key, value }) => [key, value])).toEqual([
      ['/', '/dev/sda1'],
      ['/b', '/a'],
    ]);
  });

  test('only the last one on a mount point is included', async () => {
    put(
      'proc/self/mountinfo',
      '1 0 8:1 / / rw - ext4 /dev/sda1 rw\n2 1 0:5 / /run rw - tmpfs below rw\n3 2 0:6 / /run rw - tmpfs above rw,size=1k\n',
    );
    const { delta } = await captureHost({ root, include: ['mounts'] });
    expect(delta.mounts.map(({ key, value, spec }) => [key, value, spec])).toEqual([
      ['/', '/dev/sda1', { fs_type: 'ext4', source: '/dev/sda1', options: 'rw', read_only: false }],
      ['/run', 'above', { fs_type: 'tmpfs', source: 'above', options: 'rw,size=1k', read_only: false }],
    ]);
  });

  test('with a password in their options are omitted', async () => {
    const mount = '1 0 0:44 / /share rw - fuse.davfs https://user:example@dav.example/ rw\n';
    put('proc/self/mountinfo', mount);
    const { delta, leftOut } = await captureHost({ root, include: ['mounts'] });
    expect(delta.mounts).toEqual([]);
    expect(leftOut).toEqual([{ kind: 'mounts', reason: 'secret in options', count: 1 }]);
  });
});

describe('packages', () => {
  test('do not include removed packages that still have configuration files', async (context) => {
    needs(context, 'dpkg-query');
    const stanza = (name: string, status: string, more = '') =>
      `Package: ${name}\nStatus: ${status}\nVersion: 1:2.0-1\nArchitecture: all\nMaintainer: t <t@example.org>\nDescription: t\n${more}\n`;
    put(
      'var/lib/dpkg/status',
      stanza('alpha', 'install ok installed') + stanza('gone', 'deinstall ok config-files'),
    );
    mkdirSync(join(root, 'var/lib/dpkg/info'));
    mkdirSync(join(root, 'var/lib/dpkg/updates'));
    const { delta, leftOut } = await captureHost({ root, include: ['packages'] });
    expect(delta.packages).toEqual([{ action: 'Add', key: 'alpha', value: '1:2.0-1', previous: null }]);
    expect(leftOut).toEqual([
      { kind: 'packages', reason: 'removed, only its configuration is left', count: 1 },
    ]);
  });

  test('of rpm have an epoch and can have several versions, but do not include signing keys', () => {
    const text =
      'kernel.x86_64\t0\t5.14.0-2\nkernel.x86_64\t0\t5.14.0-1\nbind.x86_64\t32\t9.16-1\ngpg-pubkey.(none)\t0\tfd431d51-4ae0493b\n';
    expect(parseRpm(text).map(({ key, value }) => [key, value])).toEqual([
      ['bind.x86_64', '32:9.16-1'],
      ['kernel.x86_64', '5.14.0-1,5.14.0-2'],
    ]);
  });
});

describe('interfaces', () => {
  test('have an MTU, a state and an address', async () => {
    put('sys/class/net/ib0/mtu', '4092\n');
    put('sys/class/net/ib0/operstate', 'up\n');
    put('sys/class/net/ib0/address', '80:00:02:08\n');
    put('sys/class/net/tun0/mtu', '1400\n');
    put('sys/class/net/bonding_masters', 'bond0\n');
    const { network } = completeDelta(await captureHost({ root, include: ['network'] }));
    expect(values(network)).toEqual({ ib0: 'mtu=4092 operstate=up address=80:00:02:08', tun0: 'mtu=1400' });
  });

  test('that are temporary are omitted and counted, and so are their sysctls', async () => {
    const lasting = ['bond0', 'docker0', 'eth0', 'lxcbr0'];
    const temporary = ['veth1a2b3c4', 'cali0123456789a', 'lxc_health', 'lxc12ab', 'vnet3', 'tap0a1b2c3d-4e'];
    for (const name of [...lasting, ...temporary]) {
      put(`sys/class/net/${name}/mtu`, '1500\n');
      put(`proc/sys/net/ipv4/conf/${name}/forwarding`, '1\n');
      put(`proc/sys/net/ipv6/neigh/${name}/retrans_time_ms`, '1000\n');
    }
    const { delta, leftOut } = await captureHost({ root, include: ['network', 'kernel'] });
    expect(delta.network.map((item) => item.key)).toEqual(lasting);
    expect(delta.kernel).toHaveLength(2 * lasting.length);
    const reason = 'interfaces that come and go';
    expect(leftOut).toEqual([
      { kind: 'network', reason, count: temporary.length },
      { kind: 'kernel', reason, count: 2 * temporary.length },
    ]);
  });
});

test('GPUs come from nvidia-smi, with their index as the key', () => {
  const items = parseGpus(
    '0, NVIDIA A100-SXM4-80GB, 81920, 550.54.15\n1, NVIDIA A100-SXM4-80GB, 81920, 550.54.15\nNo devices were found\n',
  );
  expect(items.map(({ key, value }) => [key, value])).toEqual([
    ['0', 'name=NVIDIA A100-SXM4-80GB memory_mib=81920 driver=550.54.15'],
    ['1', 'name=NVIDIA A100-SXM4-80GB memory_mib=81920 driver=550.54.15'],
  ]);
});

test('an empty root directory has seven empty arrays', async () => {
  const { delta } = await captureHost({ root });
  expect(Object.keys(delta)).toEqual([...DELTA_KINDS]);
  expect(Object.values(delta).flat()).toEqual([]);
});
