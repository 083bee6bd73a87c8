/** Tests the export to Loki during errors of Loki and the network, and changes of the leader. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { msToTimestamp, type NewConfigEntry } from '@pact-journal/journal-state';
import {
  aCommit,
  aDelta,
  anEmergencyStart,
  JournalFixture,
  node,
  nodes,
  seq,
  vcluster,
} from '@pact-journal/journal-state/testing';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { LokiShipper, type LokiShipperOptions } from '../../src/loki/index.ts';
import { LokiReceiver, type Fault } from '../../../../tests/support/server/loki-receiver.ts';

const HOUR_MS = 3_600_000;

/** A journal with several exporters, one per leader. */
class Rig {
  readonly fixture: JournalFixture;
  readonly skipped: Record<string, number> = {};
  log = '';
  cursorFails = false;
  readonly #waiters = new Set<() => void>();
  readonly #receiver: LokiReceiver;
  readonly #shippers: LokiShipper[] = [];

  constructor(receiver: LokiReceiver, ageMs = HOUR_MS) {
    this.#receiver = receiver;
    this.fixture = new JournalFixture({ time: msToTimestamp(Date.now() - ageMs) });
  }

  append(entry: NewConfigEntry): void {
    this.fixture.append(entry);
    for (const wake of this.#waiters) wake();
  }

  appendMany(count: number, size = 10): void {
    for (let i = 0; i < count; i += 1)
      this.append(aCommit(vcluster(`v${String(i % 3)}`), { kernel: { k: 'x'.repeat(size) } }));
  }

  /** Starts the exporter of a new leader. */
  lead(options: Partial<LokiShipperOptions> = {}, timeoutMs = 60_000): LokiShipper {
    const log = pino(
      { level: 'trace' },
      new Writable({
        write: (chunk: Buffer, _encoding, done) => {
          this.log += chunk.toString();
          done();
        },
      }),
    );
    const shipper = new LokiShipper({
      target: {
        url: this.#receiver.url,
        tenant: '',
        username: '',
        passwordFile: '',
        tokenFile: '',
        ca: '',
        timeoutMs,
      },
      clusterId: 'test',
      batchSizeBytesMax: 64 * 1024,
      batchWaitMs: 5,
      lineSizeBytesMax: 256 * 1024,
      entryAgeMsMax: 7 * 24 * HOUR_MS,
      nowMs: () => Date.now(),
      journal: () => this.fixture.journal,
      appended: (sequence, signal) => this.#appended(sequence, signal),
      confirmLeadership: () => Promise.resolve(),
      moveCursor: async (cursor) => {
        await new Promise((resolve) => setImmediate(resolve));
        if (this.cursorFails) throw new Error('no longer leader');
        this.fixture.try({ type: 'MoveCursor', cursor });
      },
      observer: {
        pushed: () => undefined,
        shipped: () => undefined,
        skipped: (reason, count) => (this.skipped[reason] = (this.skipped[reason] ?? 0) + count),
      },
      log,
      ...options,
    });
    this.#shippers.push(shipper);
    shipper.start();
    return shipper;
  }

  stop(): void {
    for (const shipper of this.#shippers) shipper.stop();
  }

  async #appended(sequence: number, signal: AbortSignal): Promise<void> {
    while (this.fixture.journal.entryCount <= sequence) {
      signal.throwIfAborted();
      await new Promise<void>((resolve) => {
        this.#waiters.add(resolve);
        signal.addEventListener('abort', () => resolve(), { once: true });
      });
      this.#waiters.clear();
    }
  }
}

let loki: LokiReceiver;
let rig: Rig;

beforeEach(async () => {
  loki = await LokiReceiver.start();
  rig = new Rig(loki);
});

afterEach(async () => {
  rig.stop();
  await loki.close();
});

const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index);

async function allArrived(): Promise<void> {
  const { entryCount } = rig.fixture.journal;
  await expect.poll(() => loki.stored, { timeout: 60_000 }).toBe(entryCount);
  expect(loki.sequences()).toEqual(upTo(entryCount));
  expect(loki.violations).toEqual([]);
  await expect.poll(() => rig.fixture.journal.cursor('loki')?.next_sequence).toBe(entryCount);
}

