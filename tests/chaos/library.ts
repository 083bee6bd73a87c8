/** The target `library`: the registers are the keys of a shared map. */
import { join } from 'node:path';
import type { StartCoordinationOptions } from '../../packages/raft/src/index.ts';
import type { Question, Reply } from './library-member.ts';
import { ELECTION_TICKS, type Target } from './target.ts';

const PORT = { own: 8701, proxy: 8702 } as const;

export const library: Target = {
  entry: join(import.meta.dirname, 'library-member.ts'),
  ports: [PORT],
  usesIpc: true,
  args({ id, directory, members, hostOf, tickMs }) {
    const options: StartCoordinationOptions = {
      id,
      directory,
      members: Object.fromEntries(members.map((member) => [member, `${hostOf(member)}:${PORT.proxy}`])),
      listen: `${hostOf(id)}:${PORT.own}`,
      // Many faults then end a lease.
      sessionMs: 2 * ELECTION_TICKS * tickMs,
      // Short logs make members that were away need a snapshot.
      nodeOptions: {
        tickIntervalMs: tickMs,
        electionTicks: ELECTION_TICKS,
        snapshotIntervalEntries: 100,
        logRetentionEntries: 10,
      },
    };
    return [JSON.stringify(options)];
  },
  connect(child) {
    const waiting = new Map<number, (reply: Reply) => void>();
    let serials = 0;
    const settle = (reply: Reply): void => {
      waiting.get(reply.serial)?.(reply);
      waiting.delete(reply.serial);
    };
    child.on('message', settle);
    const ask = <Result>(call: Question['call'], ...args: readonly unknown[]): Promise<Result> =>
      new Promise((resolve, reject) => {
        const serial = serials++;
        waiting.set(serial, ({ result, error }) =>
          error === undefined ? resolve(result as Result) : reject(new Error(error)),
        );
        child.send({ serial, call, args } satisfies Question, (error) => {
          if (error !== null) settle({ serial, error: error.message });
        });
      });
    return {
      read: (...args) => ask('read', ...args),
      write: (...args) => ask('write', ...args),
      increment: (counter) => ask('increment', counter),
      view: () => ask('view'),
      remove: (id) => ask('remove', id),
      promote: (id) => ask('promote', id),
      leave: () => ask('leave'),
      close: () => {
        for (const serial of waiting.keys()) settle({ serial, error: 'the process has ended' });
      },
    };
  },
};
