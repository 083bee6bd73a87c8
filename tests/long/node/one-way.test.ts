/** Each command that changes nodes has `--plan`, `--rollout` and `--wait`. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image } from '../../system/node/image.ts';

let cluster: SecuredCluster;

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: ['a1', 'a2', 'b1', 'b2'] });
});

afterAll(() => cluster.stop());

const pact = (line: string) => admin(cluster, ...line.split(' '));
const set = async (words: string) =>
  /committed (\d+)/u.exec(await pact(`set files ${words} --wait-timeout 1m`))?.[1] ?? '';

it.each([
  'set',
  'unset',
  'commit',
  'edit',
  'apply',
  'rollback',
  'promote',
  'node assign',
  'node reset',
  'group set',
  'group remove',
])('%s has the three options', async (command) => {
  const { stdout } = await runHere([...command.split(' '), '--help']);
  expect(stdout.match(/(?<=^ {2})--(?:plan|rollout|wait)(?= )/gmu)?.sort()).toEqual([
    '--plan',
    '--rollout',
    '--wait',
  ]);
});

it.each([
  ['a', '--wait', /applied on (\d) of \1/u],
  ['b', '--rollout 100% --healthy-for 1s --wait', /rollout-\d+: complete/u],
])(
  'rollbacks, a promotion, a group and a move reach the nodes of %s with %s',
  async (name, options, result) => {
    await pact(`node assign ${name}[1-2] ${name} --create`);
    const images = [1, 2].map((at) => new Image(cluster, `${name}${String(at)}`));
    for (const image of images) image.watch();
    const files = () =>
      images
        .map((image) => ['/etc/motd', '/etc/new'].map((path) => image.read(path) ?? '-').join())
        .join(' ');
    const reaches = async (command: string, expected: string) => {
      const log = await pact('log --type Commit');
      expect(await pact(`${command} ${options} --plan`)).toContain('/etc/motd');
      expect((await pact('log --type Commit')).split('\n')).toHaveLength(log.split('\n').length);
      expect(await pact(`${command} ${options}`)).toMatch(result);
      expect(files()).toBe(expected);
    };

    const first = await set(`/etc/motd --content first --vcluster ${name}`);
    await set(`/etc/motd --content second --mode 0600 --vcluster ${name}`);
    await set(`/etc/new --content new --vcluster ${name}`);
    await reaches(`rollback --vcluster ${name} --to ${first}`, 'first,- first,-');
    await set(`/etc/motd --content own --node ${name}[1-2]`);
    await reaches(`rollback --node ${name}[1-2] --to ${first}`, 'first,- first,-');
    const third = await set(`/etc/motd --content third --vcluster ${name}`);
    expect(files()).toBe('third,- third,-');
    await reaches(`rollback --change ${third}`, 'first,- first,-');

    await set(`/etc/motd --content tried --node ${name}1`);
    await reaches(`promote ${name}1 --commit`, 'tried,- tried,-');
    await pact(`set files /etc/motd --content grouped --group ${name} --create`);
    await reaches(`group set ${name} ${name}1`, 'grouped,- tried,-');
    await reaches(`node assign ${name}2 other-${name} --create`, 'grouped,- -,-');
  },
);

// `group set --wait` waits for all nodes, so the nodes that never connect come last.
it('a rollout of a rollback declares what the rollback would', async () => {
  const commit = async (words: string) => /committed (\d+)/u.exec(await pact(`set ${words}`))?.[1] ?? '';
  const back = (to: string, more = '') =>
    runHere([
      '--endpoint',
      cluster.localSocket(1),
      ...`rollback --node c1 --to ${to} --rollout 1${more}`.split(' '),
    ]);
  await pact('node assign c[1-2] c --create');
  const inherited = await commit('network eth0 mtu=9000 --vcluster c');
  await commit('network eth0 mtu=1500 --vcluster c');
  const own = await commit('network eth0 ip=10.0.0.1/24 --node c1');
  const temporary = await commit('kernel vm.swappiness 1 --ttl 1h --node c1');
  await commit('kernel vm.swappiness 2 --node c1');
  await commit('network eth0 ip=10.0.0.2/24 --node c1');
  expect((await back(inherited, ' --plan')).stdout).toContain('9000');
  expect((await back(temporary, ' --plan')).stdout).toContain('vm.swappiness');
  const [, started = ''] = /rollout-(\d+)/u.exec((await back(own)).stdout) ?? [];
  expect(await pact(`show ${started} --json`)).toMatch(
    /"value":"(?=[^"]*inherit=yes)[^"m]*ip=10\.0\.0\.1[^"m]*"/u,
  );
  await pact('rollout abort');
  expect(await pact('node assign c1 c --wait')).toBe('c1 belongs to c\n');
});

it('the plan of a promotion has the nodes that it overwrites', async () => {
  await pact('node assign d[1-2] d --create');
  for (const node of ['d1', 'd2']) await pact(`set files /etc/motd --content of-${node} --node ${node}`);
  expect(await pact('promote d1 --conflicts overwrite --plan')).toMatch(/-of-d2[^]*\+of-d1/u);
});
