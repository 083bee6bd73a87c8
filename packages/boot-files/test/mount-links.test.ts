/** `long/fstab-generator.test.ts` compares the generator with systemd's own, and the image tests of pact-node boot with it. */
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { escapePath } from '@pact-journal/journal-state/internal/items';
import { aCommit, JournalFixture, vcluster } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished } from 'vitest';
import { BootFiles } from '../src/index.ts';
import { UNIT_FOLDER } from '../src/kinds/services.ts';
import type { SystemFile } from '../src/system-file.ts';

function filesWithMount(where: string): readonly SystemFile[] {
  const fixture = new JournalFixture();
  const spec = { source: 'tmpfs', fs_type: 'tmpfs', options: '', read_only: false };
  fixture.append(aCommit(vcluster('gpu'), { mounts: { [where]: { value: 'tmpfs', spec } } }));
  fixture.assign('n1', 'gpu');
  return new BootFiles({ view: () => fixture.journal }).files('n1');
}

it('a boot skips a mount unit that systemd would refuse because of a link', () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mount-links-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const where = `${folder}/link/below`;
  symlinkSync('missing', `${folder}/link`);
  for (const { path, content, mode } of filesWithMount(where)) {
    if (!path.startsWith('/etc/systemd/') || !(content instanceof Uint8Array)) continue;
    const text = Buffer.from(content).toString().replace(`=${UNIT_FOLDER}\n`, `=${folder}\n`);
    writeFileSync(join(folder, basename(path)), text, { mode: mode ?? 0o644 });
  }
  const early = join(folder, 'early');
  mkdirSync(early);
  execFileSync(join(folder, 'pact-mounts'), ['', early, ''], { stdio: 'pipe' });
  const dropIn = readFileSync(`${early}/${escapePath(where)}.mount.d/pact-mounts.conf`, 'utf8');
  expect(dropIn).toContain(`\nConditionPathIsSymbolicLink=!${folder}/link\n`);
});

it('a mount point that ends with a space gets no unit, because systemd could not load it', () => {
  expect(filesWithMount('/data ').filter(({ path }) => path.endsWith('.mount'))).toEqual([]);
});
