import { gunzipSync } from 'node:zlib';
import { node, vcluster } from '@pact-journal/journal-state/testing';
import { Parser, type ReadEntry } from 'tar';
import { beforeEach, expect, it } from 'vitest';
import { BootFiles } from '../src/index.ts';
import { ArchiveCheck } from '../src/internal/translation.ts';
import { Site } from './site.ts';

let site: Site;
let files: BootFiles;

beforeEach(() => {
  site = new Site();
  site.assign('n1', 'a');
  files = new BootFiles({ view: () => site.journal });
});

it('an archive has each directory before its files, and links', async () => {
  site.declare(vcluster('a'), '/srv/a/file', 'x');
  site.declare(vcluster('a'), '/srv/a', null, { type: 'directory', mode: 0o750, owner: '7:8' });
  site.declare(node('n1'), '/srv/link', null, { type: 'link', target: 'a/file' });
  const archive = files.archive('n1', { onlyPublic: true });
  const entries: string[] = [];
  const onReadEntry = (entry: ReadEntry): void => {
    if (entry.path.startsWith('srv'))
      entries.push(
        [entry.type, entry.path, entry.mode?.toString(8), entry.uid, entry.linkpath].join(' ').trim(),
      );
    entry.resume();
  };
  new Parser({ onReadEntry }).end(Buffer.concat(await archive.read('tar')));
  expect(entries).toEqual([
    'Directory srv/a/ 750 7',
    'File srv/a/file 644 0',
    'SymbolicLink srv/link 777 0 a/file',
  ]);
  const cpio = gunzipSync(Buffer.concat(await archive.read('cpio.gz'))).toString();
  const modes = Array.from(cpio.matchAll(/070701\w{8}(\w{8})\w{88}(srv[^\0]*)/gu), ([, mode = '', path]) => [
    path,
    parseInt(mode, 16),
  ]);
  expect(modes).toEqual([
    ['srv/a', 0o40750],
    ['srv/a/file', 0o100644],
    ['srv/link', 0o120777],
  ]);
});

it('no file is written through a declared link', () => {
  site.declare(vcluster('a'), '/srv/link', null, { type: 'link', target: '/etc' });
  site.declare(node('n1'), '/srv/link/passwd', 'x');
  expect(new ArchiveCheck(site.journal).ofNode('n1')).toEqual([
    { kind: 'files', key: '/srv/link', reason: 'other declared files are below this path' },
  ]);
});

it('a kernel command line is refused if it is not public, or if iPXE would run a part of it', () => {
  site.declare('Global', '/etc/pact/cmdline', 'quiet\n', { mode: 0o600 });
  expect(files.commandLine('n1')).toBe('quiet');
  expect(() => files.commandLine('n1', { onlyPublic: true })).toThrow('not everyone may read it');
  site.declare('Global', '/etc/pact/cmdline', 'quiet || shell');
  expect(() => files.commandLine('n1')).toThrow('iPXE cannot pass "||"');
});

it('a kernel command line is refused if it is larger than 64 KiB', () => {
  const largest = 'a\n'.repeat(32 * 1024);
  site.declare('Global', '/etc/pact/cmdline', largest);
  expect(files.commandLine('n1')).toHaveLength(largest.length - 1);
  site.declare('Global', '/etc/pact/cmdline', `${largest}a`);
  expect(() => files.commandLine('n1')).toThrow('larger than 65536 bytes');
});
