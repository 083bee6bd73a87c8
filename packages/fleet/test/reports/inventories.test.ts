/** What a member concludes from the package inventories of nodes. */
import type { PackageInventory } from '@pact-journal/boot-files/internal/protocol';
import { beforeEach, expect, it } from 'vitest';
import { InventoryTable } from '../../src/reports/updates/inventory-table.ts';
import { parseInventory } from '../../src/reports/updates/inventory.ts';
import { packageGroups, updateGroups } from '../../src/reports/updates/update-states.ts';
import { anInventory, SSL_FIX } from '../inventories.ts';

const HOUR_MS = 3_600_000;
let table: InventoryTable;
beforeEach(() => void (table = new InventoryTable()));

const parse = (fields: object) => parseInventory(Buffer.from(JSON.stringify(anInventory(fields))));
const report = (node: string, hour: number, fields: Partial<PackageInventory> = {}, to = table) =>
  to.report(node, parse(fields), hour * HOUR_MS);
const asked = () =>
  table.nodes.map((nodeId) => ({ nodeId, vcluster: 'a', row: table.get(nodeId), lacksAdopted: false }));
const states = (onlySecurity = false, hour = 9) =>
  [...updateGroups(asked(), onlySecurity, hour * HOUR_MS)].flatMap((group) => group?.state ?? []).join();
const versions = (name = 'ssl') =>
  [...packageGroups(asked(), name, asked(), 9 * HOUR_MS)].flatMap((group) =>
    group
      ? `${group.nodes} ${group.state} ${group.since ? String(Date.parse(group.since) / HOUR_MS) : '-'}`
      : [],
  );

it.each<[Partial<PackageInventory>, string, string]>([
  [{}, 'patched', 'patched'],
  [{ pending: [SSL_FIX] }, 'pending', 'pending'],
  [{ pending: [{ name: 'ssl', version: '2' }] }, 'pending', 'patched'],
  [{ pending: [{ ...SSL_FIX, heldBy: 'a pin' }] }, 'held', 'held'],
  [{ unknown: '' }, 'unknown', 'unknown'],
  [{ marksSecurity: false }, 'patched', 'unknown'],
  [{ broken: ['ssl'] }, 'broken', 'broken'],
  [{ awaitsRestart: ['ssh.service'] }, 'needs-restart', 'needs-restart'],
  [{ awaitsReboot: ['kernel'] }, 'needs-reboot', 'needs-reboot'],
])('%j is %s, for security %s, and unknown after three days', (fields, all, security) => {
  report('n1', 1, fields);
  expect([states(), states(true), states(false, 74)]).toEqual([all, security, 'unknown']);
});

it.each([
  { system: 'two words' },
  { installed: 'ssl\n' },
  { pending: [{ name: 'a\nb', version: '1' }] },
  { broken: undefined },
  { imageLacks: -1 },
])('refuses %j, and names the field', (fields) =>
  expect(() => parse(fields)).toThrow(`inventory.${Object.keys(fields).join()}`),
);

it('a version is outdated if any node of its virtual cluster and system has ever had an update for it', () => {
  report('n1', 1, { pending: [SSL_FIX] });
  report('n1', 2, { installed: 'ssl 2' });
  report('n2', 3);
  report('n3', 4, { system: 'debian-13-x64' });
  report('n4', 5, { installed: 'ssl 2', awaitsRestart: ['ssh.service'] });
  report('n5', 6, { installed: 'ssl 2', unknown: 'no mirror' });
  report('n6', 7, { installed: 'ssl-dev 1' });
  expect(versions()).toEqual([
    'n6 absent -',
    'n1 current 2',
    'n2 outdated 3',
    'n3 current 4',
    'n4 needs-restart 5',
    'n5 unknown 6',
  ]);
});

