/** `pact-journal login`: gets a token from the OpenID provider of the journal. */
import { spawn } from 'node:child_process';
import type { Command } from 'commander';
import { providerOf } from '../../connection/auth-discovery.ts';
import { withLocalReads } from '../../connection/journal.ts';
import { providerError } from '../../connection/provider-errors.ts';
import { SavedLogins } from '../../connection/saved-logins.ts';
import type { CliContext } from '../../context.ts';
import { CliError, describeFailure, isRecord } from '../../errors.ts';

export function register(program: Command, context: CliContext): void {
  program
    .command('login')
    .description(
      'Log in with your browser. All commands for the same --endpoint then use the token until you log out, and renew it.',
    )
    .option('--device', 'show a code to enter in the browser of another machine')
    .action(async ({ device }: { readonly device?: true }) => {
      const { endpoints } = context.globals;
      const facts = await providerOf(context.globals);
      const { loginWithBrowser, loginWithCode } = await import('../../connection/openid.ts');
      const login = device === true ? withCode : withBrowser;
      const tokens = await login().catch((error: unknown) => {
        if (error instanceof CliError) throw error;
        throw new CliError('refused', `cannot log in at ${facts.idp_url}: ${providerError(error)}`, {
          cause: error,
        });
      });
      await tryToken(context, tokens.access_token);
      const logins = new SavedLogins(context.env);
      const { client_id, idp_url, issuer = idp_url } = facts;
      await logins.save({ endpoints, issuer, client_id, ...tokens });
      context.out.note(`logged in; the token is in ${logins.path}`);

      function withBrowser(): ReturnType<typeof loginWithBrowser> {
        return loginWithBrowser(facts, (url) => {
          context.out.note('Open this address in a browser on this machine, or use --device:');
          context.out.note(url);
          openBrowser(url, context);
        });
      }
      function withCode(): ReturnType<typeof loginWithCode> {
        return loginWithCode(facts, (url, code) => {
          context.out.note(`Open this address in any browser, and check the code ${code}:`);
          context.out.note(url);
        });
      }
    });
}

const UNAUTHENTICATED = 16;

/** Throws if the journal refuses the token. A missing role is only a warning, because the next token can have one. */
async function tryToken(context: CliContext, token: string): Promise<void> {
  const { env, out } = context;
  const { tokenFile: _other, ...globals } = context.globals;
  try {
    const { name, principal, roles, warning } = await withLocalReads(
      { env, globals: { ...globals, token } },
      (journal) => journal.whoAmI(),
    );
    const names = roles.map(({ role }) => role).join(', ') || 'no role';
    if (principal !== null) out.note(`you are ${name ?? principal} (${names})`);
    if (warning !== null) out.warn(warning);
  } catch (cause) {
    const code = isRecord(cause) ? cause['grpcCode'] : undefined;
    const { message } = describeFailure(cause);
    if (code === UNAUTHENTICATED)
      throw new CliError('refused', `the journal refuses the token of this login: ${message}`, { cause });
    out.warn(`cannot try the token: ${message}`);
  }
}

/** Opens the browser if the user has a desktop. Otherwise, the user opens the printed address. */
function openBrowser(url: string, { env }: CliContext): void {
  const hasDesktop = (env['DISPLAY'] ?? env['WAYLAND_DISPLAY'] ?? '') !== '';
  const program = process.platform === 'darwin' ? 'open' : hasDesktop ? 'xdg-open' : undefined;
  if (program === undefined) return;
  spawn(program, [url], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref();
}
