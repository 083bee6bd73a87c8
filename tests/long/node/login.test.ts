/** `pact-node commit` and `pact-journal login --device` log in at the same providers. */
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { startCli } from '../../support/server/run-cli.ts';
import { browse } from '../../support/server/browser.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image, PACT_NODE } from '../../system/node/image.ts';

let cluster: SecuredCluster;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: ['n1'], days: 3 });
  await admin(cluster, 'node', 'assign', 'n1', 'a', '--create');
});
beforeEach(() => {
  cluster.provider.fault = undefined;
});
afterAll(() => cluster.stop());

/** Returns the exit status and the messages of each client, with the node first. */
async function logInWithBoth(program = 'sh', args = [PACT_NODE]): Promise<readonly string[]> {
  const image = new Image(cluster, 'n1');
  expect(await image.run('apply')).toMatchObject({ code: 0 });
  image.put('/etc/issue', image.root);
  const journal = ['--endpoint', cluster.only.grpc, '--ca', cluster.file('server-ca.pem')];
  const commands = [
    spawn(program, [...args, 'commit', '--root', image.root, '/etc/issue', '-m', 'why']),
    startCli(['login', '--device', ...journal], { env: { XDG_CONFIG_HOME: image.at('/home') } }),
  ];
  return Promise.all(
    commands.map(async (command) => {
      const closed = once(command, 'close');
      const lines: string[] = [];
      for await (const line of createInterface(command.stderr)) {
        lines.push(line);
        if (line.startsWith(cluster.provider.issuer)) await browse(line, 'pact-ops-a');
      }
      await closed;
      return [command.exitCode, ...lines].join(' ');
    }),
  );
}

/** Answers the POST requests in place of the provider. */
function answerForms(answer: (form: URLSearchParams) => object): void {
  cluster.provider.fault = (response, proceed) => {
    if (response.req.method !== 'POST') return proceed();
    void text(response.req).then((form) => {
      const body = answer(new URLSearchParams(form));
      response.writeHead('error' in body ? 400 : 200, { 'content-type': 'application/json' });
      response.end(JSON.stringify(body));
    });
  };
}

it('the administrator logs in with a code', async () => {
  for (const result of await logInWithBoth()) expect(result).toMatch(/^0 /u);
});

it('the login needs no executable memory, which SELinux can forbid', async () => {
  const [node] = await logInWithBoth(process.execPath, ['--jitless', join(PACT_NODE, '../../pact-node.cjs')]);
  expect(node).toMatch(/^0 /u);
});

it('a provider can require PKCE for a code, as Keycloak does', async () => {
  const access_token = await cluster.provider.token({ pact_role: ['pact-ops-a'] });
  answerForms((form) => {
    const page = { user_code: 'AB-CD', verification_uri: 'https://example.org', expires_in: 60, interval: 1 };
    if (form.get('code_challenge_method') === 'S256')
      return { ...page, device_code: form.get('code_challenge') };
    const isProven = form.get('device_code') === hash('sha256', form.get('code_verifier') ?? '', 'base64url');
    return isProven ? { access_token, token_type: 'Bearer' } : { error: 'invalid_request' };
  });
  for (const result of await logInWithBoth()) expect(result).toMatch(/^0 .*AB-CD/u);
});

it('a refusal shows the description of the provider', async () => {
  answerForms(() => ({ error: 'unauthorized_client', error_description: 'codes are off' }));
  expect(await logInWithBoth()).toEqual([
    '3 pact-node: the provider refuses the login: unauthorized_client: codes are off',
    expect.stringMatching(/^[1-9].*unauthorized_client: codes are off/u),
  ]);
});

it('a node that cannot reach the provider asks for a token', async () => {
  cluster.provider.fault = (response) => response.destroy();
  const [node] = await logInWithBoth();
  expect(node).toMatch(/^3 .*this node cannot reach the login provider: pass --token-file FILE$/u);
});
