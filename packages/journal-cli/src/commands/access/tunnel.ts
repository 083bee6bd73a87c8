/** `pact-journal tunnel`: lets programs use a secured journal that have no TLS or know only one member. */
import { once } from 'node:events';
import type { Command } from 'commander';
import { isLoopback, parseAddress, type Address } from '@pact-journal/rpc-server/internal/network';
import { tlsOptions } from '../../connection/channel.ts';
import { Tunnel } from '../../connection/tunnel.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { untilInterrupted } from '../../interruption.ts';

const DEFAULT_LISTEN = '127.0.0.1:9443';

export function register(program: Command, context: CliContext): void {
  program
    .command('tunnel')
    .description(
      'Listen on this machine, and forward all connections to a member of the journal that responds. Adds TLS for programs that ' +
        'have none. Tokens and the certificates of programs with TLS pass unchanged.',
    )
    .option('--listen <host:port>', 'loopback address for the programs', DEFAULT_LISTEN)
    .addHelpText('after', '\nExample: pact-journal tunnel --endpoint 10.0.0.1:9443,10.0.0.2:9443 --ca ca.pem')
    .action(async ({ listen }: { readonly listen: string }) => {
      const { endpoints, tls } = context.globals;
      if (tls?.cert !== undefined)
        throw new CliError(
          'usage',
          '--cert: every user of this machine could use the certificate through the tunnel: omit it',
        );
      const address = loopback(listen);
      const tunnel = new Tunnel({
        endpoints: endpoints.map(target),
        tls: (await tlsOptions(tls ?? { ca: undefined, cert: undefined, key: undefined })) ?? {},
        onProblem: (problem) => {
          context.out.note(problem);
        },
      });
      await tunnel.listen(address).catch((error: unknown) => {
        const reason = error instanceof Error ? error.message : String(error);
        throw new CliError('usage', `--listen: cannot listen on ${listen}: ${reason}`, { cause: error });
      });
      context.out.line(`${listen} forwards to ${endpoints.join(', ')}`);
      await untilInterrupted(async (signal) => {
        await once(signal, 'abort');
      });
      tunnel.close();
    });
}

function loopback(text: string): Address {
  const address = parseAddress(text);
  if (address !== undefined && isLoopback(address.host)) return address;
  throw new CliError('usage', `--listen: ${text} is not a loopback address: use 127.0.0.1:PORT`);
}

function target(endpoint: string): Address {
  const address = parseAddress(endpoint);
  if (address !== undefined) return address;
  throw new CliError('usage', `--endpoint: ${endpoint} has no TLS: pass HOST:PORT`);
}
