/** Admits the long polls of `pact-node`. */
import { status } from '@grpc/grpc-js';
import { HEADERS } from '@pact-journal/boot-files/internal/protocol';
import { statusOf } from '@pact-journal/boot-stream';
import { respondStatus, RpcError } from '@pact-journal/rpc-server';
import type { Access } from '@pact-journal/journal-auth/internal/access';
import type { ChangeWaits } from '../contacts/change-waits.ts';
import type { Contacts } from '../contacts/contacts.ts';
import type { Sessions } from '../enrollment/sessions.ts';
import type { NodeRequest } from '../host.ts';
import { nodeOf } from '../requests/node-paths.ts';

export interface HttpChangesOptions {
  readonly access: Access;
  readonly sessions: Pick<Sessions, 'open'>;
  readonly waits: ChangeWaits;
  readonly contacts: Pick<Contacts, 'polled'>;
  /** Answers a wait with the bundle of this node. */
  readonly sendBundle: (request: NodeRequest, nodeId: string) => void;
}

/** Returns false if the request is not for `/boot/NODE/changes`. */
export function serveChanges(
  request: NodeRequest,
  { access, sessions, waits, contacts, sendBundle }: HttpChangesOptions,
): boolean {
  const { address, identity } = request;
  const nodeId = nodeOf(request, '/changes');
  if (nodeId === undefined) return false;
  try {
    access.authorizeBoot({ method: 'StreamBootConfig', nodeId, vclusterId: '', identity, address });
    // The request says what the node has applied.
    if (identity?.kind === 'user')
      throw new RpcError(
        status.PERMISSION_DENIED,
        'only the node can wait for its changes: use its certificate',
      );
  } catch (error) {
    respondStatus(request, statusOf(error));
    return true;
  }
  if (request.closed) return true;
  request.onceClosed(sessions.open(nodeId));
  contacts.polled(nodeId);
  request.onceClosed(() => contacts.polled(nodeId));
  const wantsBundle = request.header(HEADERS.answer) === 'bundle';
  void waits.serve(request, nodeId, {
    sendBundle: wantsBundle ? () => sendBundle(request, nodeId) : undefined,
    // The node's certificate shows that no proxy ends its connection.
    getsPings: identity?.kind === 'node' && request.connection?.isHttp1 !== true,
  });
  return true;
}
