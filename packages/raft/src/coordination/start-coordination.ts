import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startRaft } from '../start-raft.ts';
import { checkMs } from '../checks.ts';
import type { StartRaftOptions } from '../options.ts';
import { CoordinationMachine, encodeCommand } from './coordination-machine.ts';
import { Coordination } from './coordination.ts';
import type { Group } from './group.ts';
import { SessionExpiry } from './session-expiry.ts';
import { SessionKeeper } from './session-keeper.ts';
import type { Answer } from './state/commands.ts';

/** Options of {@link startCoordination}. */
export interface StartCoordinationOptions extends Omit<
  StartRaftOptions<Answer>,
  'stateMachine' | 'joinSplitRecords'
> {
  /**
   * A process that is cut off or hangs loses its locks after this time, in milliseconds. Another one gets them at most
   * half as much later. Default 10,000.
   */
  readonly sessionMs?: number;
}

/** Shorter sessions would end before they are renewed. */
const SESSION_MIN_MS = 100;

type Listener = Parameters<Group['onChange']>[0];

/** Starts a member of a group that shares locks, leaders, maps and cron jobs. Resolves before there is a majority. */
export async function startCoordination(options: StartCoordinationOptions): Promise<Coordination> {
  const { sessionMs = 10_000, group: name = 'coordination', ...raftOptions } = options;
  checkMs('sessionMs', sessionMs, SESSION_MIN_MS);
  const listeners = new Set<Listener>();
  const emit: Listener = (change) => {
    for (const listener of [...listeners]) listener(change);
  };
  const machine = new CoordinationMachine(emit, () => emit({ type: 'restored' }));
  const member = await startRaft({ ...raftOptions, group: name, stateMachine: machine });
  let isLeader = member.node.status().role === 'leader';
  member.node.on('roleChange', ({ role }) => {
    isLeader = role === 'leader';
  });
  const group: Group = {
    state: machine.state,
    clock: {
      now: () => performance.now(),
      setTimer: (delayMs, callback) => {
        const timer = setTimeout(callback, delayMs).unref();
        return () => clearTimeout(timer);
      },
    },
    propose: async (command) => {
      const { result, index } = await member.propose(encodeCommand(command));
      return { answer: result, index };
    },
    catchUp: () => member.catchUp(),
    isLeader: () => isLeader,
    onChange: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  const sessions = new SessionKeeper(group, {
    directory: nameOf(options.directory),
    ttlMs: sessionMs,
    newName: () => globalThis.crypto.randomUUID(),
  });
  return new Coordination({ member, group, sessions, expiry: new SessionExpiry(group, sessionMs) });
}

/** Returns the random name of a directory. Only one process at a time can use the directory. */
function nameOf(directory: string): string {
  const file = join(directory, 'name.txt');
  try {
    return readFileSync(file, 'utf8');
  } catch {
    const name = globalThis.crypto.randomUUID();
    mkdirSync(directory, { recursive: true });
    writeFileSync(`${file}.tmp`, name, { flush: true });
    renameSync(`${file}.tmp`, file);
    return name;
  }
}
