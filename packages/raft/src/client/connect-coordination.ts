import { RaftError } from '@pact-journal/raft-core';
import type { StateMachine } from '@pact-journal/raft-core';
import { PeerCaller } from '@pact-journal/raft-grpc/internal/peers';
import { ProposalQueue } from '../calls/proposal-queue.ts';
import { SharedReads } from '../calls/shared-reads.ts';
import { checkNames, refuse } from '../checks.ts';
import { CoordinationClient } from '../coordination/coordination-client.ts';
import { GroupBuilder } from '../coordination/create-group.ts';
import type { SharingOptions } from '../coordination/create-group.ts';
import type { Answer } from '../coordination/state/commands.ts';
import { OutageReport } from '../group-reports.ts';
import { securityOf, withAdvice } from '../network/security.ts';
import { checkConnection, CONNECTION_OPTIONS } from '../options.ts';
import type { ConnectionOptions } from '../options.ts';
import { ProposalFilter } from '../proposal-filter.ts';
import type { WithReplicas } from '../replicas/replica-options.ts';
import { STOP_PATIENCE_MS } from '../start-member.ts';
import { CLIENT_ID } from './feed-protocol.ts';
import { FeedReader } from './feed-reader.ts';

/** Options of {@link connectCoordination}. */
export interface ConnectCoordinationOptions extends ConnectionOptions, SharingOptions {}

const POLL_MAX_MS = 1_000;
const POLLS_PER_SESSION = 10;

/**
 * Uses the locks, leaders, maps and cron jobs of a group without being a member. A client needs no id, no directory and no
 * port. It keeps a copy of all maps in memory. Resolves before it has reached the group.
 */
export async function connectCoordination(
  options: ConnectCoordinationOptions | Omit<WithReplicas<ConnectCoordinationOptions>, 'id'>,
): Promise<CoordinationClient> {
  checkNames('connectCoordination', options, { ...CONNECTION_OPTIONS, sessionMs: true, onError: true });
  const {
    members,
    group: clusterId,
    maxQueuedBytes,
    warn,
  } = checkConnection({ ...options, group: options.group ?? 'coordination' });
  if (members.length === 0) refuse('members', 'it needs the address of at least one member');
  const builder = new GroupBuilder(options);
  const security = await securityOf(options);
  const client = globalThis.crypto.randomUUID();
  const filter: ProposalFilter<Answer> = new ProposalFilter(
    builder.machine,
    (proposal, entry, result) => queue.applied(proposal, entry, result),
    () => queue.restored(),
  );
  // A member with TLS closes a connection without it, which looks like any other failure.
  const isPlain = options.tls === undefined && options.secret === undefined;
  const explain = (): string =>
    reader.explain(isPlain ? ['if the members have the option secret or tls, this client needs it too'] : []);
  const outage = new OutageReport(explain, warn);
  const end = (error: RaftError): void => {
    reader.stop(error);
    queue.close(error);
    outage.note(true);
  };
  const reader: FeedReader = new FeedReader({
    client,
    members,
    caller: new PeerCaller({ id: CLIENT_ID, clusterId, ...security }),
    machine: filter as StateMachine<Answer | undefined>,
    pollMs: Math.min(POLL_MAX_MS, builder.ttlMs / POLLS_PER_SESSION),
    advise: (reason) => withAdvice(reason, options),
    onLeader: (isKnown) => {
      outage.note(isKnown);
      if (isKnown) queue.repeat();
    },
    onFatal: (error) => {
      end(error);
      group.report('this client', error);
    },
  });
  const queue: ProposalQueue<Answer> = new ProposalQueue(
    { deliver: (batch) => reader.deliver(batch), explain, hasApplied: (each) => filter.hasApplied(each) },
    client,
    maxQueuedBytes,
  );
  const reads = new SharedReads(() => reader.read(), explain);
  const { group, sessions } = builder.build({ queue, reads, explain, warn }, client, () => false);
  outage.note(false);
  void reader.run();
  return new CoordinationClient(group, sessions, async (signal) => {
    await queue.emptied(STOP_PATIENCE_MS, signal);
    end(new RaftError('stopped', 'this client was stopped'));
  });
}
