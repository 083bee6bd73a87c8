import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import {
  aCommit,
  aDelta,
  anIdentity,
  JournalFixture,
  node,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { loadZstd } from '@pact-journal/zstd';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { BootFiles, GENERATED_MARK, isBootFilesError } from '../../src/index.ts';
import type { ArchiveFormat } from '../../src/index.ts';

const MOTD = hashOf('welcome\n');
const GREETING = hashOf('this is {{node.name}} of {{vcluster.name}}\n');
const KEY = hashOf('a secret key\n');
const LONG = `/etc/${'long/'.repeat(30)}${'name'.repeat(30)}`;

let root: string;
let fixture: JournalFixture;
let files: BootFiles;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'boot-files-'));
  fixture = new JournalFixture();
  store('welcome\n');
  fixture.append(
    aCommit(vcluster('gpu'), {
      kernel: { 'vm.swappiness': '10' },
      files: {
        '/etc/motd': { value: MOTD, spec: { mode: 0o640, owner: '7:8' } },
        [LONG]: { value: MOTD },
        '/etc/unknown': { value: `sha256:${'b'.repeat(64)}` },
      },
      services: { 'slurmd.service': 'enabled' },
    }),
  );
  for (const id of ['n1', 'n2', 'n3', 'n4']) fixture.assign(id, 'gpu');
  files = new BootFiles({ view: () => fixture.journal });
});

afterEach(() => rmSync(root, { recursive: true, force: true }));

const read = async (nodeId: string, format: ArchiveFormat = 'tar'): Promise<Buffer> =>
  Buffer.concat(await files.archive(nodeId).read(format));

function hashOf(content: string): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

function store(content: string, secret?: true): void {
  const data = Buffer.from(content).toString('base64');
  const command = { type: 'StoreContent', author: anIdentity(), data, ...(secret && { secret }) } as const;
  expect(fixture.try(command).result.type).toBe('Ok');
}

const text = (path: string): string => readFileSync(join(root, path), 'utf8');

async function unpack(nodeId: string): Promise<void> {
  const complaints = execFileSync('tar', ['-x', '-C', root], { input: await read(nodeId), encoding: 'utf8' });
  expect(complaints).toBe('');
}

it('tar unpacks the files with their modes and links', async () => {
  await unpack('n1');
  expect(text('etc/sysctl.d/90-pact.conf')).toBe(`${GENERATED_MARK}\n-vm.swappiness = 10\n`);
  expect(text('etc/motd')).toBe('welcome\n');
  expect(lstatSync(join(root, 'etc/motd')).mode & 0o7777).toBe(0o640);
  expect(text(LONG)).toBe('welcome\n');
  expect(readlinkSync(join(root, 'etc/systemd/system/multi-user.target.wants/slurmd.service'))).toBe(
    '/usr/lib/systemd/system/slurmd.service',
  );
  expect(text('etc/pact/left-out')).toBe(
    `${GENERATED_MARK}\nfiles "/etc/unknown": the journal does not have the content of this file\n`,
  );
});

it('files replace the files of the image with the same path', async () => {
  mkdirSync(join(root, 'etc'));
  writeFileSync(join(root, 'etc/motd'), 'the image says hello\n');
  writeFileSync(join(root, 'etc/fstab'), 'LABEL=root / ext4 defaults 0 1\n');
  await unpack('n1');
  expect(text('etc/motd')).toBe('welcome\n');
  expect(text('etc/fstab')).toBe('LABEL=root / ext4 defaults 0 1\n');
});

it('a node has its own values in addition to the values of its virtual cluster', async () => {
  fixture.append(aCommit(node('n1'), { kernel: { 'kernel.sysrq': '0' }, files: { '/etc/motd': null } }));
  await unpack('n1');
  expect(text('etc/sysctl.d/90-pact.conf').split('\n').sort()).toEqual([
    '',
    GENERATED_MARK,
    '-kernel.sysrq = 0',
    '-vm.swappiness = 10',
  ]);
  expect(() => text('etc/motd')).toThrow('ENOENT');
  expect((await read('n2')).includes('sysrq')).toBe(false);
});

it('the compressed tar has the same content', async () => {
  fixture.append(aCommit(node('n1'), { kernel: { 'kernel.sysrq': '0' } }));
  const tar = await read('n1');
  expect(
    loadZstd()
      .decompress(await read('n1', 'tar.zst'), 1e6)
      .equals(tar),
  ).toBe(true);
});

