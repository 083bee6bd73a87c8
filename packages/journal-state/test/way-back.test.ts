import { expect, it } from 'vitest';
import { diffConfigs, type EntrySeq, type Scope } from '../src/index.ts';
import { parseChange } from '../src/parse/change.ts';
import { aCommit, aDelta, anIdentity, JournalFixture, node, vcluster } from '../src/testing/index.ts';

it('the way back to each entry equals the difference of the whole configurations', () => {
  const fixture = new JournalFixture();
  const { journal } = fixture;
  const group = (nodes: readonly string[], values: readonly object[] = []): void => {
    const change = parseChange({ groups: [{ name: 'g', nodes }], moves: [], values }, 'change');
    expect(fixture.try({ type: 'CommitChange', author: anIdentity(), change }).result.type).toBe(
      'EntryAppended',
    );
  };
  fixture.append(aCommit('Global', { kernel: { a: '1', b: '1' }, network: { eth0: 'mtu=1500' } }));
  fixture.append(aCommit(vcluster('x'), { kernel: { a: '2', c: '2' } }));
  fixture.append(aCommit(vcluster('y'), { kernel: { b: null, d: '3' } }));
  for (const name of ['n1', 'n2']) fixture.move(name, 'x');
  fixture.append(
    aCommit(node('n1'), { kernel: { a: '4' }, network: { eth0: 'inherit=yes ip=10.0.0.1/24' } }),
  );
  group(['n1'], [{ scope: { Group: 'g' }, state_delta: aDelta({ kernel: { c: '5', e: '5' } }) }]);
  fixture.append(aCommit('Global', { kernel: { b: '6' }, network: { eth0: 'mtu=9000' } }));
  fixture.move('n2', 'y');
  group(['n2']);
  fixture.append(aCommit(node('n1'), { kernel: { a: '7', c: null } }));
  const scopes: readonly Scope[] = ['Global', vcluster('x'), node('n1'), node('n2'), node('n3')];
  for (let at = 0; at < journal.entryCount; at += 1) {
    const sequence = at as EntrySeq;
    expect(scopes.map((scope) => journal.config.at().difference(journal.config.at(sequence), scope))).toEqual(
      scopes.map((scope) =>
        diffConfigs(journal.effectiveConfig(scope), journal.effectiveConfigAt(scope, sequence)),
      ),
    );
  }
});
