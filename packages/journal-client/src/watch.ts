/** Follows the journal, also after interruptions. */
import { status } from '@grpc/grpc-js';
import type { Metadata } from '@grpc/grpc-js';
import { FOLLOWS_KEY, stream, timestampFromWire } from '@pact-journal/journal-proto';
import { entrySeq, mountFromText } from '@pact-journal/journal-state';
import type {
  ConfigEntry,
  EntrySeq,
  StateDelta,
  Timestamp,
  VClusterPolicy,
  EntryWrites,
} from '@pact-journal/journal-state';
import { backoffMs, pause } from '@pact-journal/utilities/internal/timing';
import type { Calls } from './calls.ts';
import { isJournalClientError, JournalClientError } from './errors.ts';
import type { WatchOptions } from './options.ts';

/** A change that {@link JournalClient.watch} returns. It has one of `entry`, `policy` and `blacklist`. */
export interface WatchedChange {
  readonly sequence: EntrySeq;
  readonly timestamp: Timestamp;
  /** For a rollback, `state_delta` contains the new values. It is null if they are too large for a message. A watch without a node also gets `written`. */
  readonly entry?: ConfigEntry & { readonly written?: EntryWrites };
  /** The new policy of the virtual cluster. */
  readonly policy?: VClusterPolicy;
  /** The new patterns of the drift blacklist. */
  readonly blacklist?: readonly string[];
}

/** The position in the journal. `follows`: the hash of the entry before it, if it is known. */
export interface WatchStart {
  readonly next: number;
  readonly follows: string | undefined;
}

const { subscribeConfigUpdates } = stream.BootConfigServiceDefinition;
const DOING = 'watching the journal';
/** The first change can take any time. This is the longest time of a timer in Node. */
const NO_TIMEOUT_MS = 2 ** 31 - 1;
/** How long one search for a server takes. Then the next one begins. */
const SEARCH_MS = 5_000;

export async function* followChanges(
  calls: Calls,
  target: { readonly nodeId: string; readonly vclusterId: string },
  start: WatchStart,
  { signal, onInterruption }: WatchOptions,
): AsyncGenerator<WatchedChange, void> {
  let { next, follows } = start;
  for (let failures = 1; !isAborted(signal); failures += 1) {
    const subscription = { wasAccepted: false };
    const call = {
      doing: DOING,
      repeat: 'read',
      // `fromSequence` keeps the order.
      consistency: 'local',
      deadlineMs: SEARCH_MS,
      attemptTimeoutMs: NO_TIMEOUT_MS,
      ...(signal === undefined ? {} : { signal }),
      /** Read for each attempt. */
      get headers(): Readonly<Record<string, string>> {
        return follows === undefined ? {} : { [FOLLOWS_KEY]: follows };
      },
      onHeaders: (headers: Metadata) => {
        subscription.wasAccepted = true;
        follows ??= headers.get(FOLLOWS_KEY)[0]?.toString();
      },
    } as const;
    try {
      const request = { ...target, fromSequence: next };
      for await (const update of calls.stream(subscribeConfigUpdates, request, call)) {
        if (update.sequence < next) continue;
        calls.position.saw({ entries: update.sequence + 1 });
        yield changeOf(update);
        next = update.sequence + 1;
        follows = update.hash;
        failures = 0;
      }
    } catch (cause) {
      if (isAborted(signal)) return;
      const error = isTemporary(cause)
        ? new JournalClientError('unreachable', cause.message, { cause })
        : cause;
      // The server ends a stream when its token expires. If it refuses the next token too, the loop ends.
      const hasExpired = subscription.wasAccepted && isUnauthenticated(error);
      if (!isJournalClientError(error) || !(error.retryable || hasExpired)) throw error;
      if (error.grpcCode === Number(status.ABORTED)) {
        const reason = `${error.message}; read the configuration again`;
        throw new JournalClientError('refused', reason, { cause: error, grpcCode: error.grpcCode });
      }
      if (!hasExpired) onInterruption?.(error);
    }
    await pause(backoffMs(Math.max(1, failures)), signal);
  }
}

const isUnauthenticated = (error: unknown): boolean =>
  isJournalClientError(error) && error.grpcCode === Number(status.UNAUTHENTICATED);

/** Returns true if the function for tokens has failed, but can succeed later. */
const isTemporary = (error: unknown): error is Error =>
  !isJournalClientError(error) && error instanceof Error && 'retryable' in error && error.retryable === true;

/** A function, because TypeScript would otherwise assume that the value does not change. */
const isAborted = (signal: AbortSignal | undefined): boolean => signal?.aborted === true;

function changeOf({ sequence, timestamp, update }: stream.ConfigUpdate): WatchedChange {
  const change = { sequence: entrySeq(sequence), timestamp: timestampFromWire(timestamp) };
  const payload: unknown = JSON.parse(Buffer.from(update?.value ?? []).toString('utf8') || 'null');
  switch (update?.$case) {
    case 'policyChange':
      return { ...change, policy: payload as VClusterPolicy };
    case 'blacklistChange':
      return { ...change, blacklist: payload as readonly string[] };
    case 'vclusterChange':
    case 'nodeChange':
      return { ...change, entry: entryOf(payload as ConfigEntry) };
    case undefined:
      throw new JournalClientError('malformed', `${DOING}: change ${String(sequence)} has no kind`);
  }
}

/** Compute nodes get mounts as texts. Returns them as the journal has them. */
function entryOf(entry: ConfigEntry): ConfigEntry {
  const delta: StateDelta | null = entry.state_delta;
  if (delta === null) return entry;
  return { ...entry, state_delta: { ...delta, mounts: delta.mounts.map(mountFromText) } };
}
