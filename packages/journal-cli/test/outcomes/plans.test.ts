/** What the command line says about a rollout before it starts, and next to an open one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sharedJournal } from './shared-journal.ts';

const { folder, journal, pact } = await sharedJournal();
const idIn = (output: string): number => Number(/rollout-(\d+)/u.exec(output)?.[1]);

const POLICY = 'policy = { rollout = "1,100%", healthy_seconds = 0, max_down = 2, max_failed = "0%" }';
const file = (name: string, text: string, more = ''): string =>
  `files."/etc/${name}" = { content = "${text}\\n"${more} }`;

/** Writes a site with one virtual cluster, and returns the command that applies it. */
function apply(nodes: string, ...lines: readonly string[]): string {
  const path = join(folder, `${nodes.charAt(0)}.toml`);
  writeFileSync(
    path,
    ['accept_loss = ["login:root"]', `[vclusters.${nodes.charAt(0)}]`, `nodes = "${nodes}"`, ...lines].join(
      '\n',
    ),
  );
  return `apply ${path}`;
}

it('plans the canaries, waves, drains and limits of each kind of rollout', async () => {
  await pact('node assign w[001-400] w --create');
  const plan = (flags: string): Promise<string> =>
    pact(`set files /etc/motd --content new --vcluster w --plan --rollout 1,10%,100%${flags}`);
  expect(await plan('')).toMatch(
    /is strict.*w\[001-400\]: will drain.*w001: expected as canar.*each wave: 1, 40, 400/su,
  );
  expect(await plan(' --max-down 3')).toMatch(/at most 3 nodes out of service.*no node will drain/su);
  expect(await plan(' --reboot --max-down 5%')).toContain('at most 20 at a time');
});

it('says in the plan which nodes have no declared way to drain', async () => {
  await pact('node assign p[1-3] p --create');
  await pact('set files /etc/pact/hooks/idle --content true --mode 0755 --node p[1-2]');
  await pact('set files /etc/pact/hooks/idle --absent --node p2');
  expect(
    await pact('set files /etc/option --content new --vcluster p --rollout 100% --reboot --plan'),
  ).toMatch(/p\[2-3\].*no way to drain/u);
  expect(await pact('set kernel vm.k 1 --vcluster p --rollout 1 --plan')).not.toContain('no way to drain');
  const declare = 'set files /etc/pact/hooks/idle --content : --mode 0755 --node p3';
  expect(await pact(`${declare} --rollout 1 --reboot --plan`)).not.toContain('no way to drain');
  for (const mode of ['--mode 0644', ''])
    expect(
      await pact(`${declare.replace('--mode 0755', mode)} --rollout 1 --reboot --plan`.replace('  ', ' ')),
    ).toContain('no way to drain: /etc/pact/hooks/idle needs a mode');
});

it('plans drains, refuses what cannot work, and recognizes the change of a running rollout', async () => {
  const site = (...lines: string[]): string => apply('b1', POLICY, ...lines);
  await pact(site(file('motd', 'old')));
  await journal.setRunning(['b1']);
  const [key, driver] = [file('port', 'k', ', together = true'), file('driver', 'd', ', drain = true')];
  expect(await pact(`${site(driver)} --markdown`, 6)).toContain(
    'b1: will drain because of files /etc/driver',
  );
  expect(await pact(`${site(key)} --plan`, 6)).toMatch(
    /together because of files \/etc\/port.*--prune: files \/etc\/motd/su,
  );
  expect(await pact('set network eth0 mtu=9000 --vcluster b --ttl 1h', 4)).toMatch(/add --(?:drain|reboot)/u);
  expect(await pact(site(key, driver), 4)).toContain('make two changes');
  expect(await pact(site('network.eth0.addresses = ["10.0.0.1/24"]'), 4)).toMatch(/--reboot.*--now/u);

  const [name] = /rollout-\d+/u.exec(await pact(`${site(file('motd', 'new'))} --healthy-for 1h`)) ?? [''];
  expect(await pact(site(file('motd', 'new')))).toBe(`already in ${name}\n`);
  expect(await pact('set files /etc/motd --content new --vcluster b')).toBe(`already in ${name}\n`);
  expect(await pact(site(file('motd', 'new'), file('issue', 'x')))).toMatch(/already in.*started rollout-/su);
  expect(await pact(`${site(file('motd', 'old'))} --plan`, 6)).toContain(`of ${name} by`);
  expect(await pact(`${site(file('motd', 'old'))} --queue`)).toContain('started rollout-');
  expect(await pact('rollout status')).toContain(`queued; waits for the end of ${name}`);
});

it('plans a queued change of a value that a rollout in fixed waves has given to the node', async () => {
  await pact(apply('q1', file('motd', 'old')));
  await journal.setRunning(['q1']);
  const set = 'set files /etc/motd --node q1 --rollout 100% --content';
  await journal.step(idIn(await pact(`${set} first --healthy-for 1h`)), 'wave', ['q1']);
  expect(await pact(`${set} second --queue --plan`)).toMatch(/\+second.*reaches 1 node: q1/su);
  const hidden = 'set files /etc/motd --vcluster q --rollout 100% --content third --queue --plan';
  expect(await pact(hidden)).toContain('reaches 1 node: q1');
});

it('an abort names the queued rollout that it releases', async () => {
  await pact(apply('r1', POLICY, file('motd', 'old')));
  await journal.setRunning(['r1']);
  const running = idIn(await pact('set files /etc/motd --vcluster r --content one'));
  const queued = idIn(await pact('set files /etc/motd --vcluster r --content two --queue'));
  expect(await pact(`rollout abort rollout-${running}`)).toContain(`releases the queued rollout-${queued}`);
});
