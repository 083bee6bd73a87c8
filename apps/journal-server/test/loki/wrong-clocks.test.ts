/** Tests that entries with the time of a wrong clock do not hold back the export to Loki. */
import { msToTimestamp } from '@pact-journal/journal-state';
import { aCommit, JournalFixture } from '@pact-journal/journal-state/testing';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { LokiReceiver } from '../../../../tests/support/server/loki-receiver.ts';
import { START, type Position } from '../../src/loki/line.ts';
import { LokiSender } from '../../src/loki/sender.ts';

const DAY_MS = 86_400_000;
const ignore = (): undefined => undefined;

/** Delivers one entry per offset from the present time, and returns the times that Loki has stored. */
async function deliver(offsetsMs: readonly number[], clockAheadMs: number, from: Position = START) {
  const loki = await LokiReceiver.start();
  onTestFinished(() => loki.close());
  const nowMs = Date.now();
  const { journal } = new JournalFixture();
  for (const offsetMs of offsetsMs) {
    const entry = aCommit('Global', { kernel: { 'vm.a': String(offsetMs) } });
    journal.apply({ command: { type: 'AppendEntry', entry }, time: msToTimestamp(nowMs + offsetMs) });
  }
  const sender = new LokiSender({
    target: {
      url: loki.url,
      tenant: '',
      username: '',
      passwordFile: '',
      tokenFile: '',
      ca: '',
      timeoutMs: 60_000,
    },
    clusterId: 'test',
    batchSizeBytesMax: 65_536,
    lineSizeBytesMax: 65_536,
    entryAgeMsMax: 7 * DAY_MS,
    nowMs: () => nowMs + clockAheadMs,
    journal: () => journal,
    confirmLeadership: () => Promise.resolve(),
    observer: { pushed: ignore, shipped: ignore, skipped: ignore },
    log: pino({ level: 'silent' }),
  });
  const delivery = await sender.deliver(from, Infinity, new AbortController().signal);
  return { delivery, sequences: loki.sequences() };
}

test('entries from the future arrive, in order', async () => {
  const { delivery, sequences } = await deliver([-1_000, 30 * DAY_MS, 30 * DAY_MS + 5], 0);
  expect(delivery).toMatchObject({ kind: 'done', sent: 3, skipped: 0 });
  expect(sequences).toEqual([0, 1, 2]);
});

test('they also arrive while the clock of the member is still wrong', async () => {
  const { sequences } = await deliver([30 * DAY_MS, 30 * DAY_MS + 5], 30 * DAY_MS);
  expect(sequences).toEqual([0, 1]);
});

test('a clock that is ahead does not make new entries too old, and old ones stay too old', async () => {
  const { delivery, sequences } = await deliver([-8 * DAY_MS, -1_000], 30 * DAY_MS);
  expect(delivery).toMatchObject({ kind: 'done', sent: 1, skipped: 1 });
  expect(sequences).toEqual([1]);
});

test('a stored position in the future does not move later entries there', async () => {
  const lastNs = BigInt(Date.now() + 30 * DAY_MS) * 1_000_000n;
  const { delivery, sequences } = await deliver([-1_000, 0], 0, { next: 0, lastNs });
  expect(sequences).toEqual([0, 1]);
  expect(delivery.kind === 'done' && delivery.end.lastNs < lastNs).toBe(true);
});

test('entries keep their times if the clock of the member is years behind', async () => {
  const { delivery } = await deliver([-1_000, 0], -3_000 * DAY_MS);
  expect(delivery).toMatchObject({ kind: 'done', sent: 2, skipped: 0 });
});