/** Makes the first requests fail. */
function failFirst(...faults: readonly Fault[]): void {
  const left = [...faults];
  loki.fault = () => left.shift();
}

describe('Loki receives', () => {
  test('every entry as JSON, in streams per cluster, component, type and virtual cluster, but not per node', async () => {
    rig.append(aCommit(vcluster('ml'), { kernel: { a: '1' } }));
    rig.append(aCommit(node('n1'), { kernel: { a: '2' } }));
    rig.append(aCommit('Global', { kernel: { a: '3' } }));
    rig.append(anEmergencyStart(node('n2')));
    rig.lead();
    await allArrived();
    expect(loki.streams()).toEqual([
      '{cluster="test", component="pact-journal", entry_type="Commit", vcluster="ml"}',
      '{cluster="test", component="pact-journal", entry_type="Commit"}',
      '{cluster="test", component="pact-journal", entry_type="EmergencyStart"}',
    ]);
    const [first] = loki.lines();
    expect(JSON.parse(first?.line ?? '')).toEqual({
      cluster_id: 'test',
      change_id: 0,
      outcome: 'committed',
      change_author: rig.fixture.journal.entry(seq(0))?.author.principal,
      change_message: expect.any(String) as string,
      ...rig.fixture.journal.entry(seq(0)),
    });
  });

  test('increasing times in the order of the journal, even if entries have the same time', async () => {
    for (let i = 0; i < 20; i += 1) {
      rig.fixture.advance(-1);
      rig.append(aCommit(vcluster('ml')));
    }
    rig.lead();
    await allArrived();
    expect([...rig.fixture.journal.entries()].at(-1)?.timestamp).toBe(
      rig.fixture.journal.entry(seq(0))?.timestamp,
    );
    expect(new Set(loki.lines().map(({ timeNs }) => timeNs)).size).toBe(20);
  });

  test('only the main fields of an entry that is too long for a line', async () => {
    const huge = Object.fromEntries(upTo(10).map((at) => [`/f${String(at)}`, 'x'.repeat(100_000)]));
    rig.append({ ...aCommit(vcluster('ml')), state_delta: aDelta({ files: huge }) });
    rig.append(aCommit(vcluster('ml')));
    rig.lead();
    await allArrived();
    const { hash } = rig.fixture.journal.entry(seq(0)) ?? {};
    expect(JSON.parse(loki.lines()[0]?.line ?? '')).toMatchObject({ truncated: true, sequence: 0, hash });
  });

  test('only some of the nodes of an entry with too many for one line', async () => {
    rig.append(aCommit(nodes(...upTo(20_000).map((at) => `node-${String(at)}.example.org`))));
    rig.lead();
    await allArrived();
    const line = loki.lines()[0]?.line ?? '';
    expect(line.length).toBeLessThan(2_000);
    const { scope } = JSON.parse(line) as { scope: { Nodes: readonly string[] } };
    expect(scope.Nodes).toHaveLength(20);
  });

  test('the tenant and the credentials, which are not in the log', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'pact-loki-'));
    const tokenFile = join(directory, 'token');
    const passwordFile = join(directory, 'password');
    await writeFile(tokenFile, 'bearer-of-secrets\n');
    await writeFile(passwordFile, 'open-sesame\n');
    failFirst({ kind: 'status', status: 401 });
    const target = {
      url: loki.url,
      tenant: 'site-1',
      username: '',
      passwordFile: '',
      tokenFile: '',
      ca: '',
      timeoutMs: 60_000,
    };
    rig.append(aCommit(vcluster('ml')));
    const shipper = rig.lead({ target: { ...target, tokenFile } });
    await allArrived();
    shipper.stop();
    rig.lead({ target: { ...target, username: 'pact', passwordFile } });
    rig.append(aCommit(vcluster('ml')));
    await allArrived();
    expect(loki.requests[0]?.headers).toMatchObject({
      'x-scope-orgid': 'site-1',
      authorization: 'Bearer bearer-of-secrets',
    });
    expect(loki.requests.at(-1)?.headers.authorization).toBe(`Basic ${btoa('pact:open-sesame')}`);
    expect(rig.log).toContain('HTTP 401');
    for (const secret of ['bearer-of-secrets', 'open-sesame', btoa('pact:open-sesame')])
      expect(rig.log).not.toContain(secret);
    await rm(directory, { recursive: true });
  });
});

