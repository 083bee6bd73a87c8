/** People look at a secured journal with a real browser, after a login at a real OpenID provider. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { findBarriers, launchBrowser, type Browser, type Page } from '../../../apps/console/browser.mjs';
import { ALARM_CODES } from '../../../apps/journal-server/src/server/alarms/alarms.ts';
import { anInventory, postAs, SSL_FIX } from '../../support/server/inventories.ts';
import { People } from '../../support/server/people.ts';
import { isInstalled, needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const VIEWS = {
  cluster: 'Member 1',
  log: 'vm.swappiness',
  'log?show=changes': 'waits for approval',
  vclusters: 'climate',
  nodes: 'node-1',
  'nodes?condition=silent': 'no contact since',
  'config?node=node-1': 'no contact since',
  'config?node=node-1&keys=all': 'vm.swappiness',
  updates: '<b>ssh</b>',
  boots: 'Boots per second',
  timeline: 'Enter the name of a compute node',
  audit: 'No operation matches',
  'runbook?alarm=noLeader': 'A member is cut off',
};

let cluster: SecuredCluster;
let browser: Browser;
let people: People;

beforeEach((context) => {
  needs(context, 'chromium');
});
beforeAll(async () => {
  if (!isInstalled('chromium')) return;
  cluster = await SecuredCluster.start();
  people = await People.of(cluster, { admin: ['pact-platform-admin'], viewer: ['pact-viewer-ml'] });
  await people.done('admin', 'set', 'kernel', 'vm.swappiness', '10', '--vcluster', 'ml', '--create');
  await people.done('admin', 'set', 'kernel', 'vm.secret', '1', '--vcluster', 'climate', '--create');
  await people.done('admin', 'node', 'assign', 'node-1', 'ml');
  await people.done('admin', 'node', 'assign', 'node-2', 'climate', '--create');
  await people.done('admin', 'group', 'set', 'rack1', 'node-1,node-2', '--create');
  const site = cluster.file('site');
  await mkdir(site);
  await writeFile(`${site}/site.toml`, 'name = "hpc"\n[global.kernel]\nvm.dirty_ratio = 15\n');
  await people.done('admin', 'apply', site, '-m', 'first site');
  const strict = ['--set', 'two_person_approval=true', '--set', 'emergency_window_seconds=1'];
  await people.done('admin', 'policy', 'set', 'climate', ...strict);
  await people.done('admin', 'set', 'kernel', 'vm.secret', '2', '--vcluster', 'climate');
  await people.done('admin', 'emergency', 'start', '--vcluster', 'climate', '-m', 'fan failure');
  await postAs(cluster, 'node-1', anInventory({ pending: [SSL_FIX], awaitsRestart: ['<b>ssh</b>'] }));
  browser = await launchBrowser();
}, 300_000);
afterAll(async () => {
  if (!isInstalled('chromium')) return;
  await browser.close();
  await cluster.stop();
});

/** Opens the console, and logs in. The provider of the tests uses the name as the role. */
async function loggedIn(name: string): Promise<Page> {
  const page = await (await browser.newContext()).newPage();
  page.setDefaultTimeout(100_000);
  await page.goto(`http://${cluster.only.metrics}/#/log`);
  await page.getByRole('button', { name: 'Log in with the OpenID provider' }).click();
  await page.fill('input[name=login]', name);
  await page.fill('input[name=password]', 'any');
  await page.press('input[name=password]', 'Enter');
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('Log out').waitFor();
  return page;
}

it('everyone can use all views, in light and dark, and on a phone', async () => {
  const page = await loggedIn('pact-platform-admin');
  // The login leads back to the view, and its address contains no secret.
  expect(page.url()).toBe(`http://${cluster.only.metrics}/#/log`);
  for (const [view, content] of Object.entries(VIEWS)) {
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.emulateMedia({ colorScheme: 'light' });
    await page.goto(`http://${cluster.only.metrics}/#/${view}`);
    await page.getByText(content).first().waitFor();
    expect(await findBarriers(page), `${view}, light`).toEqual([]);
    await page.emulateMedia({ colorScheme: 'dark' });
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await findBarriers(page), `${view}, dark, on a phone`).toEqual([]);
    const width = await page.evaluate('document.documentElement.scrollWidth');
    expect(width, `width of ${view} on a phone`).toBe(390);
  }
}, 300_000);

