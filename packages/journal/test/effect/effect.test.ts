import { RULES_NEWEST, SYSTEM_IDENTITY, type JournalCommand } from '@pact-journal/journal-state';
import { entryIn, parseChange } from '@pact-journal/journal-state/internal/commands';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import { effectWords, type Effect } from '@pact-journal/journal-state/internal/effect';
import { aCommit, aDelta, anEnvelope, anIdentity, vcluster } from '@pact-journal/journal-state/testing';
import { applyPatch } from 'diff';
import { expect, test } from 'vitest';
import { proposedEffect } from '../../src/effect/describe.ts';
import { lineDiff } from '@pact-journal/boot-files/internal/diff';
import { hashOf, LIQUID, Site } from './site.ts';

const textOf = (effect: Effect): string =>
  effectWords(effect)
    .flatMap(({ title, lines }) => [
      ...(title === undefined ? [] : [title]),
      ...lines.map(({ text }) => text),
    ])
    .join('\n');

const numbered = (count: number, word = 'line'): string =>
  Array.from({ length: count }, (_, at) => `${word} ${String(at)}\n`).join('');

function siteOf(count: number): Site {
  const site = new Site();
  for (let at = 1; at <= count; at += 1) site.assign(`n${String(at)}`, 'a');
  site.append(aCommit(vcluster('a'), { kernel: { 'vm.a': '1' } }));
  return site;
}

const file = (value: string, spec = {}): ReturnType<typeof aCommit> =>
  aCommit(vcluster('a'), { files: { '/f': { action: 'Add', value, spec } } });

test('one changed line in a file of megabytes is found, and other large differences get a note', () => {
  const diffOf = (from: string, to: string): ReturnType<typeof lineDiff> =>
    lineDiff(Buffer.from(from), Buffer.from(to));
  const large = numbered(300_000);
  expect(diffOf(large, large.replace('line 150000\n', 'new\n')).diff?.join('|')).toBe(
    '@@ -149998,7 +149998,7 @@| line 149997| line 149998| line 149999|-line 150000|+new| line 150001| line 150002| line 150003',
  );
  expect(diffOf(large, numbered(300_000, 'row'))).toEqual({
    note: 'too large to compare, 3488890 -> 3188890 bytes',
  });
  expect(diffOf('', numbered(50_000)).note).toMatch(/^too long: \d+ more lines are not shown$/u);
  expect(diffOf('a', 'a\0b')).toEqual({ note: 'binary content, 1 -> 3 bytes' });
  const { diff = [], note } = diffOf(numbered(900), numbered(900, 'row'));
  expect(note).toContain('too many differences');
  expect(applyPatch(numbered(900), `${diff.join('\n')}\n`)).toBe(numbered(900, 'row'));
});

test('nodes with the same changed lines are shown together, and too many different ones are named', () => {
  const site = siteOf(300);
  const template = (text: string): ReturnType<typeof aCommit> =>
    file(site.store(text), { template: true, restart: ['slurmd'] });
  site.append(template('Name={{node.name}}\nTimeout=30\n'));
  expect(textOf(site.proposed(template('Name={{node.name}}\nTimeout=3\n')))).toMatch(
    /^nodes n\[1-300\]\n.*\n.*\n-Timeout=30\n\+Timeout=3\nreaches 300 nodes: n\[1-300\]\nrestarts slurmd.service on all of them$/u,
  );
  const effect = site.proposed(template('Host={{node.name}}\nTimeout=30\n'));
  expect(effect.parts).toHaveLength(20);
  expect(textOf(effect)).toContain(
    'restarts slurmd.service on all of them\nnot shown: further changes of files /f on n[21-300]',
  );
});

test('commits between the steps do not change the description', () => {
  const site = siteOf(50);
  const change = aCommit('Global', { kernel: { 'vm.b': '2' } });
  const expected = site.proposed(change);
  const steps = proposedEffect(site.reader, [change]);
  for (let at = 1; at <= 50; at += 1) {
    expect(steps.next().done).toBe(false);
    site.append(aCommit({ Node: `n${String(at)}` }, { kernel: { 'vm.b': '3' } }));
  }
  expect(toEnd(steps)).toEqual(expected);
});

test('a file that is secret on one side has no diff', () => {
  const site = siteOf(1);
  const open = site.append(file(site.store('first\n')));
  const closed = site.append(file(site.store('second\n', true)));
  const contents = new Map([[hashOf('third\n'), { content: Buffer.from('third\n'), secret: false }]]);
  for (const effect of [site.stored(closed), site.proposed(file(hashOf('third\n')), contents)]) {
    expect(textOf(effect)).toContain('(secret, so the content is not shown)');
    expect(JSON.stringify(effect)).not.toMatch(/first|second|third/u);
  }
  expect(textOf(site.stored(open))).toContain('+first');
  site.store('first\n', true);
  expect(textOf(site.stored(open))).not.toContain('first');
});

