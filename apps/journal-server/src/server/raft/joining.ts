/** Adds a new, empty member to a running cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Metadata, status, type ServiceError } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { Member } from '@pact-journal/raft-core';
import { peerTarget } from '@pact-journal/raft-grpc/internal/peers';
import { AUTH_REASON_KEY } from '@pact-journal/journal-auth/internal/wire';
import type { AuthReason } from '@pact-journal/journal-auth/internal/access';
import type { MemberChannel } from '@pact-journal/journal-auth/internal/tls';
import { RepeatLog } from '@pact-journal/journal-auth/internal/helpers';
import { formatAddress, type Address } from '../../config/index.ts';
import { isServerError, ServerError } from '../lifecycle/errors.ts';
import type { Logger } from '../lifecycle/log.ts';
import { raftMember } from './members.ts';

const CALL_TIMEOUT_MS = 5_000;
const RETRY_MS = 1_000;

type Cluster = journal.ClusterServiceClient;
/** Repeating the request does not help after these errors. */
const FINAL: ReadonlySet<status> = new Set([
  status.INVALID_ARGUMENT,
  status.FAILED_PRECONDITION,
  status.PERMISSION_DENIED,
  status.UNAUTHENTICATED,
]);

export interface Joiner {
  readonly addresses: readonly Address[];
  /** Returns the connection options for the client port of a member. */
  readonly channel: () => MemberChannel;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Returns the members of the cluster. Repeats the request until one address responds or the signal aborts. */
export async function askForMembers(joiner: Joiner): Promise<readonly Member[]> {
  return untilAnswered(joiner, 'requesting the members', async (client) => {
    const { members } = await call<journal.ListMembersResponse>((metadata, options, done) =>
      client.listMembers({}, metadata, options, done),
    );
    return members.map(({ id, raft, grpc, metrics }) => raftMember(id, raft, grpc, metrics, ''));
  });
}

/**
 * Adds this member as a learner. If it is already a member, it was reinstalled, and gets its data from the others.
 * Throws {@link ServerError} `refused` if the cluster refuses it, or if another machine has its id.
 */
export async function askToJoin(joiner: Joiner, self: Member): Promise<void> {
  const request = {
    id: self.id,
    raft: self.address,
    grpc: self.attributes['grpc'] ?? '',
    metrics: self.attributes['metrics'] ?? '',
    autoPromote: false,
  };
  await untilAnswered(joiner, 'requesting to join', async (client) => {
    const { members } = await call<journal.ListMembersResponse>((metadata, options, done) =>
      client.listMembers({}, metadata, options, done),
    );
    const known = members.find(({ id }) => id === self.id);
    if (known === undefined) {
      await call<journal.AddLearnerResponse>((metadata, options, done) =>
        client.addLearner(request, metadata, options, done),
      );
    } else if (known.raft !== self.address) {
      const where = `the cluster already has a member ${String(self.id)} at ${known.raft}`;
      throw new ServerError('refused', `${where}: use a new --node-id`);
    }
  });
}

async function untilAnswered<Answer>(
  joiner: Joiner,
  doing: string,
  ask: (client: Cluster) => Promise<Answer>,
): Promise<Answer> {
  const { addresses, log, signal } = joiner;
  const lines = new RepeatLog(log);
  for (;;) {
    for (const address of addresses) {
      signal.throwIfAborted();
      const endpoint = formatAddress(address);
      const { credentials, options } = joiner.channel();
      const client = new journal.ClusterServiceClient(peerTarget(endpoint), credentials, options);
      const close = (): void => {
        client.close();
      };
      signal.addEventListener('abort', close);
      try {
        const answer = await ask(client);
        lines.close();
        return answer;
      } catch (error) {
        if (isServerError(error)) throw error;
        const { code, details } = serviceError(error);
        if (code !== undefined && FINAL.has(code) && !isOfUnsetClock(error))
          throw new ServerError('refused', `${endpoint} refuses this member: ${details}`, {
            cause: error,
          });
        lines.warn(`${endpoint} ${details}`, { endpoint, reason: details }, `${doing}: no response yet`);
      } finally {
        signal.removeEventListener('abort', close);
        close();
      }
    }
    await sleep(RETRY_MS, undefined, { signal });
  }
}

/** Returns true if the certificate is only invalid because the clock of that member is not set yet. */
function isOfUnsetClock(error: unknown): boolean {
  const metadata = error instanceof Error && 'metadata' in error ? error.metadata : undefined;
  const reason: AuthReason = 'certificateNotYetValid';
  return metadata instanceof Metadata && metadata.get(AUTH_REASON_KEY).includes(reason);
}

type Callback<Response> = (error: ServiceError | null, response: Response) => void;

function call<Response>(
  start: (metadata: Metadata, options: { readonly deadline: Date }, done: Callback<Response>) => unknown,
): Promise<Response> {
  return new Promise((resolve, reject) => {
    start(new Metadata(), { deadline: new Date(Date.now() + CALL_TIMEOUT_MS) }, (error, response) => {
      if (error !== null) reject(error);
      else resolve(response);
    });
  });
}

function serviceError(error: unknown): { readonly code: status | undefined; readonly details: string } {
  if (!(error instanceof Error)) return { code: undefined, details: String(error) };
  const code = 'code' in error && typeof error.code === 'number' ? error.code : undefined;
  return {
    code,
    details: 'details' in error && typeof error.details === 'string' ? error.details : error.message,
  };
}
