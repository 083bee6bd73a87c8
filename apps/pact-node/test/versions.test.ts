import { FILE, parseItem } from '@pact-journal/boot-files/internal/protocol';
import { expect, it } from 'vitest';
import { recordOfDeclaration, recordOfEnd } from '../src/apply/versions.ts';

import { keepChange } from '../src/follow/decide/trials.ts';
import { beginTrial, inForce } from '../src/follow/trial.ts';
import type { ItemRecord } from '../src/state/records.ts';

const headerAt = (sequence: number) => ({
  node: 'n',
  sequence,
  tag: String(sequence),
  stamp: '',
  mode: 'observe',
  isPartial: false,
  managesPackages: false,
  recordedGroups: undefined,
});
const file = (content: string, jobs = '', name = 'files /a') =>
  parseItem([name, 'file', name, jobs, '/a', content].join('\u001F'));

/** Applies versions such as `b restart/x` as the entries 1, 2 and so on. Returns the record of the last one before it is done. */
function after(...versions: string[]) {
  let record: ItemRecord | undefined;
  for (const [at, [content = '', jobs]] of versions.map((each) => each.split(' ')).entries())
    record = recordOfDeclaration(
      file(content, jobs),
      record && { ...record, progress: 'done', inheritedJobs: [] },
      { header: headerAt(at + 1) },
    );
  return record;
}

it('a return to an earlier version runs the jobs of all versions since', () => {
  expect(after('a', 'b restart/x', 'c reload/y', 'd', 'a')).toMatchObject({
    inheritedJobs: ['restart/x', 'reload/y'],
    origin: { since: 5, undoes: 2 },
  });
  expect(recordOfEnd(file('c'), after('a restart/x', 'b', 'c'), { header: headerAt(9) })).toMatchObject({
    inheritedJobs: ['restart/x'],
    origin: { undoes: 1 },
  });
});

it('a new version decides how a unit that it names gets the change', () => {
  expect(after('a restart/x', 'b reload/x')?.inheritedJobs).toEqual([]);
  expect(after('a restart/x', 'b')?.inheritedJobs).toEqual(['restart/x']);
  expect(after('a restart/x', 'a', 'b')?.inheritedJobs).toEqual([]);
});

it('only the items that a rollout names belong to it', () => {
  const header = { ...headerAt(8), rollout: { id: 7, healthySeconds: 1, names: new Set(['files /a']) } };
  const rolloutOf = (name: string) =>
    recordOfDeclaration(file('a', '', name), undefined, { header }).origin.rollout;
  expect(['files /a', 'files /old'].map(rolloutOf)).toEqual([7, undefined]);
});

it('a changed interface is on trial at the next boot, without the files that came with it', () => {
  const bundleAt = (sequence: number, content: string) => ({
    header: headerAt(sequence),
    items: [file(content), file(content, '', 'network eth0')],
    contents: new Map([[content, Buffer.from(content)]]),
  });
  const [before, changed] = [bundleAt(1, 'old'), bundleAt(2, 'new')];
  const start = { seconds: 30, releases: false };
  const confirmed = keepChange(beginTrial({}, before, changed, { ...start, isBoot: false }), [
    { name: 'network eth0', reason: { code: 'needsReboot' }, origin: { since: 2 } },
  ]);
  const { open } = beginTrial(confirmed, changed, changed, { ...start, isBoot: true });
  const back = inForce(changed, { open: open && { ...open, phase: 'back' } });
  expect(FILE.all(back.items).map(({ sha256 }) => back.contents.get(sha256)?.toString())).toEqual([
    'new',
    'old',
  ]);
});