describe('a failing Loki', () => {
  test('receives all entries after errors, timeouts, delays and lost responses', async () => {
    rig.appendMany(400);
    failFirst(
      { kind: 'status', status: 500 },
      { kind: 'lostAnswer' },
      { kind: 'signIn' },
      { kind: 'slow', delayMs: 100 },
      { kind: 'hang' },
    );
    // If a healthy request times out too, the shipper only repeats it.
    rig.lead({}, 300);
    await allArrived();
    expect(loki.repeats).toBeGreaterThan(0);
  });

  test.each([260, 400, 413, 422])(
    'receives all entries whole after it has refused requests with %i',
    async (status) => {
      rig.appendMany(1);
      loki.fault = () => (rig.log.includes('Loki does not accept') ? undefined : { kind: 'status', status });
      rig.lead();
      await allArrived();
      expect(loki.lines()[0]?.line).not.toContain('truncated');
    },
  );

  test('stays overdue if the waiting entries become too old', async () => {
    loki.fault = () => ({ kind: 'status', status: 503 });
    rig = new Rig(loki, 0);
    rig.appendMany(1);
    const shipper = rig.lead({ entryAgeMsMax: 60_000 }, 300);
    await expect.poll(() => shipper.overdue()).toBeDefined();
    const later = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 120_000);
    await expect
      .poll(() => rig.skipped)
      .toEqual({ too_old: 1 })
      .finally(() => later.mockRestore());
    expect(shipper.overdue()).toBeDefined();
  });

  test('gets smaller requests if they exceed the burst size', async () => {
    rig.appendMany(8);
    loki.fault = (_request, { length }) => (length > 5 ? { kind: 'status', status: 429 } : undefined);
    rig.lead();
    await allArrived();
  });

  test.each([
    [
      400,
      "Max entry size '4096' bytes exceeded for stream '{}' while adding an entry with length '9000' bytes",
    ],
    [413, 'Request Entity Too Large'],
  ])('gets the short form of only the entry that is too long for it: %i', async (status, text) => {
    for (const size of [10, 9_000, 10]) rig.appendMany(1, size);
    loki.fault = ({ sizeBytes }) => (sizeBytes > 4_096 ? { kind: 'status', status, text } : undefined);
    rig.lead();
    await allArrived();
    expect(loki.lines().map(({ line }) => line.includes('truncated'))).toEqual([false, true, false]);
  });

  test('gets no requests during the delay that it has requested', async () => {
    rig.appendMany(3);
    failFirst(
      { kind: 'status', status: 429, retryAfter: '1' },
      { kind: 'status', status: 503, retryAfter: new Date(Date.now() + 4_000).toUTCString() },
    );
    rig.lead();
    await allArrived();
    const [first, second, third] = loki.requests.map(({ atMs }) => atMs);
    expect((second ?? 0) - (first ?? 0)).toBeGreaterThanOrEqual(990);
    expect((third ?? 0) - (second ?? 0)).toBeGreaterThanOrEqual(1_000);
  });

  test('receives all entries in order after an hour, in requests of limited size', async () => {
    const shipper = rig.lead();
    rig.appendMany(10);
    await allArrived();
    await loki.close();
    // Simulates an hour with one entry per second.
    rig.appendMany(3_600, 100);
    await expect.poll(() => rig.log).toContain('Loki does not accept entries');
    expect(shipper.lag(Date.now()).entries).toBe(3_600);
    expect(shipper.lag(Date.now()).seconds).toBeGreaterThan(3_500);
    await loki.listen();
    await allArrived();
    expect(loki.repeats).toBe(0);
    expect(Math.max(...loki.requests.map(({ sizeBytes }) => sizeBytes))).toBeLessThan(100 * 1024);
    expect(shipper.lag(Date.now())).toEqual({ entries: 0, seconds: 0 });
    expect(rig.log).toContain('Loki accepts entries again');
  });

  test('that refuses an entry receives all others, and the refused one is logged', async () => {
    rig.appendMany(40);
    loki.fault = (_request, sequences) =>
      sequences.includes(17) ? { kind: 'status', status: 400, text: 'timestamp too old' } : undefined;
    rig.lead();
    await expect.poll(() => loki.stored).toBe(39);
    expect(loki.sequences()).toEqual(upTo(40).filter((sequence) => sequence !== 17));
    expect(rig.skipped).toEqual({ refused: 1 });
    expect(rig.log).toMatch(/"sequence":17,.*timestamp too old.*skipping an entry/);
  });

  test('does not get entries that are too old for it', async () => {
    rig = new Rig(loki, 8 * 24 * HOUR_MS);
    rig.appendMany(500);
    rig.fixture.advance(7.9 * 24 * 3_600);
    rig.appendMany(5);
    rig.lead();
    await expect.poll(() => loki.stored).toBe(5);
    expect(loki.sequences()).toEqual([500, 501, 502, 503, 504]);
    await expect.poll(() => rig.skipped).toEqual({ too_old: 500 });
    expect(loki.violations).toEqual([]);
  });

  test('whose clock is behind gets the entries later', async () => {
    rig.appendMany(2);
    failFirst({ kind: 'status', status: 400, text: 'entry has timestamp too new: 2026' });
    rig.lead();
    await allArrived();
    expect(rig.skipped).toEqual({});
  });
});

