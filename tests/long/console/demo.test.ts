/** A newcomer starts `pact-journal dev --demo`, and looks at the fleet in a real browser and on the command line. */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { findBarriers, launchBrowser, type Browser, type Page } from '../../../apps/console/browser.mjs';
import { runHere, startCli, type CliProcess } from '../../support/server/run-cli.ts';
import { isInstalled, needs } from '../../support/programs.ts';
import { freePorts, type ReadyLine } from '../../support/server/test-cluster.ts';

const SLOW = { timeout: 60_000 };

let folder: string;
let demo: CliProcess;
let members: readonly ReadyLine[];
let browser: Browser;

beforeEach((context) => {
  needs(context, 'chromium');
});
beforeAll(async () => {
  if (!isInstalled('chromium')) return;
  folder = await mkdtemp(join(tmpdir(), 'pact-demo-test-'));
  demo = startCli([
    'dev',
    '--demo',
    '--json',
    '--data-dir',
    folder,
    '--base-port',
    String(await freePorts(30)),
  ]);
  demo.stderr.pipe(process.stderr);
  const { value: line = '' } = (await createInterface({ input: demo.stdout })
    [Symbol.asyncIterator]()
    .next()) as { readonly value?: string };
  expect(line, 'the ready line').not.toBe('');
  members = (JSON.parse(line) as { readonly nodes: readonly ReadyLine[] }).nodes;
  // On a slow host, the rollout would end before a test looks at it.
  await vi.waitFor(() => pact('rollout', 'pause'), { ...SLOW, interval: 500 });
  browser = await launchBrowser();
  const settled = /^369 of 386 booted\n +(?:\d+ current .*\n +)+16 outdated .*\n +4 drifted /u;
  const expectSettled = async (): Promise<void> => {
    const status = await pact('node', 'status');
    expect(status).toMatch(settled);
    // The nodes in the waves of the rollout have their own lines.
    const current = Array.from(status.matchAll(/(\d+) current /gu), ([, count]) => Number(count));
    expect(current.reduce((sum, count) => sum + count)).toBe(346);
  };
  await vi.waitFor(expectSettled, { ...SLOW, interval: 500 });
}, 300_000);
afterAll(async () => {
  if (!isInstalled('chromium')) return;
  await browser.close();
  demo.kill('SIGTERM');
  await once(demo, 'close');
  await rm(folder, { recursive: true, force: true });
});

