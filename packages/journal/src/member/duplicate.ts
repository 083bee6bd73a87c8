/** Keeps a member from serving a journal that was founded by mistake, next to an older one. */
import { localRoot, type Caller } from '@pact-journal/journal-auth/internal/access';
import type { RaftNode } from '@pact-journal/raft-core';
import type { IncomingCall } from '@pact-journal/rpc-server';

/** Returns why a call is refused, or undefined. Root can still read through the local socket, to rescue commits. */
export function watchDuplicate(
  node: Pick<RaftNode<unknown>, 'id' | 'on' | 'status'>,
): (call?: IncomingCall) => string | undefined {
  let { waiting } = node.status().participation;
  node.on('participationChange', (change) => ({ waiting } = change));
  return (call) => {
    if (waiting !== 'duplicate') return undefined;
    const caller = call?.identity as Caller | undefined;
    if (caller?.kind === 'user' && caller.origin === localRoot(node.id).origin) return undefined;
    return `member ${String(node.id)} has stopped serving, because other members have an older journal`;
  };
}
