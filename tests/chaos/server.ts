/** The target `server`: each register is one setting in a separate virtual cluster. */
import { isJournalClientError, JournalClient } from '../../packages/journal-client/src/index.ts';
import { serveArgs } from '../launcher/flags.ts';
import { ELECTION_TICKS, type Client, type Target } from './target.ts';

export const RAFT = { own: 8701, proxy: 8702 } as const;
export const GRPC = { own: 8703, proxy: 8704 } as const;
export const METRICS_PORT = 8705;
const GRPC_NOT_FOUND = 5;
const SETTING = 'fs.file-max';

export const server: Target = {
  // Members forward calls through the client port, so partitions cover it too.
  ports: [RAFT, GRPC],
  usesIpc: false,
  args({ id, directory, members, isNew, hostOf, tickMs, faults = 0 }) {
    const at = (member: number, port: number): string => `${hostOf(member)}:${port}`;
    const group = isNew
      ? members.filter((other) => other !== id).map((other) => `--join=${at(other, GRPC.proxy)}`)
      : members.map(
          (member) =>
            `--member=${member}=${at(member, RAFT.proxy)},${at(member, GRPC.proxy)},${at(member, METRICS_PORT)}`,
        );
    const [grpc, raft, metrics] = [at(id, GRPC.own), at(id, RAFT.own), at(id, METRICS_PORT)];
    return serveArgs({ id, dataDir: directory, grpc, raft, metrics }, [
      `--advertise-raft=${at(id, RAFT.proxy)}`,
      `--advertise-grpc=${at(id, GRPC.proxy)}`,
      ...group,
      `--heartbeat-interval=${tickMs}ms`,
      `--election-timeout=${tickMs * ELECTION_TICKS}ms`,
      '--drain-timeout=1s',
      // Short logs make members that were away need a snapshot. Each one adds files to the history, so a long run takes fewer.
      `--snapshot-interval-entries=${Math.max(100, 4 * faults)}`,
      '--retained-entries=10',
    ]);
  },
  connect: (_child, host) => clientOf(journalAt(`${host}:${GRPC.own}`)),
};

export const journalAt = (endpoint: string): JournalClient =>
  new JournalClient({
    endpoints: [endpoint],
    deadlineMs: 5000,
    channelOptions: { 'grpc.max_reconnect_backoff_ms': 100 },
  });

export function clientOf(journal: JournalClient): Client {
  return {
    read: async (vcluster, isStale) => {
      try {
        const { kernel } = await journal.config(
          { vcluster },
          { consistency: isStale ? 'local' : 'linearizable' },
        );
        return { value: Number(kernel[SETTING]) };
      } catch (error) {
        if (isJournalClientError(error) && error.grpcCode === GRPC_NOT_FOUND) return { value: 0 };
        throw error;
      }
    },
    write: async (vcluster, number, expected) => {
      const value = String(number);
      const previous = expected?.value === 0 ? null : String(expected?.value);
      try {
        await journal.commit(
          { vcluster },
          { kernel: { [SETTING]: expected === undefined ? value : { value, previous } } },
        );
        return true;
      } catch (error) {
        if (isJournalClientError(error) && error.validationCode === 'previousChanged') return false;
        throw error;
      }
    },
    view: async () => {
      const { leader_id: leader, applied_index: applied, members } = await journal.status();
      const voters = members.filter(({ role }) => role !== 'learner');
      return { leader, applied, members: members.map(({ id }) => id), voters: voters.map(({ id }) => id) };
    },
    remove: (id) => journal.removeMember(id),
    promote: (id) => journal.promoteMember(id),
    close: () => journal.close(),
  };
}
