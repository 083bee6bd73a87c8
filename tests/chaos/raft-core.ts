/** The target `raft-core`: a plain `RaftNode`, whose members forward their writes. */
import { join } from 'node:path';
import { callThroughIpc } from './ipc.ts';
import type { MemberOptions } from './raft-core-member.ts';
import { ELECTION_TICKS, type Target } from './target.ts';

const PORT = { own: 8711, proxy: 8712 } as const;

export const raftCore: Target = {
  entry: join(import.meta.dirname, 'raft-core-member.ts'),
  ports: [PORT],
  usesIpc: true,
  args({ id, directory, members, isNew, hostOf, tickMs }) {
    const options: MemberOptions = {
      id,
      directory,
      isNew,
      listen: `${hostOf(id)}:${PORT.own}`,
      members: members.map((member) => ({ id: member, address: `${hostOf(member)}:${PORT.proxy}` })),
      port: PORT.proxy,
      timing: { tickIntervalMs: tickMs, electionTicks: ELECTION_TICKS },
    };
    return [JSON.stringify(options)];
  },
  connect(child) {
    const { ask, client } = callThroughIpc(child);
    return { ...client, add: (...args) => ask('add', ...args), handOver: () => ask('handOver') };
  },
};
