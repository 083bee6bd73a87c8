/** A process that embeds the library, and executes the calls that it gets from `library.ts`. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  connectCoordination,
  startCoordination,
  type StartCoordinationOptions,
} from '../../packages/raft/src/index.ts';
import { toNodeId } from '../../packages/raft-core/src/index.ts';
import { answerCalls, type Calls } from './ipc.ts';

async function start(options: StartCoordinationOptions): Promise<Calls> {
  const shared = await startCoordination(options);
  // Some calls go through a client that is not a member. It has the faults of this process.
  const client = await connectCoordination({ members: options.members, sessionMs: options.sessionMs });
  process.on('SIGTERM', () => void shared.stop().then(() => process.exit(0)));
  let calls = 0;
  const next = () => (calls++ % 3 === 2 ? client : shared);
  const map = () => next().map<number>('registers');
  const { node } = shared.member;
  return {
    read: async (key, isStale) => {
      const { value = 0, version } = isStale ? map().peek(key) : await map().entry(key);
      return { value, version };
    },
    write: (key, value, expected) =>
      map().set(key, value, expected?.version === undefined ? {} : { ifVersion: expected.version }),
    async increment(counter) {
      const user = next();
      const counters = user.map<number>('counters');
      if (counter === 'lock')
        return await user.lock('counter').run(async () => {
          const value = ((await counters.get('locked')) ?? 0) + 1;
          await sleep(20);
          await counters.set('locked', value);
          return value;
        });
      await counters.get('up');
      const [{ value = 0, version }, down] = [counters.peek('up'), counters.peek('down')];
      if (value + (down.value ?? 0) !== 0) return 'torn';
      const changes = [
        { key: 'down', value: -value - 1 },
        { key: 'up', value: value + 1, ifVersion: version },
      ];
      return (await counters.transact(changes)) ? value + 1 : 'refused';
    },
    view: () => {
      const { leaderId, appliedIndex, members } = node.status();
      const voters = members.filter(({ role }) => role === 'voter');
      return Promise.resolve({
        leader: leaderId,
        applied: appliedIndex,
        members: members.map(({ id }) => id),
        voters: voters.map(({ id }) => id),
      });
    },
    remove: (id) => node.remove(toNodeId(id)),
    // The library promotes a new member by itself.
    promote: () => Promise.resolve(),
    leave: () => shared.leave(),
  };
}

answerCalls(start(JSON.parse(process.argv[2] ?? '') as StartCoordinationOptions));
