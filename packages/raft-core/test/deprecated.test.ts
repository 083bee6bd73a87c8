/** Programs that were written for the first release. */
import { describe, expect, it } from 'vitest';
import * as core from '../src/core/index.ts';
import type { DataFormatter, LogLevel, LogLine } from '../src/core/index.ts';
import { createMessage, RaftNode, toLogIndex, toNodeId, toTerm } from '../src/index.ts';
import type {
  Entry,
  EntryType,
  HardState,
  LogAppend,
  LogIndex,
  RaftEvent,
  SnapshotContent,
  SnapshotMeta,
  StoredSnapshot,
  Term,
} from '../src/index.ts';
import {
  LedgerStateMachine,
  ManualClock,
  MemoryLogStore,
  MemoryNetwork,
  MemorySnapshotStore,
} from '../src/testing/index.ts';
import { bytes, Cluster, member } from './runtime/cluster.ts';

const [ONE, TWO, THREE] = [toNodeId(1), toNodeId(2), toNodeId(3)];
const TEN = toNodeId(10);

describe('the text functions', () => {
  const type: EntryType = 'normal';
  const entry: Entry = { type, term: toTerm(2), index: toLogIndex(5), data: bytes('a\n') };

  it('describe entries and messages, also with a formatter for the data', () => {
    const size: DataFormatter = (data) => `${data.length} bytes`;
    const message = createMessage({ type: 'MsgApp', from: ONE, to: TEN, term: toTerm(2), entries: [entry] });
    expect(core.describeEntry(entry)).toBe('2/5 EntryNormal "a\\n"');
    expect(core.describeEntries([entry], size)).toBe('2/5 EntryNormal 2 bytes\n');
    expect(core.describeMessage(message, size)).toBe(
      '1->a MsgApp Term:2 Log:0/0 Entries:[2/5 EntryNormal 2 bytes]',
    );
  });

  it('describe the state of a node', () => {
    const hardState = { term: toTerm(2), vote: ONE, commit: toLogIndex(5) };
    expect(core.describeHardState(hardState)).toBe('Term:2 Vote:1 Commit:5');
    expect(core.describeConfChanges([{ type: 'addNode', nodeId: TWO }])).toBe('v2');
    expect(core.describeTarget(core.LOCAL_APPLY_THREAD)).toBe('ApplyThread');
    expect(core.describeConfState(core.EMPTY_SNAPSHOT.metadata.confState)).toContain('Voters:[]');
    expect(core.ROLE_NAMES.leader).toBe('StateLeader');
  });
});

describe('a node', () => {
  it('reports the anchor of a rejected append', async () => {
    const events: RaftEvent[] = [];
    const cluster = await Cluster.start({ options: { onCoreEvent: (event) => events.push(event) } });
    const leader = await cluster.leader();
    await cluster.converge();
    const behind = cluster.follower(leader);
    cluster.network.isolate(behind.id);
    const { index, term } = await cluster.clock.resolve(leader.propose(bytes('missed')));
    await cluster.crash(leader.id);
    cluster.network.heal();
    await cluster.converge(await cluster.leader());
    const [rejected] = events.filter((event) => event.type === 'appendRejected');
    expect(rejected?.anchor).toEqual({ index, term });
    const line: LogLine | undefined = rejected && core.renderEvent(rejected);
    expect(line?.level).toBe('DEBUG' satisfies LogLevel);
    expect(line?.text).toContain('rejected MsgApp');
    await cluster.stopAll();
  });

  it('lets another one win the election while it is reluctant', async () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const cluster = await Cluster.start({ seed });
      const leader = await cluster.leader();
      await cluster.converge();
      const reluctant = cluster.follower(leader);
      reluctant.setReluctant(true);
      await cluster.crash(leader.id);
      expect((await cluster.leader()).id, `seed ${seed}`).not.toBe(reluctant.id);
      await cluster.stopAll();
    }
  });

  it.each([
    [0, true],
    [80, false],
  ])('with commitNoticeDelayMs %i, sends the commit index within 40 ms: %s', async (delayMs, isSent) => {
    const cluster = await Cluster.start({
      options: { commitNoticeDelayMs: delayMs, tickIntervalMs: 10_000 },
    });
    await cluster.clock.advance(600_000);
    const leader = await cluster.leader();
    const { index } = await cluster.clock.resolve(leader.propose(bytes('a')));
    await cluster.clock.advance(40);
    expect(cluster.follower(leader).status().commitIndex === index).toBe(isSent);
    await cluster.stopAll();
  });
});

const knownState = ({ term, vote, commit }: HardState): HardState => ({ term, vote, commit });

/** Drops `hardState.required`. */
class FirstLogStore extends MemoryLogStore {
  override append(batch: LogAppend): Promise<void> {
    return super.append({ ...batch, hardState: batch.hardState && knownState(batch.hardState) });
  }

  override reset(index: LogIndex, term: Term, hardState: HardState): Promise<void> {
    return super.reset(index, term, knownState(hardState));
  }
}

/** Drops `groupId`, returns copies, and installs only snapshots that it has received. */
class FirstSnapshotStore extends MemorySnapshotStore {
  override save(
    { index, term, confState, members }: SnapshotMeta,
    content: SnapshotContent,
  ): Promise<StoredSnapshot> {
    return super.save({ index, term, confState, members }, content);
  }

  override latest(): StoredSnapshot | undefined {
    return structuredClone(super.latest());
  }

  override async install(stored: StoredSnapshot): Promise<void> {
    if (this.fetchedBytes === 0) throw new Error('the snapshot was not received');
    await super.install(stored);
  }
}

describe('stores that keep only the fields of the first release', () => {
  it('start a group, survive a restart, and bring back a member that lost its data', async () => {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock, randomSeed: 1 });
    const ids = [ONE, TWO, THREE];
    const emptyStores = () => ({ logStore: new FirstLogStore(), snapshotStore: new FirstSnapshotStore() });
    const stores = ids.map(emptyStores);
    let seed = 0;

    const runAndPropose = async (text: string): Promise<readonly (readonly string[])[]> => {
      const ledgers = ids.map(() => new LedgerStateMachine());
      const starting = ids.map((id, at) =>
        RaftNode.start({
          id,
          clock,
          randomSeed: (seed += 1),
          ...(stores[at] ?? emptyStores()),
          stateMachine: ledgers[at] ?? new LedgerStateMachine(),
          transport: network.transport(id),
          bootstrap: { members: ids.map((each) => member(each)) },
        }),
      );
      const nodes = await clock.resolve(Promise.all(starting));
      await clock.advance(20_000);
      const leader = nodes.find((node) => node.status().role === 'leader');
      if (leader === undefined) throw new Error('the group has no leader');
      await clock.resolve(leader.propose(bytes(text)));
      await clock.advance(5_000);
      await clock.resolve(Promise.all(nodes.map((node) => node.stop())));
      return ledgers.map(({ records }) => records.map((record) => record.text));
    };

    expect(await runAndPropose('a')).toEqual(ids.map(() => ['a']));
    expect(await runAndPropose('b')).toEqual(ids.map(() => ['a', 'b']));
    stores[0] = emptyStores();
    expect(await runAndPropose('c')).toEqual(ids.map(() => ['a', 'b', 'c']));
  });
});
