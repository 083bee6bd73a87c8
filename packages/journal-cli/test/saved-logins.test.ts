import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SavedLogins } from '../src/connection/saved-logins.ts';

const LOGIN = {
  endpoints: ['head1:9443', 'head2:9443'],
  issuer: 'https://login.example.org',
  client_id: 'pact-cli',
  access_token: 'token',
  expires_at_ms: 0,
};

async function loggedIn() {
  const folder = await mkdtemp(join(tmpdir(), 'pact-logins-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const logins = new SavedLogins({ XDG_CONFIG_HOME: folder });
  await logins.save(LOGIN);
  return logins;
}

it('a login is used only if all endpoints belong to it, and only until the logout', async () => {
  const logins = await loggedIn();
  expect(await logins.find(['head2:9443'])).toEqual(LOGIN);
  expect(await logins.find(['head2:9443', 'elsewhere:9443'])).toBeUndefined();
  await logins.remove(['head1:9443']);
  expect(await logins.find(['head2:9443'])).toBeUndefined();
});

it('only its owner can read the file with the tokens', async () => {
  expect((await stat((await loggedIn()).path)).mode & 0o777).toBe(0o600);
});