async function pact(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runHere([
    '--endpoint',
    members.map(({ grpc }) => grpc).join(),
    ...args,
  ]);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function open(view: string, beforeLoad = ''): Promise<Page> {
  const page = await (await browser.newContext()).newPage();
  page.setDefaultTimeout(SLOW.timeout);
  await page.addInitScript(beforeLoad);
  await page.goto(`http://${members[0]?.metrics ?? ''}/#/${view}`);
  return page;
}

it('the command line says which nodes are missing, how a rack is, and what is special about a node', async () => {
  expect(JSON.parse(await pact('node', 'status', '--json'))).toMatchObject({
    missing: 'sim[199-214,305]',
    silent_members: [],
  });
  expect(await pact('node', 'status', '@rack7')).toMatch(
    /^16 of 32 booted\n[^]*\n +16 silent +sim\[199-214\]/u,
  );
  expect(await pact('node', 'show', 'sim070')).toMatch(
    /condition +drifted[^]*emergency +since .* replacing a disk/u,
  );
  expect(await pact('node', 'show', 'gpu001')).toMatch(
    /vm.nr_hugepages +group gpu[^]*vm.swappiness +node +3 +\d{4}-/u,
  );
});

it('the first page says whether the site is in effect, in the words of status', async () => {
  const page = await open('cluster');
  const overview = page.getByRole('region', { name: 'Is my site in effect?' });
  const site = 'site slurm-site: the newest revision (change 2, committed) is in effect on 345 of 386 nodes';
  await overview.getByText(site).waitFor();
  await expect.poll(() => pact('status'), SLOW).toContain(site);
  expect(await overview.innerText()).toMatch(
    /partly[^]*1 overridden\s+gpu001 [^]*17 off\s+sim\[199-214,305\]/u,
  );
  const troubles = page.getByRole('region', { name: 'Changes that need you' });
  expect(await troubles.innerText()).toMatch(/write back earlier[^]*change \d+ is paused since \d{4}-/u);
  expect(await page.locator('main').innerText()).toMatch(
    /Changes that need you[^]*Leader[^]*Is my site in effect/u,
  );
  await page.getByText(/It waits for a person since \d{4}-/u).waitFor();
  await troubles.getByRole('link', { name: 'write back earlier' }).click();
  await page
    .getByText(/in the waves 1,10%,100%/u)
    .first()
    .waitFor();
  await page.getByText(/nodes have passed.*waits for a person since \d{4}-/u).waitFor();
  await page.close();
}, 300_000);

it('the map has a legend, takes the selectors of the command line, and leads to the node', async () => {
  const page = await open('cluster');
  await page.getByText('All compute nodes are simulated').waitFor();
  await page
    .getByRole('region', { name: 'Rollouts' })
    .getByText(/\d+ of 382 nodes have passed/u)
    .waitFor();
  await page.getByRole('link', { name: 'silent 17' }).click();
  await page.getByText('sim[199-214,305]').waitFor();
  await page.getByLabel('Nodes', { exact: true }).fill('@rack7!sim[183-198],gpu[001-002]');
  await page.getByText('2 of 18 booted').waitFor();
  expect(await findBarriers(page)).toEqual([]);
  await page.locator('canvas').click({ position: { x: 25, y: 25 } });
  await page.getByRole('heading', { name: 'sim200' }).waitFor();
  await page.getByText('no contact since').waitFor();
  await page.close();
}, 300_000);

it('the page of a node says since when it waits', async () => {
  const [node = ''] = /(?<=outdated +sim\[)\d+/u.exec(await pact('node', 'status')) ?? [];
  const page = await open(`config?node=sim${node}`);
  await page
    .locator('.node-condition')
    .getByText(/\d{4}-/u)
    .waitFor();
  await page.close();
}, 300_000);

it('the page of a node loads in a hidden tab, and follows a commit when the tab returns', async () => {
  const hide = `for (const [name, value] of [['hidden', true], ['visibilityState', 'hidden']])
    Object.defineProperty(document, name, { value, configurable: true })`;
  const page = await open('config?node=gpu002', hide);
  await page.getByRole('row', { name: /vm.nr_hugepages 4096 group gpu/u }).waitFor();
  await pact('set', 'kernel', 'vm.nr_hugepages', '77', '--node', 'gpu002', '--ttl', '1h', '--now');
  await page.evaluate(`delete document.hidden; delete document.visibilityState;
    document.dispatchEvent(new Event('visibilitychange', { bubbles: true }))`);
  await page.getByRole('row', { name: /vm.nr_hugepages 77 this node \d{4}-/u }).waitFor();
  await page.close();
}, 300_000);

it('shows values and events in plain words, and keeps secrets', async () => {
  const page = await open('config?node=gpu002&search=munge');
  const visit = (view: string): Promise<unknown> => page.goto(page.url().replace(/#.*/u, `#/${view}`));
  await page
    .getByRole('row', { name: /munge.key/u })
    .getByText(/ 0400/u)
    .click();
  await page.getByText('The content is secret.').waitFor();
  await pact('set', 'files', '/etc/note', '--content', '<b>one</b>\ntwo\u202E', '--group', 'gpu', '--now');
  for (const variable of [
    ['owner', '<i>Site</i> team'],
    ['token', 'hunter2', '--secret'],
  ]) {
    // The templates of a protected virtual cluster can show variables.
    const [id = ''] =
      /(?<=approve )\d+/u.exec(await pact('set', 'variables', ...variable, '--group', 'gpu', '--now')) ?? [];
    await pact('policy', 'approve', id, '--author', 'second');
  }
  await pact(
    'set',
    'users',
    'hpcuser',
    '--shell',
    '/bin/zsh',
    '--group',
    'gpu',
    '--now',
    '-m',
    'another shell',
  );
  await visit('config?node=gpu002');
  for (const name of [
    'variables owner <i>Site</i> team',
    'variables token (secret)',
    'users hpcuser uid=2000',
  ])
    await page.getByRole('row', { name }).waitFor();
  expect(await page.locator('main').innerText()).not.toMatch(
    /sha256|hunter2|\/etc\/pact\/(?:users|groups|variables)/u,
  );
  await visit('log');
  await page.getByRole('heading', { name: 'Log' }).waitFor();
  await page.getByText('another shell').click();
  await page.getByText('~ hpcuser shell: (none) -> /bin/zsh').waitFor();
  await visit('config?node=gpu002');
  await page.getByRole('row', { name: '/etc/note' }).locator('summary').click();
  expect(await page.locator('pre').innerText()).toBe('<b>one</b>\ntwo\\u202e\n');
  expect(await findBarriers(page)).toEqual([]);
  await page.getByRole('link', { name: 'gpu', exact: true }).click();
  await page.getByRole('heading', { name: 'gpu group' }).waitFor();
  await page.getByRole('row', { name: '/etc/note' }).waitFor();
  await visit('log?type=DriftDetected');
  await page
    .getByText(/reported by the nodes?: network ib0/u)
    .first()
    .click();
  await page.getByText('network ib0 differs from its declaration').waitFor();
  await page.getByText(/ is now \w+: /u).waitFor();
  await visit('log?type=PolicyUpdate');
  for (const text of ['Rollout', 'sets the policy'])
    await page.getByText(text, { exact: true }).first().waitFor();
  await visit('boots');
  await page.getByText(/p99, last \d+ s/u).waitFor();
  await page.close();
}, 300_000);

it('no text is lost or reversed', async () => {
  const page = await open('log');
  const author = 'operations-team@example.org';
  // Each pause is long enough for the filter to take effect, but the next key comes before its answer.
  await page.getByLabel('Author').pressSequentially(author.slice(0, 8), { delay: 260 });
  await page.getByLabel('Author').pressSequentially(author.slice(8), { delay: 100 });
  await page.waitForURL(/example.org$/u);
  expect(await page.getByLabel('Author').inputValue()).toBe(author);
  await page.getByRole('link', { name: 'Log', exact: true }).click();
  await expect.poll(() => page.getByLabel('Author').inputValue(), SLOW).toBe('');

  await pact('set', 'kernel', 'vm.swappiness', '7', '--node', 'sim001', '--now', '-m', 'see /etc/\u202Edtom');
  await page.getByText(String.raw`see /etc/\u202edtom`).waitFor();
  await pact('op', 'record', '--type', 'exec', '--node', 'sim001', '--detail', 'cat /etc/\u202Edtom');
  await page.getByRole('link', { name: 'Audit' }).click();
  await page.getByText(String.raw`cat /etc/\u202edtom`).waitFor();
  await page.goto(page.url().replace(/audit$/u, 'timeline?node=sim001'));
  for (const text of ['booted (simulated)', String.raw`see /etc/\u202edtom`, String.raw`cat /etc/\u202edtom`])
    await page.getByRole('region', { name: 'Timeline' }).getByText(text).waitFor();
  await page.close();
}, 300_000);

it('an update rolls out by the policy of the site, and the log tells it as one change', async () => {
  const page = await open('updates');
  await page.getByRole('row', { name: '303 pending' }).getByText('3 updates, 2 for security').waitFor();
  await page.getByRole('row', { name: 'sim[199-214,305] 17 unknown' }).waitFor();
  await pact('rollout', 'abort');
  const started = await pact(
    'updates',
    'adopt',
    '--security',
    '--healthy-for',
    '1h',
    '-m',
    '<b>patch</b>',
    '--author',
    'ada',
  );
  const [name = ''] = /rollout-\d+/u.exec(started) ?? [];

  await page.getByRole('link', { name: 'Log', exact: true }).click();
  await page.getByRole('link', { name: 'Show the steps' }).click();
  const wave = page.getByText(`${name}: wave 1`);
  await wave.waitFor();
  await page.getByRole('link', { name: 'Fold the steps' }).click();
  await page.getByText('The steps of rollouts are folded').waitFor();
  await wave.waitFor({ state: 'detached' });
  await page.getByText(`starts ${name}: <b>patch</b>`).waitFor();

  await page.getByRole('link', { name: 'One line per change' }).click();
  const line =
    /running <b>patch<\/b> vcluster compute ada .*0 of 384 nodes have passed.*waits for .* since \d{4}-/u;
  await page.getByRole('row', { name: line }).getByRole('link').click();
  const story = page.getByRole('list', { name: 'Story of change' });
  await story.getByText(`${name}: observe a sample`).first().waitFor();
  await story.getByRole('listitem').filter({ has: wave }).getByRole('link').click();
  await page.getByText('Parent', { exact: true }).waitFor();
  await story.getByText('<b>patch</b>').waitFor();
  expect(await findBarriers(page)).toEqual([]);

  await page.getByRole('link', { name: 'Cluster', exact: true }).click();
  await page.getByText(/It waits for the nodes of wave \d .* since \d{4}-/u).waitFor();
  await page.getByRole('link', { name: 'Updates' }).click();
  await page.getByText('1 update', { exact: true }).waitFor();
  await page.close();
}, 300_000);

it('a cluster that hangs, loses its majority or is killed does not look healthy', async () => {
  const page = await open('cluster');
  await page.getByText('of 386 booted').waitFor();
  const alert = page.getByRole('alert');
  const [own, ...others] = members.map(({ pid }) => pid) as [number, ...number[]];
  try {
    for (const pid of [own, ...others]) process.kill(pid, 'SIGSTOP');
    await alert.getByText('Member 1 does not answer').waitFor();
    expect(await alert.innerText()).toMatch(/Its last answer came .* ago/u);
    expect(await alert.getByRole('link', { name: 'member 2' }).getAttribute('href')).toBe(
      `http://${members[1]?.metrics ?? ''}/#/cluster`,
    );
    await page.getByText('Sites and changes could not be checked').waitFor();
    await page.getByText('Old data').first().waitFor();
    await expect.poll(() => page.locator('main').innerText(), SLOW).not.toMatch(/\bnone\b|\bleader\b/u);
    expect(await findBarriers(page)).toEqual([]);

    process.kill(own, 'SIGCONT');
    await page.getByRole('link', { name: 'Nodes', exact: true }).click();
    await alert.getByText('Member 1 has no leader').waitFor();
    await page.getByText('No answer from member 2, 3').waitFor();
  } finally {
    for (const pid of [own, ...others]) process.kill(pid, 'SIGCONT');
  }
  process.kill(own, 'SIGKILL');
  await alert.getByText('the member is stopped').waitFor();
}, 300_000);