it('finds a package with or without its architecture', () => {
  report('n1', 1, { installed: 'python3.11 1\nssl.i686 1\nssl.x86_64 1\nzlib 1' });
  expect(['ssl', 'ssl.i686', 'zlib:amd64', 'python3'].map((name) => versions(name).join())).toEqual([
    'n1 current 1,n1 current 1',
    'n1 current 1',
    'n1 current 1',
    'n1 absent -',
  ]);
});

it.each([
  ['a diskless boot', 2, { imageLacks: 1 }],
  ['a failed check', 2, { installed: '', unknown: 'locked' }],
  ['a revert', 4, {}],
])('after %s, a version counts from hour %i', (_what, hour, between) => {
  report('n1', 1);
  report('n1', 2, { installed: 'ssl 2' });
  report('n1', 3, between);
  report('n1', 4, { installed: 'ssl 2' });
  expect(versions()).toEqual([`n1 current ${String(hour)}`]);
});

it('a member that gets a report before the earlier ones ends with the same row', () => {
  const other = new InventoryTable();
  report('n1', 1, { pending: [SSL_FIX] }, other);
  report('n1', 2, { installed: 'slurmd 1\nssl 2' });
  for (const page of [table, other].flatMap((each) => [...each.pages(['n1'])]))
    for (const each of [table, other]) each.mergePage(page);
  expect([...versions('slurmd'), ...versions()]).toEqual(['n1 current 1', 'n1 current 2']);
  expect(other.get('n1')).toEqual(table.get('n1'));
});

it('members agree on the time of a version, whichever reports one of them has missed', () => {
  const choices = ['ssl 1', 'ssl 2', 'ssl 1\nzlib 1', 'zlib 1'];
  const send = (from: InventoryTable, to: InventoryTable) =>
    [...from.pages(['n1'])].forEach((page) => to.mergePage(page));
  for (let history = 0; history < 4 ** 3; history += 1)
    for (let heard = 0; heard < 2 ** 3; heard += 1) {
      const [first, second] = [new InventoryTable(), new InventoryTable()];
      const lists = [...[0, 2, 4].map((shift) => choices[(history >> shift) & 3] ?? ''), 'ssl 1'];
      for (const [at, installed] of lists.entries()) {
        report('n1', at + 1, { installed }, first);
        if ((heard >> at) & 1) send(first, second);
      }
      send(second, first);
      send(first, second);
      const since = lists.findLastIndex((list) => !list.includes('ssl 1')) + 2;
      for (table of [first, second])
        expect(versions(), lists.join()).toEqual([`n1 current ${String(since)}`]);
    }
});

it('limits the history of a node, and never claims too early a time', () => {
  const lines: string[] = [];
  for (let hour = 1; hour <= 60; hour += 1)
    report('n1', lines.push(`p${String(hour)} 1`), { installed: lines.join('\n') });
  expect(['p1', 'p14'].flatMap((name) => versions(name))).toEqual(['n1 current 13', 'n1 current 14']);
});

it('nodes that differ in one package share most of their lists', () => {
  const common = Array.from({ length: 1_500 }, (_, at) => `package-${String(at)} 1.2.3-4\n`).join('');
  for (let at = 0; at < 120; at += 1)
    report(`n${String(at)}`, 1, { installed: `${common}own ${String(at)}` });
  const [pages, copy] = [[...table.pages(table.nodes)], new InventoryTable()];
  expect(pages.join().length).toBeLessThan(6 * common.length);
  for (const page of pages) copy.mergePage(page);
  expect([pages.length, copy.nodes.length, copy.get('n119')]).toEqual([2, 120, table.get('n119')]);
});

it('alternating variants that are too large for one page are still encoded once', () => {
  const variants = [1, 2, 3].map((version) =>
    parse({
      installed: Array.from(
        { length: 1_000 },
        (_, at) => `p${String(at)} ${String(version).repeat(300)}`,
      ).join('\n'),
    }),
  );
  for (let at = 0; at < 30; at += 1) table.report(`n${String(at)}`, variants[at % 3] ?? expect.fail(), 1);
  expect([...table.pages(table.nodes)].length).toBe(2);
});
