import type { RaftMember } from '@pact-journal/raft';
import { Counter, Gauge, Registry } from 'prom-client';

/** Returns a function that renders the metrics of a member for Prometheus. */
export function createMetrics<Result>(member: RaftMember<Result>): () => Promise<string> {
  const registry = new Registry();
  const gauge = (name: string, help: string): Gauge => new Gauge({ name, help, registers: [registry] });
  const ready = gauge('raft_ready', '1 if this replica can serve.');
  const tolerated = gauge('raft_tolerated_failures', 'Voters that can still fail. Alert if it stays 0.');
  const voters = gauge('raft_voters', 'Members that vote.');
  const leader = gauge('raft_is_leader', '1 on the leader.');
  const unapplied = gauge('raft_unapplied_entries', 'Committed entries that this replica has not applied.');
  const changes = new Counter({
    name: 'raft_leader_changes_total',
    help: 'New leaders that this replica has seen.',
    registers: [registry],
  });
  member.node.on('leaderChange', ({ leaderId }) => changes.inc(leaderId === 0 ? 0 : 1));
  return async () => {
    const { isReady, toleratedFailures } = await member.health();
    const { confState, role, commitIndex, appliedIndex } = member.node.status();
    ready.set(Number(isReady));
    tolerated.set(toleratedFailures);
    voters.set(confState.voters.length);
    leader.set(Number(role === 'leader'));
    unapplied.set(commitIndex - appliedIndex);
    return await registry.metrics();
  };
}
