import { describe, expect, it } from 'vitest';
import { JournalState, type Scope } from '../src/index.ts';
import type { aDelta } from '../src/testing/index.ts';
import { aCommit, anIdentity, JournalFixture, node, vcluster } from '../src/testing/index.ts';

const ml = vcluster('ml');

function start(strict = true): JournalFixture {
  const fixture = new JournalFixture({ rules: 'newest', strict });
  fixture.assign('n1', 'ml');
  const files = { '/etc//debug': fixture.storeContent('on\n') };
  fixture.submit(aCommit(ml, { files, kernel: { 'vm/swappiness': 10 }, services: { sshd: 'masked' } }));
  return fixture;
}

it('stores the usual spelling of a key, and finds it under each spelling', () => {
  const fixture = start();
  expect([...fixture.journal.effectiveConfig(node('n1')).services.keys()]).toEqual(['sshd.service']);
  for (const unit of ['sshd', 'sshd.service'])
    expect(fixture.journal.effectiveItem(node('n1'), 'services', unit)?.value).toBe('masked');
  for (const path of ['/etc/debug', '/etc//debug']) expect(fixture.fileText('n1', path)).toBe('on\n');
});

it('submit refuses a change whose condition fails', () => {
  const fixture = start();
  const entry = aCommit(ml, { kernel: { 'vm.swappiness': { value: '1', previous: null } } });
  expect(() => fixture.submit(entry)).toThrow('is already "10"');
});

describe.each<[string, (journal: JournalState, scope: Scope) => unknown]>([
  ['effectiveItem', (journal, scope) => journal.effectiveItem(scope, 'kernel', 'a')],
  ['effectiveConfig', (journal, scope) => journal.effectiveConfig(scope)],
  ['effectiveConfigAt', (journal, scope) => journal.effectiveConfigAt(scope, 0)],
  ['diff', (journal, scope) => journal.diff(scope, 0, 0)],
  ['history', (journal, scope) => journal.history('kernel', 'a', scope)],
  ['entries', (journal, scope) => journal.entries({ scope })],
  ['blame', (journal, scope) => journal.blame(scope)],
  ['declarations', (journal, scope) => journal.declarations(scope)],
])('%s', (_name, ask) => {
  it('of a strict fixture refuses an unknown node or virtual cluster', () => {
    const { journal } = start();
    expect(() => ask(journal, node('n01'))).toThrow('has no node "n01"');
    expect(() => ask(journal, vcluster('lm'))).toThrow('has no virtual cluster "lm"');
    expect(() => ask(start(false).journal, node('n01'))).not.toThrow();
  });

  it('accepts a node that has only values, and one that was removed', () => {
    const fixture = start();
    fixture.submit(aCommit(node('n2'), { kernel: { 'vm.a': 1 } }));
    fixture.try({ type: 'AssignNode', node_id: 'n1', vcluster_id: null, author: anIdentity(), remove: true });
    expect(fixture.journal.nodeState('n1')).toBeUndefined();
    for (const scope of [node('n1'), node('n2'), ml, 'Global'] as const)
      expect(() => ask(fixture.journal, scope)).not.toThrow();
  });
});

it.each<[string, (fixture: JournalFixture) => unknown]>([
  ['fileText', (fixture) => fixture.fileText('n01', '/etc/debug')],
  ['nodeDelta', ({ journal }) => journal.nodeDelta('n01')],
  ['nodeDifferences', ({ journal }) => journal.nodeDifferences('n01', 'ml')],
  ['effectOf', ({ journal }) => journal.effectOf(0, 'n01')],
])('%s of a strict fixture refuses an unknown node', (_name, ask) => {
  expect(() => ask(start())).toThrow('has no node "n01"');
});

it('a program can validate a command without a fixture', () => {
  const journal = new JournalState();
  const verdictOn = (declared: Parameters<typeof aDelta>[0]): unknown =>
    journal.validate({ type: 'AppendEntry', entry: aCommit(ml, declared) });
  expect(verdictOn({ kernel: { 'vm.swappiness': 1 } })).toEqual({ warnings: [] });
  expect(verdictOn({ kernel: { 'vm swappiness': 1 } })).toHaveProperty(
    'mistake',
    expect.stringMatching(/^kernel vm swappiness: expected/u),
  );
  expect(verdictOn({ services: { sshd: 'running' } })).toEqual({
    warnings: [expect.stringContaining('pact-node does not get it')],
  });
});
