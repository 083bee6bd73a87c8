/** `BootClient.subscribe` of the first release. */
import { timestampFromWire } from '@pact-journal/journal-proto';
import type { stream } from '@pact-journal/journal-proto';
import { changesConfiguration } from '@pact-journal/journal-state';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { backoffMs, pause } from '@pact-journal/utilities/internal/timing';
import { fromServiceError, isRetryable } from '../client/failures.ts';
import type { MemberConnections } from '../client/member-connections.ts';
import { BootStreamError } from '../errors.ts';
import type { UpdateKind } from '../wire/updates.ts';

/**
 * A key of the kind `kernel`, with path patterns that are separated by commas. Only `BootClient.subscribe` reports its
 * changes as `blacklist_change`.
 *
 * @deprecated Use the command `pact blacklist`.
 */
export const BLACKLIST_KEY = 'pact.drift.blacklist';

/** @deprecated Use `watch` of `@pact-journal/journal-client`. */
export interface SubscribeOptions {
  /** Default: no node. The subscriber then gets the updates of virtual clusters, and global ones. */
  readonly nodeId?: string;
  /** Default: the virtual cluster of the node. Without a node, all. */
  readonly vclusterId?: string;
  /** The first sequence, inclusive. */
  readonly fromSequence: number;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
}

/** @deprecated Use `watch` of `@pact-journal/journal-client`. */
export interface ConfigUpdate {
  readonly sequence: number;
  /** RFC 3339. */
  readonly timestamp: string;
  readonly kind: UpdateKind;
  /** An entry, a policy, or a list of patterns. */
  readonly payload: unknown;
}

const KINDS = {
  vclusterChange: 'vcluster_change',
  nodeChange: 'node_change',
  policyChange: 'policy_change',
  blacklistChange: 'blacklist_change',
} as const;

const CONNECT_TIMEOUT_MS = 20_000;

/** Returns the updates without a gap or a repetition. If a member fails, the next one continues. */
export async function* followUpdates(
  members: MemberConnections,
  { nodeId = '', vclusterId = '', fromSequence, signal }: SubscribeOptions,
): AsyncGenerator<ConfigUpdate, void> {
  let next = fromSequence;
  let failures = 0;
  const isAborted = (): boolean => signal?.aborted === true;
  for (let attempt = 0; !isAborted(); attempt += 1) {
    // It fails only if no member has answered, or if the signal is aborted.
    const member = await members.next(attempt, CONNECT_TIMEOUT_MS, signal).catch(() => undefined);
    if (member === undefined || isAborted()) continue;
    // This throws if the client is closed.
    const call = member.client.subscribeConfigUpdates(
      { nodeId, vclusterId, fromSequence: next },
      members.metadata(),
    );
    const cancel = (): void => call.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    try {
      for await (const message of call as AsyncIterable<stream.ConfigUpdate>) {
        if (message.sequence < next) continue;
        yield toUpdate(message);
        next = message.sequence + 1;
        failures = 0;
      }
    } catch (error) {
      if (isAborted()) return;
      const failure = fromServiceError(error, member.address);
      if (!isRetryable(failure)) throw failure;
      next = Math.max(next, failure.resumeFrom ?? 0);
    } finally {
      signal?.removeEventListener('abort', cancel);
      cancel();
    }
    failures += 1;
    const round = Math.ceil(failures / members.count);
    // If the signal is aborted, the loop ends.
    await pause(backoffMs(round, 40, 4_000), signal);
  }
}

function toUpdate({ sequence, timestamp, update }: stream.ConfigUpdate): ConfigUpdate {
  if (update === undefined) throw new BootStreamError('corrupt', `update ${sequence} has no kind`);
  const kind = KINDS[update.$case];
  const payload: unknown = JSON.parse(Buffer.from(update.value).toString('utf8'));
  const isEntry = kind === 'vcluster_change' || kind === 'node_change';
  const patterns = isEntry ? blacklistOf(payload as ConfigEntry) : undefined;
  const position = { sequence, timestamp: timestampFromWire(timestamp) };
  return patterns === undefined
    ? { ...position, kind, payload }
    : { ...position, kind: 'blacklist_change', payload: patterns };
}

/** Returns the patterns if the entry changes only {@link BLACKLIST_KEY}. */
function blacklistOf({ entry_type, state_delta }: ConfigEntry): readonly string[] | undefined {
  if (state_delta === null || !changesConfiguration(entry_type)) return undefined;
  const [item] = state_delta.kernel;
  if (item?.key !== BLACKLIST_KEY || Object.values(state_delta).flat().length > 1) return undefined;
  const text = item.action === 'Remove' ? '' : (item.value ?? '');
  return text
    .split(',')
    .map((pattern) => pattern.trim())
    .filter((pattern) => pattern !== '');
}
