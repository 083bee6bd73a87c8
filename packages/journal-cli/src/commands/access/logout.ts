/** `pact-journal logout`: forgets the token of `pact-journal login`. */
import type { Command } from 'commander';
import { providerError } from '../../connection/provider-errors.ts';
import { SavedLogins } from '../../connection/saved-logins.ts';
import type { CliContext } from '../../context.ts';

export function register(program: Command, context: CliContext): void {
  program
    .command('logout')
    .description(
      'Delete the token of `pact-journal login` for this --endpoint, and revoke it at the provider.',
    )
    .action(async () => {
      const removed = await new SavedLogins(context.env).remove(context.globals.endpoints);
      const { revoke } = await import('../../connection/openid.ts');
      for (const login of removed)
        await revoke(login).catch((error: unknown) => {
          context.out.warn(
            `${login.issuer} did not end the login, so it ends by itself: ${providerError(error)}`,
          );
        });
      context.out.note(removed.length > 0 ? 'logged out' : 'you were not logged in');
    });
}