describe('entries that are sent again', () => {
  const never = new AbortController().signal;

  test('are identical, even within one millisecond', async () => {
    for (let i = 0; i < 6; i += 1) {
      if (i !== 1) rig.fixture.advance(-1);
      rig.append(aCommit(vcluster('ml')));
    }
    const shipper = rig.lead();
    await allArrived();
    expect(await shipper.resend(3, 5, never)).toMatchObject({ sent: 2, skipped: 0, end: { next: 5 } });
    expect([loki.stored, loki.repeats]).toEqual([6, 2]);
  });

  test('get another stream if the usual one is too far ahead', async () => {
    rig = new Rig(loki, 5 * HOUR_MS);
    rig.appendMany(1);
    rig.fixture.advance(3 * 3_600);
    rig.appendMany(1);
    const shipper = rig.lead();
    await allArrived();
    expect(await shipper.resend(0, 1, never)).toMatchObject({ sent: 1 });
    const hour = rig.fixture.journal.entry(seq(0))?.timestamp.slice(0, 13) ?? '';
    expect(loki.streams().join()).toContain(`late="${hour}"`);
  });
});

describe('a new leader', () => {
  test('continues at the cursor, without gaps and repetitions', async () => {
    const first = rig.lead();
    rig.appendMany(30);
    await allArrived();
    first.stop();
    rig.appendMany(30);
    rig.lead();
    await allArrived();
    expect(loki.repeats).toBe(0);
  });

  test('repeats entries after the last saved cursor, and Loki ignores the duplicates', async () => {
    rig.cursorFails = true;
    const first = rig.lead();
    rig.appendMany(30);
    await expect.poll(() => loki.stored).toBe(30);
    first.stop();
    rig.cursorFails = false;
    rig.appendMany(5);
    rig.lead();
    await allArrived();
    expect(loki.repeats).toBeGreaterThanOrEqual(30);
  });

  test('is not affected by an old leader that is still exporting', async () => {
    rig.appendMany(10);
    rig.lead({ confirmLeadership: () => Promise.reject(new Error('node 2 leads')) });
    await expect.poll(() => rig.log).toContain('node 2 leads');
    expect(loki.requests).toEqual([]);
    rig.lead();
    await allArrived();
    expect(loki.repeats).toBe(0);
  });
});
