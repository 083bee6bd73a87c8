import type { Identity } from '../types.ts';

/** The journal itself, as the author of entries that end a TTL or an approval. */
export const SYSTEM_IDENTITY: Identity = Object.freeze({
  principal: 'system:journal',
  principal_type: 'Service',
  role: 'system',
});

export function isSystem({ principal, principal_type }: Identity): boolean {
  return principal === SYSTEM_IDENTITY.principal && principal_type === 'Service';
}
