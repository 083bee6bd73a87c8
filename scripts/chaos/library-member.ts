/** A process that embeds the library, and executes the calls that it gets from `library.ts`. */
import { startCoordination, type Coordination } from '../../packages/raft/src/index.ts';
import { toNodeId } from '../../packages/raft-core/src/index.ts';
import type { Client } from './target.ts';

type Calls = Omit<Client, 'close'>;

export interface Question {
  readonly serial: number;
  readonly call: keyof Calls;
  readonly args: readonly unknown[];
}

export interface Reply {
  readonly serial: number;
  readonly result?: unknown;
  readonly error?: string;
}

export interface MemberOptions {
  readonly id: number;
  readonly directory: string;
  readonly members: Readonly<Record<number, string>>;
  readonly listen: string;
}

function callsOf(shared: Coordination): Calls {
  const map = shared.map<number>('registers');
  const { node } = shared.member;
  return {
    read: async (key, isStale) => {
      const { value = 0, version } = isStale ? map.peek(key) : await map.entry(key);
      return { value, version };
    },
    write: (key, value, expected) =>
      map.set(key, value, expected?.version === undefined ? {} : { ifVersion: expected.version }),
    view: () => {
      const { leaderId, members } = node.status();
      const voters = members.filter(({ role }) => role === 'voter');
      return Promise.resolve({
        leader: leaderId,
        members: members.map(({ id }) => id),
        voters: voters.map(({ id }) => id),
      });
    },
    remove: (id) => node.remove(toNodeId(id)),
    // The library promotes a new member by itself.
    promote: () => Promise.resolve(),
  };
}

const starting = startCoordination({
  ...(JSON.parse(process.argv[2] ?? '') as MemberOptions),
  // Short logs make members that were away need a snapshot.
  nodeOptions: {
    tickIntervalMs: 40,
    electionTicks: 5,
    snapshotIntervalEntries: 100,
    logRetentionEntries: 10,
  },
});
const ready = starting.then(callsOf);

async function answer({ serial, call, args }: Question): Promise<Reply> {
  const calls = await ready;
  try {
    return { serial, result: await (Reflect.apply(calls[call], calls, args) as Promise<unknown>) };
  } catch (error) {
    return { serial, error: String(error) };
  }
}

process.on('message', (question: Question) => void answer(question).then((reply) => process.send?.(reply)));
process.on('disconnect', () => process.exit(1));
process.on('SIGTERM', () => void starting.then((shared) => shared.stop()).then(() => process.exit(0)));
