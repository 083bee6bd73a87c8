/** UserService: revokes the certificates of users. */
import { identityFromWire, journal } from '@pact-journal/journal-proto';
import { certifiedName, certifiedPrincipal } from '@pact-journal/journal-state/internal/names';
import { notPossible, type ServiceMethods } from '@pact-journal/journal/internal/member';
import type { FleetHost } from '../host.ts';
import { endChangesOf, queuedBehind, rolloutsBy } from './revoked-changes.ts';

const methods = journal.UserServiceDefinition;

export function userService(member: FleetHost): ServiceMethods<typeof methods> {
  const { rpc, writer } = member;
  return {
    revokeUser: rpc.write(methods.revokeUser, async ({ name, message, author: claimed }, context) => {
      const author = context.author ?? identityFromWire(claimed);
      // The connection would end before the response, so the caller could not see the result.
      if (certifiedName(author.principal) === name)
        throw notPossible(
          `${name} is your own name: use a certificate with another name, or run the command with sudo on a member`,
        );
      const command = { type: 'RevokeUser', author, name, ...(message && { message }) } as const;
      const principal = certifiedPrincipal(name);
      const earlier = rolloutsBy(member.journal(), principal);
      const queued = queuedBehind(member.journal(), earlier);
      const { sequence } = await writer.submit(command, context.requestId);
      return {
        sequence,
        unfinished: { texts: [...(await endChangesOf(member, { author, earlier, principal, queued }))] },
      };
    }),
  };
}
