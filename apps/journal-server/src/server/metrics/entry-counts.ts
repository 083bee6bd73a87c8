/** Counts the applied entries by type, and the steps of rollouts among them. */
import { entrySeq, type EntryType } from '@pact-journal/journal-state';
import type { JournalMachine } from '@pact-journal/journal/internal/member';
import type { Registry } from 'prom-client';
import { stepOf } from '../../loki/index.ts';
import { counted } from './metric-kinds.ts';

export function registerEntryCounts(registry: Registry, machine: JournalMachine): void {
  const byType = new Map<EntryType, { entries: number; steps: number }>();
  let next = machine.state.entryCount;
  machine.onReplaced(() => (next = machine.state.entryCount));
  // Every commit waits for this. A command can append several entries but names only one, so only the others are read.
  machine.onChanges((changes) => {
    const named = new Map<number | undefined, (typeof changes)[number]['entry']>();
    for (const { entry } of changes) named.set(entry?.sequence, entry);
    for (const { state } = machine; next < state.entryCount; next += 1) {
      const entry = named.get(next) ?? state.entry(entrySeq(next));
      if (entry === undefined) continue;
      const counts = byType.get(entry.entry_type) ?? { entries: 0, steps: 0 };
      counts.entries += 1;
      counts.steps += Number(stepOf(entry) !== undefined);
      byType.set(entry.entry_type, counts);
    }
  });
  const add = (name: string, help: string, field: 'entries' | 'steps'): void =>
    counted(registry, name, help, ['entry_type'], (counter) => {
      for (const [entry_type, counts] of byType) counter.inc({ entry_type }, counts[field]);
    });
  add(
    'pact_journal_entries_applied_total',
    'Entries that this member has applied since its start, by type.',
    'entries',
  );
  add(
    'pact_journal_steps_applied_total',
    'The steps of rollouts among the applied entries, by type. The final commit of a rollout is no step.',
    'steps',
  );
}
