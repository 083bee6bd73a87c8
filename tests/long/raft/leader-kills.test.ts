/** Kills the leader repeatedly under load. No entry may be lost or repeated. */
import { randomUUID } from 'node:crypto';
import { JournalClient } from '@pact-journal/journal-client';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { commitOf } from '../../support/server/calls.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const KILLS = 5;
/** Acknowledged entries before the first kill, and after each restart. */
const ENTRIES_PER_ROUND = 200;
/** Time until a killed node restarts. */
const AWAY_MS = 1_500;
const WRITERS = 8;
const PAUSE_MS = 20;

let cluster: TestCluster;
let loki: LokiReceiver;

beforeAll(async () => {
  loki = await LokiReceiver.start();
  cluster = await TestCluster.start({
    nodes: 3,
    flags: ['--loki-url', loki.url, '--loki-batch-wait', '100ms', '--loki-timeout', '1s'],
  });
});

afterAll(async () => {
  await cluster.stop();
  await loki.close();
});

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** The sequence of each request ID. */
const acknowledged = new Map<string, number>();

/** Appends entries while `isRunning` returns true. */
async function write(client: JournalClient, isRunning: () => boolean): Promise<void> {
  while (isRunning()) {
    const requestId = randomUUID();
    const entry = commitOf('vm.load', requestId, { VCluster: 'load' }, { message: requestId });
    const { sequence } = await client.append(entry, { requestId });
    acknowledged.set(requestId, sequence);
    await pause(PAUSE_MS);
  }
}

async function everything(client: JournalClient): Promise<readonly ConfigEntry[]> {
  const entries: ConfigEntry[] = [];
  for await (const entry of client.entries({})) entries.push(entry);
  return entries;
}

async function moreEntries(): Promise<void> {
  const wanted = acknowledged.size + ENTRIES_PER_ROUND;
  await expect.poll(() => acknowledged.size, { timeout: 60_000 }).toBeGreaterThanOrEqual(wanted);
}

async function killLeaders(): Promise<void> {
  await moreEntries();
  for (let kills = 0; kills < KILLS; kills += 1) {
    const leader = await cluster.leader();
    await leader.kill('SIGKILL');
    await pause(AWAY_MS);
    await cluster.startNode(leader.place.id).ready();
    await moreEntries();
  }
}

test(
  'every entry exists once in the journal and in Loki if the leader is killed five times',
  { timeout: 240_000 },
  async () => {
    const client = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
    let isKilling = true;
    const writers = Array.from({ length: WRITERS }, () => write(client, () => isKilling));
    await Promise.all([killLeaders().finally(() => (isKilling = false)), ...writers]);
    await cluster.leader();

    // Any member can respond, and a restarted one is possibly behind.
    let entries = await everything(client);
    await expect
      .poll(async () => (entries = await everything(client)).length)
      .toBeGreaterThanOrEqual(acknowledged.size);
    client.close();
    // Each acknowledged entry must have its acknowledged sequence. The count is also checked, because the map would
    // hide an entry that was appended twice.
    expect(entries).toHaveLength(acknowledged.size);
    expect(new Map(entries.map(({ sequence, message }) => [message, sequence]))).toEqual(acknowledged);
    expect(entries.map(({ sequence }) => sequence)).toEqual(entries.map((_, index) => index));

    await expect.poll(() => loki.stored, { timeout: 60_000 }).toBe(entries.length);
    expect(loki.facts().map(({ sequence, message }) => [sequence, message])).toEqual(
      entries.map(({ sequence, message }) => [sequence, message]),
    );
    expect(loki.violations).toEqual([]);
  },
);
