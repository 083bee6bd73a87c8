/** `pact-journal member rebuild`: replaces the state of a member with the leader's state. */
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { withJournal, withMember } from '../connection/journal.ts';
import { compareReplicas, responds } from './replicas.ts';
import { formatBytes } from '../output/tables.ts';

/** Time limits. Copying and loading a large state takes long. */
const REBUILD_MS = 60 * 60_000;
const COMPARE_MS = 10 * 60_000;

export async function rebuildMember(context: CliContext, id: number): Promise<void> {
  const { members, leader_id: leaderId } = await withJournal(context, (journal) => journal.status());
  const target = members.find((member) => member.id === id);
  if (target === undefined) throw new CliError('refused', `there is no member ${String(id)}`);
  const leader = members.find((member) => member.id === leaderId);
  if (leader === undefined)
    throw new CliError('unreachable', 'there is no leader to copy the state from: try again later');
  // Another member must not be rebuilt instead.
  if (!(await responds(context, target)))
    throw new CliError('unreachable', `member ${String(id)} does not answer: see "pact-journal status"`);
  const report = await withMember(context, target, (journal, at) =>
    journal.rebuildReplica({ ...at, deadlineMs: REBUILD_MS, attemptTimeoutMs: REBUILD_MS }),
  );
  const comparison = await compareReplicas(context, target, leader, COMPARE_MS);
  if (context.globals.json) context.out.json({ ...report, equal: comparison === 'equal' });
  else {
    context.out.line(
      `member ${String(id)} has restarted with the leader's state at log index ${String(report.index)} (${formatBytes(report.fetched_bytes)} fetched)`,
    );
  }
  if (comparison === 'differ') {
    throw new CliError(
      'damaged',
      `member ${String(id)} still differs from the leader because its log differs: replace it with a new member (member add-learner, member replace)`,
    );
  }
  if (comparison === 'not comparable')
    throw new CliError(
      'failed',
      `member ${String(id)} did not catch up with the leader: check its log messages`,
    );
}
