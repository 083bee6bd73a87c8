/** What a program learns from the log through the proto files alone. */
import { beforeEach, expect, test } from 'vitest';
import { client, completeAll, journal, newest, open, pact, startJournal } from '../intent/requests.ts';
import { call, Follower } from './follower.ts';
import { apply, finish } from './site.ts';

const COMMIT = 'ENTRY_TYPE_COMMIT';
const SCOPES = ['--global', '--vcluster a', '--node n1', '--node n[1-2]'];

beforeEach(() => startJournal());

const entries = (request: object = {}) => call(journal.endpoint, 'ConfigService.ListEntries', request);
const site = (value: number) =>
  `complete = true\n[global]\nkernel.vm.k${value % 2} = ${value}\n[vclusters.a]\nnodes = "n[1-2]"\nfiles."/etc/motd".content = "${value}"\n` +
  `[nodes.n1]\nkernel.vm.own = ${value}\n[nodes.n2]\nkernel.vm.own = ${value + 1}\n`;

async function declaredByServer() {
  const declared = new Map<string, string | null>();
  for (const list of [client.declarations(), client.changes.groupValues()])
    for await (const { group, item, kind, scope } of list)
      declared.set(
        `${group ?? (scope === 'Global' ? 'global' : Object.values(scope).join())} ${kind} ${item.key}`,
        item.value,
      );
  return declared;
}

test('a rollout to one scope has that scope, and only its commit has the delta', async () => {
  await pact('set kernel vm.a 2 --vcluster a');
  for (const action of ['pause', 'resume']) await pact(`rollout ${action}`);
  await finish('complete');
  const listed = await entries({ fromSequence: 5 });
  expect(listed.map(({ scope }) => scope?.vclusterId ?? scope?.nodeId).join()).toBe('a,a,a,n1,n1,a');
  expect(listed.filter(({ stateDelta }) => stateDelta)).toMatchObject([
    { entryType: COMMIT, stateDelta: { kernel: [{ key: 'vm.a', declaredValue: '2' }] } },
  ]);
  expect(await call(journal.endpoint, 'ConfigService.GetEntry', { sequence: 10 })).toEqual(listed.slice(-1));
});

test('a commit follows the previous configuration entry, and a rollback keeps its target', async () => {
  await pact('rollback --to 1 --now');
  await apply(site(1), '--now');
  await pact('emergency start --node n1 -m test');
  await pact('set kernel vm.b 1 --global --now');
  await pact('set kernel vm.b 2 --global --now --parent 2');
  expect((await entries()).map(({ parent = '-' }) => parent).join(' ')).toBe('- 0 1 2 - 1 5 - - 6 2');
});

test('the log of each scope has its part of a change to several', async () => {
  await apply(site(1));
  await finish('complete');
  await apply(site(2));
  await finish('undo');
  const follower = new Follower();
  for (const scope of [
    { global: true },
    { vclusterId: 'a' },
    { vclusterId: 'b' },
    { nodeId: 'n1' },
    { nodeId: 'n2' },
  ])
    for (const entry of await entries({ scope })) if (entry.entryType === COMMIT) follower.take(entry);
  expect(follower.declared).toEqual(await declaredByServer());
});

test.each([1, 2, 3])(
  'a follower has the declarations of the server through sites, rollouts, reverts and TTLs (seed %i)',
  async (seed) => {
    let state = seed * 7919;
    const draw = (count: number) => (state = (state * 48_271) % 2_147_483_647) % count;
    const [scope, way] = [() => SCOPES[draw(SCOPES.length)], () => ['', '--now'][draw(2)]];
    // The journal refuses some of these, for example if nothing is left to undo.
    const actions = [
      (at: number) =>
        apply(
          `${site(at)}${at % 3 ? `[groups.g]\nnodes = "n1"\nkernel.vm.k0 = ${at}` : ''}`,
          `--overwrite ${way()}`,
        ),
      (at: number) => pact(`set kernel vm.k${draw(2)} ${at} ${scope()} ${way()}`),
      (at: number) => pact(`set kernel vm.k${draw(2)} ${at} ${scope()} --ttl 1h ${way()}`),
      () => journal.run(`unset kernel vm.k${draw(2)} ${scope()} ${way()}`),
      () => journal.run(`rollback --to ${draw(journal.state.entryCount)} ${scope()} ${way()}`),
      (at: number) =>
        pact(`set kernel vm.k0 ${at} ${scope()} --now`).then(() =>
          journal.run(`rollback --change ${newest()} ${way()}`),
        ),
      () => journal.pass(40),
    ];
    const [early, late] = [new Follower(), new Follower()];
    for (let at = 0; at < 35; at += 1) {
      await actions[at % actions.length]?.(at);
      await (open().length > 0 && draw(4) === 0 ? finish('undo') : completeAll());
      await early.catchUp(journal.endpoint);
      expect(early.declared).toEqual(await declaredByServer());
    }
    await late.catchUp(journal.endpoint);
    expect(late.declared).toEqual(early.declared);
    expect(await pact('log --changes')).toMatch(/^(?=.*reverted)(?=.*ended)(?=.*rolled-back)/su);
  },
);
