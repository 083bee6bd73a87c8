/** Successive nodes share the work of a dry run. The model asks about each node alone. */
import { deltaSize, type EntrySeq, type NewConfigEntry } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { nodeSetOf } from '@pact-journal/journal-state/internal/names';
import { aCommit, nodes, vcluster } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { proposedEffect } from '../../src/effect/describe.ts';
import { changeBy, previewSteps } from '../../src/effect/preview.ts';
import { Site } from './site.ts';

const NAMES = Array.from({ length: 24 }, (_, at) => `n${String(10 + at)}`);
const ALL = nodes(...NAMES);

const site = new Site();
for (const [at, Node] of NAMES.entries()) {
  site.assign(Node, at < 12 ? 'a' : 'b');
  site.append(aCommit({ Node }, { packages: { own: Node } }));
}
site.append(aCommit(ALL, { kernel: { 'vm.a': '1' } }));
const parent = (site.journal.entryCount - 1) as EntrySeq;
site.append(aCommit(vcluster('a'), { kernel: { 'vm.a': '5', 'vm.b': '5' } }));
site.append(aCommit(nodes(...NAMES.slice(3, 7)), { kernel: { 'vm.a': '2' } }));
site.append(aCommit({ Node: 'n25' }, { packages: { own: 'other' } }));
site.assign('n30', 'a');
const file = (content: string, spec: object): NewConfigEntry =>
  aCommit(ALL, { files: { '/f': { action: 'Add', value: site.store(content), spec } } });

const itemsOf = ({ parts }: Effect, name: string): readonly string[] =>
  parts
    .filter((part) => nodeSetOf({ Node: `list:${part.nodes}` })?.has(name) ?? part.nodes === name)
    .flatMap(({ items }) => items.map((item) => JSON.stringify(item)))
    .sort();

test.each<[string, NewConfigEntry]>([
  ['a value', aCommit(ALL, { kernel: { 'vm.a': '2', 'vm.b': '2' } })],
  ['an Unset', aCommit(ALL, { kernel: { 'vm.a': { action: 'Unset' } } })],
  ['a file', file('text\n', {})],
  ['a template', file('{{node.name}}\n', { template: true })],
  ['a rollback', { ...aCommit(ALL, {}), entry_type: 'Rollback', parent, state_delta: null }],
])('a dry run of %s shows each node what it would show for that node alone', (_, entry) => {
  const [effect, preview] = [site.proposed(entry), toEnd(previewSteps(site.journal, entry))];
  expect(effect.node_count).toBeGreaterThan(0);
  for (const Node of effect.omitted.length === 0 ? NAMES : NAMES.slice(0, 20)) {
    expect(itemsOf(effect, Node), Node).toEqual(itemsOf(site.proposed({ ...entry, scope: { Node } }), Node));
    const delta = changeBy(site.journal, entry, { Node });
    expect(preview.nodes.find(({ nodeIds }) => nodeIds.includes(Node))?.delta).toEqual(
      deltaSize(delta) === 0 ? undefined : delta,
    );
  }
});

test('a second change of one node leaves the other nodes of the first change alone', () => {
  const changes = [
    aCommit(ALL, { kernel: { 'vm.c': '1' } }),
    aCommit({ Node: 'n10' }, { kernel: { 'vm.c': '2' } }),
  ];
  expect(toEnd(proposedEffect(site.reader, changes)).parts).toMatchObject([
    { nodes: 'n[11-33]', items: [{ value: '1' }] },
    { nodes: 'n10', items: [{ value: '2' }] },
  ]);
});
