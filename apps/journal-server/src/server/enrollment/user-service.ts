/** UserService: revokes the certificates of users. */
import { identityFromWire, journal } from '@pact-journal/journal-proto';
import { certifiedName } from '@pact-journal/journal-state/internal/names';
import { notPossible, type ServiceMethods } from '@pact-journal/journal/internal/member';
import type { ServerMember } from '../member.ts';

const methods = journal.UserServiceDefinition;

export function userService({ rpc, writer }: ServerMember): ServiceMethods<typeof methods> {
  return {
    revokeUser: rpc.write(methods.revokeUser, async ({ name, message, author: claimed }, context) => {
      const author = context.author ?? identityFromWire(claimed);
      // The connection would end before the response, so the caller could not see the result.
      if (certifiedName(author.principal) === name)
        throw notPossible(
          `${name} is your own name: use a certificate with another name, or run the command with sudo on a member`,
        );
      const command = { type: 'RevokeUser', author, name, ...(message && { message }) } as const;
      const { sequence } = await writer.submit(command, context.requestId);
      return { sequence };
    }),
  };
}
