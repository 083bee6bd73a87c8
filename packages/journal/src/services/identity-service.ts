/** IdentityService: the identity of the caller, and the readable names of authors. */
import { authorOf, type Caller } from '@pact-journal/journal-auth/internal/access';
import { isRole } from '@pact-journal/journal-auth/internal/helpers';
import { journal, timestampToWire } from '@pact-journal/journal-proto';
import type { JournalState } from '@pact-journal/journal-state';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { invalid } from '../rpc/errors.ts';
import type { JournalMember } from '../member/member.ts';

const methods = journal.IdentityServiceDefinition;
/** A timestamp cannot express later times. */
const LAST_MS = Date.UTC(9999, 11, 31);

export function identityService({ rpc, journal: state }: JournalMember): ServiceMethods<typeof methods> {
  return {
    whoAmI: rpc.unary(methods.whoAmI, (_request, { caller }) => described(caller)),
    listAuthorNames: rpc.unary(methods.listAuthorNames, () => {
      const { audit, entryCount } = state();
      const { names } = audit;
      const authors = names
        .capturePresent()
        .map(([principal]) => ({ principal, name: names.shown(principal) }));
      return { authors, entries: entryCount };
    }),
  };
}

function described(caller: Caller): journal.WhoAmIResponse {
  const author = authorOf(caller, '');
  if (author === undefined) return journal.WhoAmIResponse.create({ origin: 'none: authentication is off' });
  const { expiresAtMs } = caller;
  const identity = {
    principal: author.principal,
    principalType: author.principal_type,
    expiresAt: expiresAtMs > LAST_MS ? undefined : timestampToWire(new Date(expiresAtMs).toISOString()),
  };
  if (caller.kind !== 'user') {
    const origin = 'certificate or token of a compute node';
    return { ...identity, origin, roles: [{ role: author.role, origin }] };
  }
  const { name, origin = '', roleOrigins, noRoleReason } = caller;
  const roles = caller.roles.filter(isRole).map((role) => ({ role, origin: roleOrigins?.[role] ?? origin }));
  return { ...identity, name, origin, roles, warning: noRoleReason };
}

/** Returns the principal for the author in a filter, which can be a name. Throws if several authors have this name. */
export function principalFor(state: JournalState, author: string): string {
  const [principal = author, ...others] = state.audit.names.principalsOf(author);
  if (others.length === 0) return principal;
  const subjects = [principal, ...others].join(', ');
  throw invalid(`author: several authors have the name ${JSON.stringify(author)}: pass one of ${subjects}`);
}
