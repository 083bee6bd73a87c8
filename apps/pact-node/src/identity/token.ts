/** Finds the token of the administrator. It is never stored on the node. */
import { readFileSync } from 'node:fs';
import type { ProviderFacts } from '@pact-journal/journal-cli/internal/login';
import type { MemberList } from '../journal/members.ts';
import { ExitError, say } from '../messages.ts';

export async function findToken(file: string | undefined, members: MemberList): Promise<string> {
  const token = (file === undefined ? (process.env['PACT_TOKEN'] ?? '') : readToken(file)).replace(
    /\s/gu,
    '',
  );
  if (/[^!-~]/u.test(token)) throw new ExitError(2, `${file ?? 'PACT_TOKEN'} does not contain a token`);
  return token === '' ? logIn(members) : token;
}

function readToken(file: string): string {
  try {
    return readFileSync(file === '-' ? 0 : file, 'utf8');
  } catch {
    throw new ExitError(2, `cannot read ${file}`);
  }
}

async function logIn(members: MemberList): Promise<string> {
  const { body } = await members.request({ path: '/auth/discovery' });
  const facts = JSON.parse(body.toString()) as ProviderFacts;
  if ((facts.issuer ?? '') === '')
    throw new ExitError(
      2,
      'the journal has no login provider: run "ssh NODE pact-node commit PATH -m WHY --print | pact-journal node commit NODE" on your own machine, or pass --token-file FILE',
    );
  const { isRefusal, loginWithCode, providerError } =
    await import('@pact-journal/journal-cli/internal/login');
  let failure = 'the provider refuses the login';
  try {
    const tokens = await loginWithCode(facts, (url, code) => {
      failure = 'the login has failed';
      say(`to log in, open this address, and confirm the code ${code}:\n${url}`);
    });
    return tokens.access_token;
  } catch (error) {
    if (isRefusal(error)) throw new ExitError(3, `${failure}: ${providerError(error)}`);
    // The advice for the command line does not apply here.
    say(providerError(error).replace(': log in without --device', ''));
    const hasAnswered = error instanceof Error && error.name === 'CliError';
    const what = hasAnswered
      ? 'cannot log in with a code at this provider'
      : 'this node cannot reach the login provider';
    throw new ExitError(3, `${what}: pass --token-file FILE`);
  }
}