it('the checksum of the compressed cpio covers both of its parts', async () => {
  fixture.append(aCommit(node('n1'), { kernel: { 'kernel.sysrq': '0' } }));
  const cpio = gunzipSync(await read('n1', 'cpio.gz')).toString('latin1');
  expect(cpio).toContain('-kernel.sysrq = 0');
  expect(cpio).toContain('welcome');
  expect(cpio.match(/TRAILER!!!/g)).toHaveLength(1);
});

it('no archive changes a folder of the image, such as a home directory or a linked one', async () => {
  const paths = [
    '/etc/ssl/certs/site.pem',
    '/home/ann/.ssh/authorized_keys',
    '/etc/systemd/system/a.service.d/b.conf',
  ];
  const declared = Object.fromEntries(paths.map((path) => [path, { value: MOTD }]));
  fixture.append(aCommit(vcluster('gpu'), { files: declared }));
  const cpio = gunzipSync(await read('n1', 'cpio.gz')).toString('latin1');
  for (const path of paths) expect(cpio).toContain(`${path.slice(1)}\0`);
  // After the inode and the mode of a folder, there are 11 fields of 8 digits.
  const folders = Array.from(
    cpio.matchAll(/070701.{8}000041ed.{88}([^\0]+)/g),
    ([, name]) => `/${name ?? ''}`,
  );
  expect([...new Set(folders)].sort()).toEqual([
    '/etc/pact',
    '/etc/sysctl.d',
    '/etc/systemd',
    '/etc/systemd/system',
    '/etc/systemd/system-preset',
    '/etc/systemd/system/a.service.d',
    '/etc/systemd/system/multi-user.target.wants',
  ]);
  const names = execFileSync('tar', ['-t'], { input: await read('n1'), encoding: 'utf8' });
  expect(names).not.toMatch(/\/$/mu);
});

