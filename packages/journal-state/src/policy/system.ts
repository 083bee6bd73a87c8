import type { ComputeNodeId, Identity } from '../types.ts';

/** The journal itself, as the author of entries that end a TTL or an approval. */
export const SYSTEM_IDENTITY: Identity = Object.freeze({
  principal: 'system:journal',
  principal_type: 'Service',
  role: 'system',
});

/** The author of what a compute node does itself. */
export function identityOfNode(nodeId: ComputeNodeId): Identity {
  return { principal: `node:${nodeId}`, principal_type: 'Agent', role: 'pact-agent' };
}

/** Returns true if the author is the journal itself, as at the end of a TTL. */
export function isSystem({ principal, principal_type }: Identity): boolean {
  return principal === SYSTEM_IDENTITY.principal && principal_type === 'Service';
}
