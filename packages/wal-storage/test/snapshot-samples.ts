/** The contents of the directories in `formats/snapshots-1`, which release 2081ab1c wrote with `saveSample`. */
import { toLogIndex, toNodeId, toTerm } from '@pact-journal/raft-core';
import type { StoredSnapshot } from '@pact-journal/raft-core';
import type { WalStorage } from '../src/index.ts';

/** Records as Latin-1 text, by section. The sections whose key starts with `sealed` are sealed. */
export type Sample = Readonly<Record<string, readonly string[]>>;

const WITHOUT_BREAKS = ['{"a":1}', '', '\xff\0\r', 'text'];
const LONG = 'x'.repeat(20_000);

export const SAMPLES = {
  whole: { small: WITHOUT_BREAKS, block: [...WITHOUT_BREAKS, LONG], sealed: WITHOUT_BREAKS, empty: [] },
  single: { small: ['{\n}\n'], block: [`\n${LONG}`], sealed: ['a\n\nb'] },
  'split-small': { small: ['two\nlines', '300'] },
  'split-compressed': { block: [`two\n${LONG}`, '300'], sealed: ['two\nlines', '300'] },
} satisfies Record<string, Sample>;

/** Saves a snapshot, and deletes the log before it. */
export async function saveSample(
  { log, snapshots }: WalStorage,
  sample: Sample,
  at: number,
): Promise<StoredSnapshot> {
  const [index, term, id] = [toLogIndex(at), toTerm(1), toNodeId(1)];
  const confState = { voters: [id], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  const sections = Object.entries(sample).map(([key, texts]) => ({
    key,
    sealed: key.startsWith('sealed'),
    records: () => texts.map((text) => Buffer.from(text, 'latin1')),
  }));
  const stored = await snapshots.save(
    { index, term, confState, members: [] },
    { sections, release: () => undefined },
  );
  await log.reset(index, term, { term, vote: id, commit: index });
  return stored;
}

export async function loadSample({ snapshots }: WalStorage): Promise<Sample> {
  const stored = snapshots.latest();
  const sample: Record<string, string[]> = {};
  for await (const { key, records } of stored === undefined ? [] : snapshots.load(stored)) {
    const texts: string[] = [];
    for await (const record of records) texts.push(Buffer.from(record).toString('latin1'));
    sample[key] = texts;
  }
  return sample;
}
