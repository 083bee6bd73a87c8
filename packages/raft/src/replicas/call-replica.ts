import type { Member } from '@pact-journal/raft-core';
import { PeerCaller } from '@pact-journal/raft-grpc/internal/peers';
import { askForReport } from '../health/member-report.ts';

const TIMEOUT_MS = 2_000;

/** Implements `FoundingHost.knowsGroup`. Each call has its own connection, so that it uses the current DNS record. */
export async function askReplica(
  options: ConstructorParameters<typeof PeerCaller>[0],
  replica: Member,
): Promise<boolean> {
  const caller = new PeerCaller(options);
  const { signal } = new AbortController();
  try {
    const call = (_: unknown, data: Uint8Array): Promise<Uint8Array> =>
      caller.call(replica, data, TIMEOUT_MS, signal);
    return (await askForReport({ call }, replica.id, TIMEOUT_MS)).knowsGroup;
  } finally {
    caller.close();
  }
}
