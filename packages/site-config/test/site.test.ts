import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readSiteFile, type SiteFile } from '../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'site-'));
afterAll(() => rmSync(folder, { recursive: true }));

function read(text: string): Promise<SiteFile> {
  writeFileSync(join(folder, 'site.yaml'), text);
  return readSiteFile(join(folder, 'site.yaml'));
}

test('a source is read next to the site file, and the delta has its hash', async () => {
  writeFileSync(join(folder, 'motd'), 'hello\n');
  const { tables, contents } = await read('global: {files: {/etc/motd: {source: motd}}}');
  expect(contents).toMatchObject([{ path: '/etc/motd', content: Buffer.from('hello\n'), secret: false }]);
  expect(tables).toMatchObject([{ scope: 'Global', delta: { files: [{ value: contents[0]?.hash }] } }]);
});

test('a doubtful value causes a warning', async () => {
  const { warnings } = await read('global: {kernel: {vm.a: yes}}');
  expect(warnings).toEqual([expect.stringContaining('write 1 or 0')]);
});

test('a secret must be declared as one', async () => {
  const site = (more: string): string =>
    `global: {files: {/etc/a: {content: "password = hunter2x9"${more}}}}`;
  await expect(read(site(''))).rejects.toMatchObject({ code: 'looksSecret' });
  expect((await read(site(', secret: true'))).contents).toMatchObject([{ secret: true }]);
});

test('a missing file and an unknown table are invalid input', async () => {
  const invalid = { name: 'SiteConfigError', code: 'invalidInput' };
  await expect(readSiteFile(join(folder, 'missing.toml'))).rejects.toMatchObject(invalid);
  await expect(read('racks: {}')).rejects.toMatchObject(invalid);
});
