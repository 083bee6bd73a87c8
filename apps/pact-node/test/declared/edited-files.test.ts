/** A revert restores the conffiles that dpkg has moved aside. The image tests show that the real dpkg moves them so. */
import { renameSync, utimesSync } from 'node:fs';
import { expect, it } from 'vitest';
import { converge } from '../../src/apply/converge.ts';
import { text } from '../paths/disk.ts';
import { adopted, AptNode } from './apt.ts';

const PATH = '/etc/gate.conf';
const UPDATE = adopted({ may: 'gate=2' });

/** Returns a node that has adopted a version without the conffile. */
async function updated(suffix: string): Promise<AptNode> {
  const node = new AptNode('gate=1', { 'gate=2': '' });
  const writeStatus = (): void => {
    const version = node.versions.get('gate');
    const conffiles = version === '1' ? `Conffiles:\n ${PATH} ${'a'.repeat(32)}\n` : '';
    const status = `Package: gate\nStatus: install ok installed\nVersion: ${version}\n${conffiles}`;
    node.disk.add({ '/var/lib/dpkg/status': text(status) });
  };
  writeStatus();
  node.disk.add({ [PATH]: text('admins') });
  node.afterTransaction = () => {
    if (node.installed === 'gate=2') renameSync(node.disk.at(PATH), node.disk.at(PATH + suffix));
    else if (node.disk.read(PATH) === undefined) node.disk.add({ [PATH]: text('everyone') });
    writeStatus();
  };
  const { respond } = node;
  node.respond = (words, input) =>
    words.includes('mv')
      ? renameSync(node.disk.at(words.at(-2) ?? ''), node.disk.at(words.at(-1) ?? ''))
      : respond(words, input);
  expect(await node.apply([UPDATE])).toBe('');
  return node;
}

it.each(['.dpkg-old', '.dpkg-bak', '.dpkg-backup', '.dpkg-remove'])(
  'an edit returns from FILE%s',
  async (suffix) => {
    const node = await updated(suffix);
    expect(await node.apply([])).toBe('');
    expect(node.disk.read(PATH)).toBe('admins');
  },
);

it('a lost edit is a problem of the revert, until the file is touched', async () => {
  const node = await updated('.dpkg-bak');
  node.disk.remove(`${PATH}.dpkg-bak`);
  const problem = `packages gate: failed: cannot restore the edits of ${PATH}, because ${PATH}.dpkg-bak is missing`;
  const { differences } = await converge(node.host, node.bundle([]), { task: 'follow' });
  expect(differences).toMatchObject([{ name: 'packages gate', origin: { since: 2 } }]);
  expect(node.installed).toBe('gate=1');
  expect(await node.apply([])).toContain(problem);
  utimesSync(node.disk.at(PATH), 1, 1);
  expect(await node.apply([])).toBe('');
});
