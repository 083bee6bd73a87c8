/** The console's map names every node exactly. */
import { naturalOrder, type NodeFacts } from '@pact-journal/fleet/internal/server';
import { journal } from '@pact-journal/journal-proto';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import { expect, it } from 'vitest';
import { fleetMap } from '../../../src/server/console/fleet-map.ts';

const factsOf = (node_id: string, follows: boolean): NodeFacts => ({
  summary: { node_id, vcluster_id: 'ml', config_state: 'Committed', deviations: 1 },
  version: 7,
  isDecommissioned: false,
  contact: follows ? journal.NodeContact.create({ nodeId: node_id, follows, entryCount: 8 }) : undefined,
});

it('the map of 100,000 nodes names each one, in its natural order, with about one byte per node', async () => {
  const names = [
    'login',
    'n0998',
    'n0999',
    'n01000',
    ...Array.from({ length: 99_996 }, (_, at) => `x${String(at)}-ib`),
  ];
  const shuffled = names.map((_, at) => names[(at * 7_919) % names.length] ?? '');
  const sorted = (await runWithPauses(naturalOrder(shuffled))).map((at) => shuffled[at]);
  expect(sorted.join()).toBe(names.join());

  const racks = Array.from({ length: 1_000 }, (_, at) => ({
    name: `rack${String(at)}`,
    nodes: names.slice(100 * at, 100 * at + 100),
  }));
  const nodes = names.map((node_id, at) => factsOf(node_id, at % 10 !== 0));
  const map = await runWithPauses(fleetMap(nodes, racks.slice(0, -1).reverse(), '', 1));
  expect(map).toMatchObject({ by: 'rack#', counts: { current: 90_000, silent: 10_000 } });
  expect(map.blocks.at(-1)).toMatchObject({ kind: 'vcluster', name: 'ml' });
  const unfolded = map.blocks
    .flatMap((block) => block.names)
    .flatMap(([before, digits, after, count]) =>
      Array.from({ length: count }, (_, at) =>
        digits === '' ? before : before + String(Number(digits) + at).padStart(digits.length, '0') + after,
      ),
    );
  expect(unfolded.join()).toBe(names.join());
  expect(JSON.stringify(map).length).toBeLessThan(200_000);
});
