import { expect, it } from 'vitest';
import { JournalState, RULES_NEWEST, type JournalCommand } from '../src/index.ts';
import { nativeSha256 } from '../src/node/index.ts';
import { OPERATION_IDS_MAX } from '../src/past/layout.ts';

const time = '2026-01-01T00:00:00.000Z';

const batch = (node_id: string, letter: string, first: number, length = 1): JournalCommand => ({
  type: 'RecordActivity',
  batches: [
    {
      node_id,
      stream: letter.repeat(16),
      first,
      records: Array.from({ length }, () => ({ type: 'sudo', at: time, detail: 'id' })),
    },
  ],
});

it('stores a batch once, however late its copy arrives', () => {
  const journal = new JournalState({ sha256: nativeSha256 });
  const added = (command: JournalCommand, rules = RULES_NEWEST): number => {
    const before = journal.operationCount;
    journal.apply({ command, time, rules });
    return journal.operationCount - before;
  };
  expect(added(batch('n1', 'a', 0), 9)).toBe(0);
  // Another node cannot take the IDs away.
  expect(added(batch('n2', 'a', 0))).toBe(1);
  expect(['a', 'b', 'a', 'b'].map((stream) => added(batch('n1', stream, 0)))).toEqual([1, 1, 0, 0]);
  for (let first = 0; first <= OPERATION_IDS_MAX; first += 500)
    expect(added(batch('n2', 'c', first, 500))).toBe(500);
  added({ type: 'UpdateNodeState', node_id: 'n1', state: 'Drifted' });
  expect([0, 1, 0].map((first) => added(batch('n1', 'b', first)))).toEqual([0, 1, 0]);
});
