/** Root on the machine of a member, who needs no token. */
import { localRootPrincipal } from '@pact-journal/journal-state/internal/names';
import { ADMIN_ROLE } from './authorizer.ts';
import type { User } from './caller.ts';

/** Returns the caller for the local socket of a member. */
export function localRoot(memberId: number): User {
  return {
    kind: 'user',
    principal: localRootPrincipal(memberId),
    principalType: 'Human',
    roles: [ADMIN_ROLE],
    origin: `local socket of member ${String(memberId)}`,
    expiresAtMs: Number.MAX_SAFE_INTEGER,
  };
}