test('a reader of one virtual cluster cannot use a template to learn a secret', () => {
  const site = siteOf(1);
  site.append(
    aCommit(vcluster('a'), { files: { '/etc/pact/variables/key': site.store('swordfish', true) } }),
  );
  const reader = { ...site.reader, rights: { ...site.reader.rights, readsEverything: false } };
  const guess = (word: string, secret: boolean): string => {
    const text = `{% if variables.key contains "${word}" %}{{ variables.missing }}{% endif %}{{ variables.key }}`;
    const contents = new Map([[hashOf(text), { content: Buffer.from(text), secret }]]);
    return textOf(toEnd(proposedEffect(reader, [file(hashOf(text), LIQUID)], contents))).replace(
      /sha256:\w+/u,
      '',
    );
  };
  for (const secret of [true, false]) expect(guess('sword', secret)).toBe(guess('knife', secret));
  expect(guess('sword', false)).toContain('the variable key is secret');
});

test('the entries of a rollout show its change on their nodes', () => {
  const site = siteOf(3);
  const apply = (command: JournalCommand): string => {
    const { result } = site.journal.apply({ ...anEnvelope(command, site.time), rules: RULES_NEWEST });
    expect(result.type).toBe('EntryAppended');
    return textOf(site.stored(site.journal.entryCount - 1));
  };
  const change = parseChange({
    values: [
      { scope: vcluster('a'), state_delta: aDelta({ kernel: { 'vm.new': { action: 'Add', value: '2' } } }) },
    ],
  });
  const rollout = { healthy_seconds: 10, silent_seconds: 90, timeout_seconds: 600, waves: '1,100%' };
  const [id, step] = [site.journal.entryCount, { type: 'StepRollout', author: SYSTEM_IDENTITY } as const];
  expect(apply({ type: 'CommitChange', author: anIdentity(), change, rollout })).toContain(
    'nodes n[1-3]\nkernel (1)\n+ vm.new = 2',
  );
  expect(apply({ ...step, rollout: { id, step: 'wave' }, nodes: ['n2'] })).toBe(
    'node n2\nkernel (1)\n+ vm.new = 2\nreaches 1 node: n2',
  );
  expect(apply({ ...step, rollout: { id, step: 'pause' } })).toBe('');
  expect(apply({ ...step, rollout: { id, step: 'undo', reason: 'failed' } })).toBe(
    'node n2\nkernel (1)\n- vm.new (was 2)\nreaches 1 node: n2',
  );
  const end = site.journal.entryCount - 1;
  expect(textOf(site.stored(id))).toBe(
    `rollout-${String(id)} was reverted by entry ${String(end)}; its waves reached 1 node: n2\n` +
      'nodes n[1-3]\nkernel (1)\n+ vm.new = 2\nthe whole change would reach 3 nodes: n[1-3]',
  );
  const scope = vcluster('a');
  const listed = [...site.journal.entries({ scope, with_steps: true, limit: 3 })];
  expect(listed.map(({ sequence }) => sequence)).toEqual([id, end - 1, end]);
  expect(JSON.stringify(listed.map((entry) => entryIn(entry, scope)))).not.toMatch(/"n2"/u);
});

test.each([
  ['/etc/udev/rules.d/90-ib.rules', ['udev']],
  ['/etc/tmpfiles.d/scratch.conf', ['tmpfiles.d']],
  ['/etc/modules-load.d/ib.conf', []],
])('the plan for %s warns only of what it has', (path, warnings) => {
  const site = siteOf(2);
  const { notes = [] } = site.proposed(aCommit(vcluster('a'), { files: { [path]: site.store('a\n') } }));
  expect(notes.flatMap(({ text }) => text.match(/udev|tmpfiles\.d/gu) ?? [])).toEqual(warnings);
});

test.each(['slurmctld', 'slurmctld.service'])('a plan restarts %s only where it is not disabled', (unit) => {
  const site = siteOf(3);
  site.append(aCommit(vcluster('a'), { services: { [unit]: { key: unit, value: 'disabled' } } }));
  site.append(aCommit({ Node: 'n2' }, { services: { [unit]: { key: unit, value: 'enabled' } } }));
  site.append(aCommit({ Node: 'n3' }, { services: { [unit]: { key: unit, value: 'masked' } } }));
  expect(site.proposed(file(site.store('a\n'), { restart: ['slurmctld.service'] })).actions).toMatchObject([
    { action: 'restart', name: 'slurmctld.service', nodes: 'n2' },
  ]);
});

test('a plan warns of a home directory only if that can stay behind', () => {
  const site = siteOf(1);
  const user = (json: string): ReturnType<typeof aCommit> =>
    aCommit(vcluster('a'), { files: { '/etc/pact/users/ada': site.store(`${json}\n`) } });
  const warns = (json: string): boolean => textOf(site.proposed(user(json))).includes('a home directory');
  expect(warns('{"uid":2001}')).toBe(true);
  site.append(user('{"uid":2001}'));
  expect(['{"uid":2001,"shell":"/bin/sh"}', '{"absent":true}'].map(warns)).toEqual([false, true]);
});
