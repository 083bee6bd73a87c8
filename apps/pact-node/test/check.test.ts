/** The command check, on images. */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { folderWith } from './scratch.ts';

const PROGRAMS = ['apt-get', 'flock', 'groupadd', 'ip', 'systemctl', 'useradd', 'usermod'];
const COMPLETE = {
  ...Object.fromEntries(PROGRAMS.map((name) => [`usr/bin/${name}`, ''])),
  'etc/pact/node.conf': 'MEMBERS=a',
  'etc/pact/server-ca.pem': '',
  'etc/systemd/system/multi-user.target.wants/NetworkManager.service': '',
  'lib/systemd/systemd-makefs': '',
  'var/lib/dpkg/status': 'Package: apt',
};

function check(files: Readonly<Record<string, string>>): readonly [number | null, string[]] {
  const root = folderWith(files);
  const before = readdirSync(root, { recursive: true });
  const args = [
    '--conditions=@pact-journal/source',
    join(import.meta.dirname, '../src/main.ts'),
    'check',
    '--root',
    root,
  ];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  expect([stderr, readdirSync(root, { recursive: true })]).toEqual(['', before]);
  return [status, stdout.replaceAll(root, '').trimEnd().split('\n')];
}

it('finds nothing on a complete image that has not enrolled', () => {
  expect(check(COMPLETE)).toEqual([0, ['no limit found']]);
});

it('names each limit with its cause, and continues after wrong settings', () => {
  const [status, lines] = check({
    'etc/pact/node.conf': 'BOOT_SECONDS=soon',
    'etc/pact/state': '',
    'etc/passwd': 'ada:x:1:1::/:\n'.repeat(2),
    'usr/sbin/wicked': '',
    'usr/sbin/useradd': '',
    'boot/grub2/grub.cfg': 'set default="0"',
    'proc/sys/crypto/fips_enabled': '1\n',
    'sys/bus/pci/devices/0/vendor': '0x1002\n',
    'sys/bus/pci/devices/0/class': '0x038000\n',
  });
  const expected = [
    /^settings: .*BOOT_SECONDS must be a number/u,
    /^files: nothing can be applied, because \/etc\/pact\/state cannot be written/u,
    /^files: .*install flock$/u,
    /^systemd: .*does not run systemd$/u,
    /^network: declared interfaces have no effect with wicked/u,
    /^network: .*install ip$/u,
    /^accounts: .*install usermod, groupadd$/u,
    /^accounts: ada cannot change, because \/etc\/passwd has duplicate lines/u,
    /^packages: .*none of apt, dnf and zypper$/u,
    /^kernel: .*set GRUB_DEFAULT=saved .* grub2-mkconfig/u,
    /^gpus: .*AMD/u,
    /^tls: FIPS mode does not cover pact-node/u,
  ];
  expect([status, lines]).toEqual([1, expected.map((line): unknown => expect.stringMatching(line))]);
});
