import { expect, onTestFinished, test, vi } from 'vitest';
import { Fleet, type FleetOptions } from '../../../src/server/fleet/fleet.ts';

test('the facts of the nodes are collected again when the reboots of an undo end', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const rollouts = { returning: [{ id: 20 }] };
  const list = vi.fn(() => ({ contacts: [], hasMore: false }));
  const fleet = new Fleet({
    journal: () => ({ rollouts, nodes: () => [] }),
    contacts: { list },
    facts: () => ({ members: [], nodeId: 1 }),
  } as unknown as FleetOptions);

  await fleet.all();
  await fleet.all();
  expect(list).toHaveBeenCalledTimes(1);
  rollouts.returning = [];
  await fleet.all();
  expect(list).toHaveBeenCalledTimes(2);
});
