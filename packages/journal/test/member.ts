/** The only member of a group in memory. It leads, and its Raft node gets no further time. */
import { credentials } from '@grpc/grpc-js';
import { RaftNode, toNodeId } from '@pact-journal/raft-core';
import {
  ManualClock,
  MemoryLogStore,
  MemoryNetwork,
  MemorySnapshotStore,
} from '@pact-journal/raft-core/testing';
import { onTestFinished } from 'vitest';
import { JournalGroup } from '../src/cluster/group.ts';
import { JournalClock } from '../src/cluster/journal-clock.ts';
import { createMember } from '../src/create-member.ts';
import { GroupLevel } from '../src/levels/group-level.ts';
import { JournalMachine } from '../src/machine/journal-machine.ts';
import type { JournalMember, MemberHost } from '../src/member/member.ts';
import { log } from './support.ts';

const ignore = (): undefined => undefined;

export async function aMember(host: Partial<MemberHost> = {}): Promise<JournalMember> {
  const id = toNodeId(1);
  const clock = new ManualClock();
  const machine = new JournalMachine();
  const node = await RaftNode.start({
    id,
    clock,
    stateMachine: machine,
    logStore: new MemoryLogStore(),
    snapshotStore: new MemorySnapshotStore(),
    transport: new MemoryNetwork({ clock }).transport(id),
    bootstrap: { members: [{ id, address: '1' }] },
  });
  await clock.until(() => node.status().role === 'leader', 60_000, 500);
  // A single member commits without time, but not without its deferred work.
  clock.defer = (callback) => void setImmediate(callback);
  const level = new GroupLevel({ id, version: '', holds: false }, machine);
  const member = createMember({
    group: new JournalGroup(node, level, 'memory'),
    machine,
    clock: new JournalClock(),
    log,
    security: {
      enforced: false,
      memberChannel: () => ({ credentials: credentials.createInsecure(), options: {}, trusted: false }),
      refused: ignore,
    },
    keys: { get: ignore, encrypt: () => Promise.reject(new Error('this member has no keys')) },
    maxMessageBytes: 2 ** 20,
    rebuildDelayMs: 0,
    isStopping: () => false,
    refusal: ignore,
    rendererFor: ignore,
    observer: ignore,
    onOverlay: ignore,
    ...host,
  });
  onTestFinished(async () => {
    await member.close();
    await node.stop();
  });
  return member;
}
