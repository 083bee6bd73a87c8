import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { types } from 'node:util';
import { SHARED_BYTES_MAX } from '../calls/proposal-queue.ts';
import { Feed } from '../client/feed.ts';
import type { StartRaftOptions } from '../options.ts';
import { raiseVersion } from '../raise-version.ts';
import type { WithReplicas } from '../replicas/replica-options.ts';
import { startMember } from '../start-member.ts';
import { checkProposal } from './check-proposal.ts';
import { claimGuard } from './claim-guard.ts';
import { Coordination } from './coordination.ts';
import { GroupBuilder } from './create-group.ts';
import type { SharingOptions } from './create-group.ts';
import { SessionExpiry } from './session-expiry.ts';
import { LEVEL_COMMON, LEVEL_NEWEST } from './state/commands.ts';
import type { Answer } from './state/commands.ts';

/** Options of {@link startCoordination}. */
export interface StartCoordinationOptions
  extends Omit<StartRaftOptions<Answer>, 'stateMachine' | 'joinSplitRecords'>, SharingOptions {}

/** Starts a member of a group that shares locks, leaders, maps and cron jobs. Resolves before there is a majority. */
export async function startCoordination(
  options: StartCoordinationOptions | WithReplicas<StartCoordinationOptions>,
): Promise<Coordination> {
  const { sessionMs, onError, group: name = 'coordination', ...raftOptions } = options;
  const builder = new GroupBuilder({ sessionMs, onError });
  const feed = new Feed<Answer>();
  // A member that would refuse shared entries keeps its group from using them.
  const newest =
    (options.nodeOptions?.proposalMaxBytes ?? Infinity) < SHARED_BYTES_MAX ? LEVEL_COMMON : LEVEL_NEWEST;
  const started = await startMember({ ...raftOptions, group: name, stateMachine: builder.machine }, feed, {
    oldest: LEVEL_COMMON,
    newest,
  });
  const { member } = started;
  const isLeader = (): boolean => member.node.status().role === 'leader';
  const { group, sessions } = builder.build(started, nameOf(options.directory), isLeader);
  // The older group can grant the same locks, so they must not last until their lease expires.
  member.node.on('participationChange', ({ waiting }) => {
    if (waiting === 'duplicate') queueMicrotask(() => sessions.abandon());
  });
  const guardClaim = claimGuard(group, () => void member.node.transferLeadership().catch(() => undefined));
  const commonLevel = (): number => {
    const others = member.node.status().members.filter(({ id }) => id !== member.node.id);
    return Math.min(newest, ...others.map(({ id }) => started.levelOf(id)));
  };
  feed.admit = (entry) => guardClaim(checkProposal(entry, group.state.level, commonLevel));
  // Programs can reach the node, and its proposals do not pass the feed.
  const propose = member.node.propose.bind(member.node);
  member.node.propose = async (command, wait) => {
    const data = typeof command === 'string' ? Buffer.from(command) : command;
    return await propose(
      types.isUint8Array(data) ? checkProposal(data, group.state.level, commonLevel) : data,
      wait,
    );
  };
  feed.start(started);
  raiseVersion({
    node: member.node,
    levelOf: started.levelOf,
    current: () => group.state.level,
    newest,
    propose: (level) => group.propose({ type: 'raise', level }),
    describeLack: () => 'maps cannot write at full speed yet',
  });
  group.onChange((change) => {
    if (change.type === 'written') feed.polls.written();
    else if (change.type === 'restored') feed.polls.wakeAll();
    else if (change.type === 'granted')
      feed.applied(group.state.sessions.get(change.request.session)?.directory ?? '');
  });
  let leadership: AbortSignal | undefined;
  member.node.whileLeading(({ signal }) => (leadership = signal));
  const expiry = new SessionExpiry(group, builder.ttlMs, () => leadership?.aborted === false);
  return new Coordination({ member, group, sessions, expiry });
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
