import { afterEach, describe, expect, it } from 'vitest';
import { toNodeId } from '../../../src/core/ids.ts';
import type { RaftEvents, RaftNode, SnapshotSource } from '../../../src/index.ts';
import { bytes, Cluster, member, type NodeOptions } from '../cluster.ts';

const SLOW = toNodeId(4);
const TIMEOUT_MS = 2_000;
const SLOW_MS = 5 * TIMEOUT_MS;

let cluster: Cluster;
let leader: RaftNode<number>;
let installed: number[];
let transfers: RaftEvents['snapshotTransfer'][];

const sleep = (ms: number): Promise<void> => new Promise((resolve) => cluster.clock.setTimer(ms, resolve));

async function startSlowMember(): Promise<void> {
  const node = await cluster.startNode(SLOW);
  node.on('snapshotInstalled', ({ snapshot }) => installed.push(snapshot.meta.index));
  node.on('snapshotTransfer', (event) => transfers.push(event));
}

/** Adds a member that needs a snapshot. `slowDown` runs before it joins. */
async function join(slowDown: () => void, options: NodeOptions = {}): Promise<void> {
  [installed, transfers] = [[], []];
  cluster = await Cluster.start({
    options: {
      snapshotTimeoutMs: TIMEOUT_MS,
      logRetentionEntries: 0,
      logRetentionMaxEntries: 100,
      ...options,
    },
  });
  leader = await cluster.leader();
  await work(1_000);
  await startSlowMember();
  slowDown();
  await cluster.clock.resolve(leader.addLearner(member(SLOW)));
  await cluster.clock.until(() => transfers.length > 0);
}

/** The leader commits an entry and saves a snapshot each second. */
async function work(durationMs: number): Promise<void> {
  for (let ms = 0; ms < durationMs; ms += 1_000) {
    await cluster.clock.resolve(leader.propose(bytes('entry')));
    await cluster.clock.resolve(leader.snapshot());
    await cluster.clock.advance(1_000);
  }
}

function slowRestore(): void {
  const { stateMachine } = cluster.site(SLOW);
  const restore = stateMachine.restore.bind(stateMachine);
  stateMachine.restore = (sections) => restore(sections).then(() => sleep(SLOW_MS));
}

function slowInstall(): void {
  const { snapshotStore } = cluster.site(SLOW);
  const install = snapshotStore.install.bind(snapshotStore);
  snapshotStore.install = (stored) => sleep(SLOW_MS).then(() => install(stored));
}

function changeReads(change: (read: SnapshotSource['read']) => SnapshotSource['read']): void {
  const { snapshotStore } = cluster.site(leader.id);
  snapshotStore.read = change(snapshotStore.read.bind(snapshotStore));
}

function slowTransfer(): void {
  const until = cluster.clock.now() + SLOW_MS;
  changeReads(
    (read) => (hash, offset, maxBytes) =>
      cluster.clock.now() < until
        ? sleep(500).then(() => read(hash, offset, 1))
        : read(hash, offset, maxBytes),
  );
}

function expectCaughtUp(restores: number): void {
  expect(cluster.node(SLOW).status().fatal).toBeUndefined();
  expect(cluster.site(SLOW).stateMachine.texts).toEqual(cluster.site(leader.id).stateMachine.texts);
  expect(installed).toHaveLength(restores);
}

afterEach(() => cluster.stopAll());

describe('a slow member of a busy group', () => {
  it.each([
    ['transfer', slowTransfer],
    ['installation', slowInstall],
    ['restore', slowRestore],
  ])('copies one snapshot, and then gets the log, if its %s outlasts the timeout', async (_, slowDown) => {
    await join(slowDown);
    await work(SLOW_MS + 2_000);
    expectCaughtUp(1);
    expect(transfers.map(({ phase }) => phase)).toEqual(['started', 'received']);
  });

  it('restores once if it is silent meanwhile, and its acknowledgement is lost', async () => {
    await join(slowRestore);
    await work(1_000);
    cluster.network.isolate(SLOW);
    await work(SLOW_MS);
    cluster.network.heal();
    await work(2 * TIMEOUT_MS);
    expectCaughtUp(1);
  });

  it('needs no second snapshot if the log is delayed after the first one', async () => {
    await join(() => undefined);
    await work(1_000);
    cluster.network.setFilter(({ type, to }) => type !== 'MsgApp' || to !== SLOW);
    await work(SLOW_MS);
    cluster.network.setFilter(undefined);
    await work(1_000);
    expectCaughtUp(1);
  });

  it('skips to the newest snapshot if the log cannot be kept, and reports that', async () => {
    await join(slowRestore, { logRetentionMaxEntries: 3 });
    await work(SLOW_MS - 1_000);
    await cluster.clock.advance(SLOW_MS + 2_000);
    expectCaughtUp(2);
    expect(transfers.filter(({ skipsFrom }) => skipsFrom !== undefined)).toMatchObject([
      { skipsFrom: installed[0], index: leader.status().snapshot?.index },
    ]);
  });

  it('queues no snapshots of a new leader during a restore', async () => {
    await join(slowRestore);
    await work(1_000);
    await cluster.clock.resolve(leader.transferLeadership());
    leader = await cluster.leader();
    await work(SLOW_MS - 3_000);
    await cluster.clock.advance(SLOW_MS + 3_000);
    expectCaughtUp(2);
  });

  it('continues its transfer after a restart', async () => {
    await join(slowTransfer);
    await work(3_000);
    await cluster.crash(SLOW);
    await work(3_000);
    await startSlowMember();
    await work(SLOW_MS);
    expectCaughtUp(1);
    expect(installed).toEqual([transfers[0]?.index]);
  });

  it('retries a transfer that hangs', async () => {
    let reads = 0;
    await join(() =>
      changeReads(
        (read) =>
          (...range) =>
            (reads += 1) === 1 ? new Promise(() => undefined) : read(...range),
      ),
    );
    await work(2 * TIMEOUT_MS);
    expectCaughtUp(1);
    expect(String(transfers[1]?.error)).toContain('no data for 2000 ms');
  });

  it('catches up if every read outlasts the timeout', async () => {
    await join(() =>
      changeReads(
        (read) =>
          (...range) =>
            read(...range).then((data) => sleep(1.5 * TIMEOUT_MS).then(() => data)),
      ),
    );
    await work(2 * SLOW_MS);
    expectCaughtUp(1);
  });

  it('gets a newer snapshot if the first one always arrives damaged', async () => {
    let damaged: string | undefined;
    await join(() =>
      changeReads((read) => async (hash, ...range) => {
        damaged ??= hash;
        const data = await read(hash, ...range);
        return hash === damaged ? data.fill(0) : data;
      }),
    );
    await work(2 * SLOW_MS);
    expectCaughtUp(1);
  });
});
