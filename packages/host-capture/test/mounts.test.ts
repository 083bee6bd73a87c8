import { describe, expect, test } from 'vitest';
import { unescapeOctal } from '../src/fstab.ts';
import { parseMountInfoLine } from '../src/host/mounts.ts';
import { captureHost } from '../src/index.ts';
import { put, root } from './system.ts';

describe('parseMountInfoLine', () => {
  test('returns the options of the mount, and then the options of its file system without duplicates', () => {
    const line = '36 35 98:0 /mnt1 /mnt2 rw,noatime master:1 - ext3 /dev/root rw,errors=continue,noatime';
    expect(parseMountInfoLine(line)).toMatchObject({
      path: '/mnt2',
      spec: { fs_type: 'ext3', source: '/dev/root', options: 'rw,noatime,errors=continue', read_only: false },
    });
  });

  test('accepts any number of optional fields', () => {
    const line =
      '36 35 98:0 / /scratch rw shared:1 master:2 propagate_from:3 - lustre mgs@tcp:/scratch rw,flock';
    expect(parseMountInfoLine(line)?.spec).toEqual({
      fs_type: 'lustre',
      source: 'mgs@tcp:/scratch',
      options: 'rw,flock',
      read_only: false,
    });
  });

  test.each([
    ['the mount', '1 2 0:3 / /a ro,nosuid - nfs4 server:/a rw,vers=4.2'],
    ['its file system', '1 2 0:3 / /a rw,nosuid - nfs4 server:/a ro,vers=4.2'],
  ])('is read-only if %s is', (_who, line) => {
    expect(parseMountInfoLine(line)?.spec).toMatchObject({ options: 'ro,nosuid,vers=4.2', read_only: true });
  });

  test('decodes octal escapes in the path, the source and the options', () => {
    const line = String.raw`1 2 0:3 / /mnt/my\040disk\011x rw - cifs //srv/a\134b rw,domain=A\040B`;
    expect(parseMountInfoLine(line)).toMatchObject({
      path: '/mnt/my disk\tx',
      spec: { fs_type: 'cifs', source: String.raw`//srv/a\b`, options: 'rw,domain=A B', read_only: false },
    });
  });

  test.each(['', 'nonsense', '1 2 0:3 / /a rw shared:1 nfs4 server:/a rw'])('refuses %j', (line) => {
    expect(parseMountInfoLine(line)).toBeUndefined();
  });
});

describe('unescapeOctal', () => {
  test('decodes characters of several bytes', () => {
    expect(unescapeOctal(String.raw`caf\303\251`)).toBe('café');
  });

  test('marks a byte that is not UTF-8', () => {
    expect(unescapeOctal(String.raw`caf\351`)).toBe('caf\uFFFD');
  });

  test('keeps a backslash without an escape', () => {
    expect(unescapeOctal(String.raw`a\9b\4`)).toBe(String.raw`a\9b\4`);
  });
});

describe('a mounted directory of a file system', () => {
  /** Captures these mounts. Each line is `device directory mount-point type source options`. */
  async function capture(...lines: readonly string[]) {
    const text = lines.map((line) => {
      const [device = '', directory = '', path = '', type = '', source = '', options = 'rw'] =
        line.split(' ');
      return `1 0 ${device} ${directory} ${path} rw,nosuid - ${type} ${source} ${options}\n`;
    });
    put('proc/self/mountinfo', text.join(''));
    const { delta, leftOut } = await captureHost({ root, include: ['mounts'] });
    return {
      sources: Object.fromEntries(delta.mounts.map(({ key, value }) => [key, value])),
      specs: Object.fromEntries(delta.mounts.map(({ key, spec }) => [key, spec])),
      leftOut: leftOut.map(({ reason, count }) => `${String(count)} ${reason}`),
    };
  }
  const notMounted = 'directory of a file system that is not mounted elsewhere';
  const disk = '8:4 / / ext4 /dev/sda4';

  test('is a bind mount of this directory, with only its own options', async () => {
    const { specs } = await capture(`${disk} rw,errors=continue`, '8:4 /export/home /home ext4 /dev/sda4 rw');
    expect(specs).toEqual({
      '/': {
        fs_type: 'ext4',
        source: '/dev/sda4',
        options: 'rw,nosuid,errors=continue',
        read_only: false,
      },
      '/home': { fs_type: 'none', source: '/export/home', options: 'rw,nosuid,bind', read_only: false },
    });
  });

  test('is found below the mount point of its file system, also if it is mounted on itself', async () => {
    const { sources } = await capture(
      disk,
      '8:5 / /data ext4 /dev/sda5',
      '8:5 /projects/my\\040team /projects ext4 /dev/sda5',
      '8:4 /srv /srv ext4 /dev/sda4',
    );
    expect(sources).toMatchObject({ '/projects': '/data/projects/my team', '/srv': '/srv' });
  });

  test('is a normal mount if it is a subvolume of btrfs or a folder of a share', async () => {
    const { sources, leftOut } = await capture(
      '0:30 /@ / btrfs /dev/sda2 rw,subvolid=256,subvol=/@',
      '0:30 /@home /home btrfs /dev/sda2 rw,subvolid=257,subvol=/@home',
      '0:30 /@home/alice /srv/alice btrfs /dev/sda2 rw,subvolid=257,subvol=/@home',
      '0:31 /sounds /mnt/sounds cifs //files/media/sounds',
    );
    expect(sources).toEqual({
      '/': '/dev/sda2',
      '/home': '/dev/sda2',
      '/srv/alice': '/home/alice',
      '/mnt/sounds': '//files/media/sounds',
    });
    expect(leftOut).toEqual([]);
  });

  test('is omitted and counted if it has no path on the host', async () => {
    const { sources, leftOut } = await capture(
      disk,
      '8:9 /containers/1/hosts /etc/hosts ext4 /dev/sdb9',
      '8:9 /containers/1/hosts /etc/hosts2 ext4 /dev/sdb9',
      '8:4 /old//deleted /old ext4 /dev/sda4',
      '8:4 /export/home /home ext4 /dev/sda4',
      '8:7 / /export ext4 /dev/sda7',
      '0:4 net:[4026532281] /run/netns/blue nsfs nsfs',
    );
    expect(sources).toEqual({ '/': '/dev/sda4', '/export': '/dev/sda7' });
    expect(leftOut).toEqual([`4 ${notMounted}`, '1 namespace file']);
  });

  test('is also a bind mount if it is a whole file system in memory', async () => {
    const { sources } = await capture(disk, '0:9 / /run tmpfs tmpfs', '0:9 / /var/run tmpfs tmpfs');
    expect(sources).toEqual({ '/': '/dev/sda4', '/run': 'tmpfs', '/var/run': '/run' });
  });

  test('also hides the mount below it if it is omitted', async () => {
    const { sources } = await capture(disk, '8:7 / /a ext4 /dev/sda7', '8:9 /b /a ext4 /dev/sda9');
    expect(sources).toEqual({ '/': '/dev/sda4' });
  });
});
