/** The target `library`: the registers are the keys of a shared map. */
import { join } from 'node:path';
import type { StartCoordinationOptions } from '../../packages/raft/src/index.ts';
import { callThroughIpc } from './ipc.ts';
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
    const { ask, client } = callThroughIpc(child);
    return { ...client, increment: (counter) => ask('increment', counter), leave: () => ask('leave') };
  },
};
