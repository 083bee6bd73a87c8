/** Which reports become entries, and the bounds of what members keep about machines. */
import { JournalState, msToTimestamp, nodesIn } from '@pact-journal/journal-state';
import { expect, it } from 'vitest';
import { UnknownMachines } from '../../src/enrollment/unknown-machines.ts';
import { capabilityChanges } from '../../src/reports/hardware/capability-changes.ts';
import { FactTable, type FactRow } from '../../src/reports/hardware/fact-table.ts';
import { runWithPauses } from '@pact-journal/journal/internal/member';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

const at = (hour: number): number => Date.UTC(2026, 0, 1, hour);
const textOf = (gpus: number): string =>
  `cpus=1 sockets=1 cores_per_socket=1 threads_per_core=1 memory_mib=9 gpus=${String(gpus)} cpu_model= gpu_models= interfaces= kernel= image=`;
const rowOf = (gpus: number, hour: number): FactRow => ({
  text: textOf(gpus),
  atMs: at(hour),
  first: textOf(gpus),
  firstMs: at(hour),
  hasVaried: false,
});

/** All nodes have begun with four GPUs. Returns the new entries. */
async function record(
  state: JournalState,
  nodes: readonly string[],
  row: FactRow,
): Promise<readonly string[]> {
  const rows = new Map(nodes.map((name) => [name, { ...row, first: textOf(4) }]));
  const { entries } = await runWithPauses(capabilityChanges(state, rows, row.atMs));
  const count = state.entryCount;
  for (const entry of entries)
    state.apply({ command: { type: 'AppendEntry', entry }, time: msToTimestamp(row.atMs) });
  return [...state.entries()]
    .slice(count)
    .map(({ scope, message = '' }) => `${nodesIn(scope).join()} ${message}`);
}

it('gives nodes with the same change one entry, and ignores older reports', async () => {
  const state = new JournalState();
  expect(await record(state, ['b', 'a'], rowOf(3, 2))).toEqual(['a,b gpus: 4 -> 3']);
  expect(await record(state, ['a', 'b'], rowOf(3, 3))).toEqual([]);
  expect(await record(state, ['a'], rowOf(4, 1))).toEqual([]);
  expect(await record(state, ['a'], rowOf(4, 4))).toEqual(['a gpus: 3 -> 4']);
  expect(state.effectiveConfig({ Node: 'a' }).kernel.size).toBe(0);
});

it('records six changes of a flapping node per day, and then its newest state', async () => {
  const state = new JournalState();
  for (let hour = 0; hour < 20; hour += 1) await record(state, ['a'], rowOf(hour % 2, hour));
  expect(state.entryCount).toBe(6);
  expect(await record(state, ['a'], rowOf(2, 25))).toEqual(['a gpus: 1 -> 2']);
});

it.each(['123', '321', '2312'])('merges reports in the order %s to the same row', (order) => {
  const [table, other] = [new FactTable(), new FactTable()];
  for (const digit of order) table.merge('a', rowOf(Number(digit), Number(digit)));
  other.mergePage(table.page(['a']));
  expect(other.get('a')).toEqual({ ...rowOf(3, 3), first: textOf(1), firstMs: at(1), hasVaried: true });
});

it('keeps the 1,000 newest unknown machines', () => {
  const { registry } = new JournalState();
  const unknown = new UnknownMachines(() => registry, new SimulatedTimers());
  for (let host = 0; host < 1_100; host += 1)
    unknown.add({
      address: `fd00::${String(host)}`,
      hardware: [{ mac_address: '02:00:00:00:00:01', bmc_serial: '\u001B[2J' }],
    });
  expect(unknown.list()).toHaveLength(1_000);
  expect(unknown.list().find(({ address }) => address === 'fd00::1099')?.serial).toBe('?[2J');
});
