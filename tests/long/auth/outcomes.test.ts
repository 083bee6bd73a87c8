/** The views of changes show each reader only what the roles allow. */
import { writeFileSync } from 'node:fs';
import { Metadata, status } from '@grpc/grpc-js';
import { journal, scopeToWire, stream } from '@pact-journal/journal-proto';
import { beforeAll, expect, test } from 'vitest';
import { People } from '../../support/server/people.ts';
import { clientOf } from '../../support/server/raw-call.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const ROLES = {
  admin: ['pact-platform-admin'],
  owner: ['pact-ops-hidden'],
  watcher: ['pact-viewer-hidden'],
  operator: ['pact-ops-lab'],
  viewer: ['pact-viewer-lab'],
};

let cluster: SecuredCluster;
let people: People;
/** An aborted revision of a site of `hidden`, one of both virtual clusters, and a denied request. */
const failed = { own: 0, shared: 0, request: 0 };

async function run(who: string, line: string, code?: number): Promise<string> {
  const result = await people.as(who, ...line.split(' '));
  if (code !== undefined) expect(result.code, `${line}: ${result.stderr}`).toBe(code);
  return result.stdout + result.stderr;
}

const newest = async (): Promise<number> =>
  (JSON.parse(await run('admin', 'log -n 1 --json', 0)) as { sequence: number }).sequence;

async function abortedSite(who: string, name: string, vclusters: readonly string[]): Promise<number> {
  const path = cluster.file('site.toml');
  const write = (value: number): void =>
    writeFileSync(
      path,
      [
        `name = "${name}"`,
        // The nodes are already assigned, so the journal records the whole site.
        ...vclusters.map((each) => `vclusters.${each}.nodes = "${each}1"`),
        ...vclusters.map((each) => `vclusters.${each}.kernel.vm.${name}_${each} = ${value}`),
      ].join('\n'),
    );
  write(1);
  expect(await run(who, `apply ${path} -m ${name}-first`, 0)).not.toContain('cannot update');
  write(2);
  const id = (await newest()) + 1;
  await run(who, `apply ${path} --rollout 1,100% -m ${name}-second`, 0);
  await run(who, `rollout abort rollout-${id} -m ${name}-mistake`, 0);
  return id;
}

beforeAll(async () => {
  cluster = await SecuredCluster.start({ computeNodes: ['lab1'] });
  people = await People.of(cluster, ROLES);
  for (const name of ['lab', 'hidden']) await run('admin', `node assign ${name}1 ${name} --create`, 0);
  failed.own = await abortedSite('owner', 'hiddensite', ['hidden']);
  failed.shared = await abortedSite('admin', 'shared', ['lab', 'hidden']);
  await run('admin', 'policy set hidden --set two_person_approval=true', 0);
  await run('owner', 'set kernel vm.hidden 1 --vcluster hidden -m hidden-request', 0);
  failed.request = await newest();
  await run('admin', `policy deny ${failed.request}`, 0);
  await run('owner', `rollout acknowledge ${failed.request} -m hidden-excuse`, 0);
  return () => cluster.stop();
});

/** Returns the raw responses as text, or the name of the error. It stops after the text `last`. */
async function call(
  who: keyof typeof ROLES | 'node',
  { path }: { readonly path: string },
  request = Buffer.of(),
  last?: string,
): Promise<string> {
  const client = clientOf(
    cluster.only.grpc,
    cluster.channel(who === 'node' ? cluster.identity('node-lab1/client') : {}),
  );
  const metadata = who === 'node' ? new Metadata() : await cluster.as(...ROLES[who]);
  const responses = client.makeServerStreamRequest(path, (bytes: Buffer) => bytes, String, request, metadata);
  let text = '';
  try {
    for await (const response of responses) {
      text += String(response);
      if (last !== undefined && text.includes(last)) break;
    }
    return text;
  } catch (error) {
    return status[(error as { code: status }).code];
  } finally {
    responses.on('error', () => undefined).cancel();
    client.close();
  }
}

test.each(['status', 'status --json', 'log --changes', 'log --changes --json', 'log --json'])(
  '"%s" has nothing of another virtual cluster',
  async (line) => {
    expect(await run('watcher', line, 0)).toContain('hiddensite-second');
    for (const who of ['viewer', 'operator']) {
      const output = await run(who, line, 0);
      expect(output).toContain('shared-second');
      expect(output).not.toContain('hidden');
    }
  },
);

test('no entry leads to the story or the delta of another virtual cluster', async () => {
  const { getEntry, listEntries } = journal.ConfigServiceDefinition;
  expect(await run('watcher', `show ${failed.own}`, 0)).toContain('hiddensite-mistake');
  expect(await run('watcher', `show ${failed.request}`, 0)).toContain('hidden-excuse');
  expect(await call('watcher', listEntries)).toContain('hiddensite_hidden');
  expect(await call('viewer', listEntries)).toContain('shared_lab');
  expect(await call('viewer', listEntries)).not.toContain('hidden');
  for (let sequence = await newest(); sequence >= 0; sequence -= 1) {
    expect.soft((await people.as('viewer', 'show', String(sequence))).stdout).not.toContain('hidden');
    expect
      .soft(await call('viewer', getEntry, Buffer.from(getEntry.requestSerialize({ sequence }))))
      .not.toContain('hidden');
  }
});