it('a masked unit stays masked if its file is declared, by the same scope or another one', async () => {
  const unit = '/etc/systemd/system/slurmd.service';
  fixture.append(aCommit(vcluster('gpu'), { files: { [unit]: { value: MOTD } } }));
  fixture.append(aCommit(node('n1'), { services: { 'slurmd.service': 'masked' } }));
  const namesIn = async (nodeId: string): Promise<readonly string[]> =>
    execFileSync('tar', ['-t', '-v'], { input: await read(nodeId), encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(' etc/systemd/system/slurmd.service'));
  expect(await namesIn('n1')).toEqual([expect.stringContaining('slurmd.service -> /dev/null')]);
  expect(await namesIn('n2')).toEqual([expect.stringMatching(/^-.*slurmd\.service$/u)]);
  fixture.append(aCommit(vcluster('gpu'), { services: { 'slurmd.service': 'masked' } }));
  expect(await namesIn('n2')).toEqual([expect.stringContaining('slurmd.service -> /dev/null')]);
});

it('a path that no image can have is left out, so that tar accepts the rest', async () => {
  const tooLong = `/etc/${'ä'.repeat(128)}`;
  const paths = ['/etc', '/etc/systemd/system', '/etc/x', '/etc/x/y', '/etc/own', tooLong];
  const declared = Object.fromEntries(paths.map((path) => [path, { value: MOTD }]));
  const services = { ['a'.repeat(250)]: 'masked' };
  fixture.append(aCommit(vcluster('gpu'), { files: declared, services }));
  fixture.append(aCommit(node('n1'), { files: { '/etc/own/file': { value: MOTD } } }));
  await unpack('n1');
  expect(text('etc/x/y') + text('etc/own/file')).toBe('welcome\n'.repeat(2));
  const leftOut = text('etc/pact/left-out').split('\n');
  expect(leftOut).toContain('files "/etc": this path is a directory of the system');
  expect(leftOut).toContain('files "/etc/systemd/system": this path is a directory of the system');
  expect(leftOut).toContain('files "/etc/x": other declared files are below this path');
  expect(leftOut).toContain('files "/etc/own": other declared files are below this path');
  expect(leftOut).toContain(`files "${tooLong}": the path is too long for Linux`);
  expect((await read('n2')).includes('etc/own\0'), 'the other node has no file below it').toBe(true);
});

it('nodes with the same own keys share a build, until the configuration changes', async () => {
  const network = (address: string): ReturnType<typeof aDelta> =>
    aDelta({ network: { ib0: `ip=${address}/24` } });
  fixture.append({ ...aCommit(node('n3')), state_delta: network('10.0.0.3') });
  fixture.append({ ...aCommit(node('n4')), state_delta: network('10.0.0.4') });
  for (const id of ['n1', 'n2', 'n1']) await read(id);
  expect(files.stats().builds).toBe(1);
  for (const id of ['n3', 'n4', 'n3']) await read(id);
  expect(files.stats().builds).toBe(2);
  expect(files.archive('n3').tag).not.toBe(files.archive('n4').tag);

  const before = files.archive('n1').tag;
  fixture.append(aCommit('Global', { kernel: { 'kernel.sysrq': '1' } }));
  expect(files.archive('n1').tag).not.toBe(before);
  expect(files.stats().builds).toBe(3);
});

it('a template has the values of the node, and the nodes share the rest', async () => {
  store('this is {{node.name}} of {{vcluster.name}}\n');
  const spec = { template: true } as const;
  fixture.append(aCommit(vcluster('gpu'), { files: { '/etc/issue': { value: GREETING, spec } } }));
  await unpack('n1');
  expect(text('etc/issue')).toBe('this is n1 of gpu\n');
  await unpack('n2');
  expect(text('etc/issue')).toBe('this is n2 of gpu\n');
  expect(files.stats().builds).toBe(1);
});

it('a node has the name from the journal, unless its configuration declares one', async () => {
  await unpack('n1');
  expect(text('etc/hostname')).toBe('n1\n');
  const spec = { mode: 0o644 };
  fixture.append(aCommit(vcluster('gpu'), { files: { '/etc/hostname': { value: MOTD, spec } } }));
  await unpack('n1');
  expect(text('etc/hostname')).toBe('welcome\n');
  fixture.assign('rack 1: node 7', 'gpu');
  fixture.append(aCommit(vcluster('gpu'), { files: { '/etc/hostname': null } }));
  expect((await read('rack 1: node 7')).includes('etc/hostname'), 'Linux refuses this name').toBe(false);
});

it('a content that is stored later, or becomes secret, takes effect at once', async () => {
  const names = async (): Promise<readonly string[]> => {
    const tar = Buffer.concat(await files.archive('n1', { onlyPublic: true }).read('tar'));
    return execFileSync('tar', ['-t'], { input: tar, encoding: 'utf8' }).split('\n');
  };
  fixture.append(aCommit(vcluster('gpu'), { files: { '/etc/key': { value: KEY } } }));
  expect(await names()).not.toContain('etc/key');
  store('a secret key\n');
  expect(await names()).toContain('etc/key');
  store('a secret key\n', true);
  expect(await names()).not.toContain('etc/key');
  expect((await read('n1')).includes('a secret key')).toBe(true);
});

it('the tag changes only with an entry for the node, whose sequence is in the archive', async () => {
  const before = files.archive('n1').tag;
  fixture.append(aCommit(vcluster('other'), { kernel: { 'vm.swappiness': '1' } }));
  expect(files.archive('n1').tag).toBe(before);
  const sequence = fixture.append(aCommit('Global'));
  expect(files.archive('n1').tag).not.toBe(before);
  const tar = Buffer.concat(await files.archive('n1').read('tar'));
  const version = execFileSync('tar', ['-x', '-O', 'etc/pact/version'], { input: tar, encoding: 'utf8' });
  expect(version).toBe(`${String(sequence)}\n`);
});

it('old builds leave the cache', async () => {
  const small = new BootFiles({ view: () => fixture.journal, cacheBytesMax: 1 });
  await small.archive('n1').read('tar');
  const { cacheSizeBytes } = small.stats();
  for (let value = 0; value < 5; value += 1) {
    fixture.append(aCommit(vcluster('gpu'), { kernel: { 'vm.swappiness': String(value) } }));
    await small.archive('n1').read('tar');
  }
  expect(small.stats()).toEqual({ builds: 6, cacheSizeBytes });
});

it('a node without a virtual cluster has no archive', () => {
  const refused = (): unknown => files.archive('stranger');
  expect(refused).toThrow('node "stranger" is assigned to no virtual cluster: assign it first');
  try {
    refused();
  } catch (error) {
    expect(isBootFilesError(error) && error.code).toBe('notAssigned');
  }
});