it('the first page shows what needs a person, and an alarm leads to its runbook', async () => {
  const page = await loggedIn('pact-platform-admin');
  await page.goto(`http://${cluster.only.metrics}/#/cluster`);
  await page.getByText('over its time limit').waitFor();
  expect(await page.getByText('fan failure').count()).toBe(1);
  expect(await page.getByRole('region', { name: 'wait for a second person' }).innerText()).toContain(
    'climate',
  );
  await page.getByRole('link', { name: 'staleEmergency' }).click();
  await page.getByText('pact-journal emergency end').first().waitFor();
}, 300_000);

it('a request shows its effect', async () => {
  const page = await loggedIn('pact-platform-admin');
  await page.getByText('requests Commit').click();
  await page.getByText('~ vm.secret = 2 (was 1)').waitFor();
  await page.locator('summary', { hasText: 'PolicyUpdate' }).first().click();
  await page.getByText('two_person_approval: false -> true').waitFor();
  expect(await findBarriers(page)).toEqual([]);
}, 300_000);

it('people see only what their roles allow them to read', async () => {
  const page = await loggedIn('pact-viewer-ml');
  await page.getByText('vm.swappiness').waitFor();
  expect(await page.getByText('vm.secret').count()).toBe(0);
  await page.getByRole('link', { name: 'One line per change' }).click();
  await page.getByRole('row', { name: 'vm.swappiness' }).waitFor();
  expect(await page.locator('main').innerText()).not.toMatch(/vm.secret|climate/u);
  await page.getByRole('link', { name: 'Cluster', exact: true }).click();
  await page.getByText(/^site hpc: .* on 0 of 1 nodes/u).waitFor();
  await page.getByText('nowhere', { exact: true }).waitFor();
  expect(await page.getByRole('region', { name: 'Is my site in effect?' }).innerText()).not.toContain(
    'node-2',
  );
  await page.goto(`http://${cluster.only.metrics}/#/config?vcluster=climate`);
  await page.getByText('is not allowed to read virtual cluster "climate"').first().waitFor();

  const authorization = `Bearer ${await cluster.provider.token({ pact_role: 'pact-viewer-ml' })}`;
  const read = async (path: string): Promise<string> =>
    (await fetch(`http://${cluster.only.metrics}/api/${path}`, { headers: { authorization } })).text();
  expect(JSON.parse(await read('fleet?by=groups&search=@rack1'))).toMatchObject({
    counts: { silent: 1 },
    blocks: [{ name: 'rack1', names: [['node-', '1', '', 1]], conditions: 's' }],
  });
  expect(await read('entries?change=0&only_changes')).toContain('"state":"committed"');
  for (const story of ['change=1', 'change=1&only_changes', 'change=999&only_changes'])
    expect(JSON.parse(await read(`entries?${story}`)), story).toEqual({ entries: [], more: false });
  expect(await read('nodes')).not.toContain('node-2');
  expect(await read('node?node=node-2')).toContain('is not allowed');
  expect(await people.done('viewer', 'node', 'status')).toMatch(/^0 of 1 booted\n +1 silent +node-1 /u);
}, 300_000);

it('the data needs a token, and the port also speaks TLS', async () => {
  const path = '/api/entries';
  const response = await fetch(`http://${cluster.only.metrics}${path}`);
  expect([response.status, await response.json()]).toMatchObject([401, { error: expect.any(String) }]);
  const ca = await readFile(cluster.file('server-ca.pem'));
  const authorization = `Bearer ${await cluster.provider.token({ pact_role: 'pact-viewer-ml' })}`;
  const status = await new Promise((resolve, reject) => {
    get(`https://${cluster.only.metrics}${path}`, { ca, headers: { authorization } }, (answer) => {
      resolve(answer.resume().statusCode);
    }).on('error', reject);
  });
  expect(status).toBe(200);
  // Not a valid address, but the server must survive it.
  expect((await fetch(`http://${cluster.only.metrics}//`)).status).toBe(400);
});

it('every alarm has a runbook in the page', async () => {
  const page = await (await fetch(`http://${cluster.only.metrics}/`)).text();
  for (const code of ALARM_CODES) expect(page).toMatch(new RegExp(`\\b${code}:\\{meaning:`, 'u'));
});