test('the global log has only the notes about readable changes', async () => {
  const { listEntries } = journal.ConfigServiceDefinition;
  const list = (limit?: number) =>
    call(
      'viewer',
      listEntries,
      Buffer.from(listEntries.requestSerialize({ scope: scopeToWire('Global'), limit })),
    );
  for (const output of [await run('viewer', 'log --global --json', 0), await list(), await list(1)]) {
    expect(output).toContain('shared-mistake');
    expect(output).not.toContain('hidden');
  }
  for (const line of [
    'timeline',
    'timeline lab1',
    'log --vcluster lab --inherited',
    'log --grep hidden --json',
  ])
    expect(await run('viewer', line, 0)).not.toContain('hidden');
});

test('the certificate of a node reads no notes about other virtual clusters', async () => {
  const { getEntry, listEntries } = journal.ConfigServiceDefinition;
  expect(await call('node', listEntries)).not.toMatch(/hidden|DENIED|UNAUTH/u);
  const global = Buffer.from(listEntries.requestSerialize({ scope: scopeToWire('Global') }));
  expect(await call('node', listEntries, global)).not.toContain('hidden');
  for (let sequence = await newest(); sequence >= 0; sequence -= 1)
    expect(await call('node', getEntry, Buffer.from(getEntry.requestSerialize({ sequence })))).not.toContain(
      'hidden',
    );
});

test('only an administrator reads the items in the record of a site', async () => {
  expect(await run('admin', 'log --json', 0)).toContain('"wanted"');
  for (const scope of ['', ' --global', ' --vcluster lab --inherited'])
    expect(await run('viewer', `log --json${scope}`, 0)).not.toContain('"wanted"');
});

test.each([
  ['node', { nodeId: 'lab1' }, /hidden/u],
  ['viewer', { vclusterId: 'lab' }, /hidden/u],
  ['admin', {}, /"wanted"/u],
] as const)(
  'a subscription of the %s has no records and no foreign notes',
  async (who, interest, foreign) => {
    const { subscribeConfigUpdates: method } = stream.BootConfigServiceDefinition;
    const [last, request] = [
      `vm.last_${who}`,
      stream.SubscribeRequest.create({ ...interest, fromSequence: 1 }),
    ];
    await run('admin', `set kernel ${last} 1 --vcluster lab`, 0);
    const updates = await call(who, method, Buffer.from(method.requestSerialize(request)), last);
    expect(updates).toContain('shared_lab');
    expect(updates).not.toMatch(foreign);
  },
);

test('only an administrator lists the writes', async () => {
  const { listWrites } = journal.ChangeServiceDefinition;
  expect(await call('admin', listWrites)).toContain('hiddensite_hidden');
  for (const who of ['owner', 'viewer'] as const)
    expect(await call(who, listWrites)).toBe('PERMISSION_DENIED');
});

test('an acknowledgement needs the right to make the whole change', async () => {
  const [before, metrics] = [
    await newest(),
    async () => (await fetch(`http://${cluster.only.metrics}/metrics`)).text(),
  ];
  for (const id of Object.values(failed))
    for (const who of ['operator', 'watcher'] as const) {
      await run(who, `rollout acknowledge ${id}`, 4);
      for (const revision of [undefined, '']) {
        const { steerRollout } = journal.RolloutServiceDefinition;
        const request = journal.SteerRolloutRequest.create({ action: 'acknowledge', revision, sequence: id });
        expect(await call(who, steerRollout, Buffer.from(steerRollout.requestSerialize(request)))).toBe(
          'PERMISSION_DENIED',
        );
      }
    }
  await run('owner', `rollout acknowledge ${failed.shared}`, 4);
  expect(await newest()).toBe(before);
  await expect.poll(metrics).toContain('pact_changes_troubled{trouble="reverted"} 2');
  await run('owner', `rollout acknowledge ${failed.own}`, 0);
  await expect.poll(metrics).toContain('pact_changes_troubled{trouble="reverted"} 1');
  expect(await metrics()).not.toMatch(/hidden1|-second|vm\./u);
});

test('an operator records only readable scopes, and can retire its own site', async () => {
  const { steerRollout } = journal.RolloutServiceDefinition;
  const send = (site: object) => {
    const request = journal.SteerRolloutRequest.create({
      action: 'acknowledge',
      sequence: failed.own,
      wanted: JSON.stringify(site),
    });
    return call('owner', steerRollout, Buffer.from(steerRollout.requestSerialize(request)));
  };
  expect(await send({ moves: [{ from: null, nodes: ['lab1'], to: 'lab' }] })).toBe('PERMISSION_DENIED');
  await send({});
  expect(await run('owner', 'status', 0)).not.toContain('hiddensite');
});
