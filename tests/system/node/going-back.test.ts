/** What a real pact-node has after a rollback, and after a restore of the journal. */
import { renameSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { People } from '../../support/server/people.ts';
import { CLUSTER_ID, SecuredCluster } from '../../support/server/secured-cluster.ts';
import { admin, Image } from './image.ts';

vi.setConfig({ testTimeout: 180_000 });

const HOSTS = 'set files /etc/hosts --global --template --content {{nodes|map:"name"|join}}';

interface Site {
  readonly cluster: SecuredCluster;
  readonly image: Image;
  readonly pact: (line: string) => Promise<string>;
}

async function startSite(): Promise<Site> {
  const cluster = await SecuredCluster.start({ computeNodes: ['cpu1'] });
  onTestFinished(() => cluster.stop());
  const pact = (line: string): Promise<string> => admin(cluster, ...line.split(' '));
  await pact('node assign cpu1 compute --create');
  await pact('node assign ctl1 control --create');
  return { cluster, pact, image: new Image(cluster, 'cpu1') };
}

test.each(['--vcluster compute', '--node cpu1'])(
  'rollback %s restores global templates and removals',
  async (scope) => {
    const { cluster, image, pact } = await startSite();
    const forbid = async (path: string): Promise<void> => {
      image.put('/delta.json', JSON.stringify({ files: [{ action: 'Remove', key: path }] }));
      await admin(cluster, 'commit', '-f', image.at('/delta.json'), '--global');
    };
    const applied = async (): Promise<unknown> => {
      await image.run('apply');
      return ['/etc/hosts', '/etc/unwanted', '/etc/wanted'].map((path) => image.read(path));
    };
    for (const path of ['/etc/unwanted', '/etc/wanted']) image.put(path, 'of the image');
    await forbid('/etc/unwanted');
    await pact(HOSTS);
    const before = ['cpu1 ctl1', undefined, 'of the image'];
    expect(await applied()).toEqual(before);
    const rollback = `rollback ${scope} --to ${image.read('/etc/pact/version') ?? ''}`;
    await pact(`${HOSTS},nas1`);
    await pact('set files /etc/unwanted --global --content declared');
    await forbid('/etc/wanted');
    expect(await applied()).toEqual(['cpu1 ctl1,nas1', 'declared', undefined]);
    expect(await pact(`${rollback} --plan`)).toMatch(/\+ ?cpu1 ctl1$/mu);
    await pact(rollback);
    expect(await applied()).toEqual(before);
  },
);

test('an operator can restore a changed global template, but not a withdrawn one', async () => {
  const { cluster, pact } = await startSite();
  const people = await People.of(cluster, { operator: ['pact-ops-compute'] });
  const { sequence } = JSON.parse(await pact(`${HOSTS} --json`)) as { sequence: number };
  const rollback = ['rollback', '--vcluster', 'compute', '--to', String(sequence)];
  await pact(`${HOSTS},nas1`);
  await people.done('operator', ...rollback);
  expect(await pact('file get /etc/hosts --node cpu1')).toBe('cpu1 ctl1\n');
  await pact('unset files /etc/hosts --global');
  expect(await people.refused('operator', ...rollback)).toContain('withdrawn global template');
  expect(await people.refused('operator', ...rollback, '--rollout', '1')).toContain(
    'withdrawn global template',
  );
  await pact(rollback.join(' '));
  expect(await pact('log --type Rollback')).toContain('Rollback');
});

test('an undo neither narrows a kept global template in a rollout, nor lets an operator revive it', async () => {
  const { cluster, pact } = await startSite();
  const people = await People.of(cluster, { operator: ['pact-ops-compute'] });
  const commit = async (line: string): Promise<string> =>
    String((JSON.parse(await pact(`${line} --json`)) as { sequence: number }).sequence);
  const override = 'set files /etc/hosts --vcluster compute --content own';
  const target = await commit(HOSTS);
  await pact(`${HOSTS},nas1`);
  const overInherited = await commit(override);
  await pact(`rollback --vcluster compute --to ${target}`);
  const undo = ['rollback', '--change', await commit(override)];
  expect(await pact(`${undo.join(' ')} --rollout 1 --plan`)).toContain('+cpu1 ctl1');
  await people.done('operator', ...undo);
  expect(await pact('file get /etc/hosts --node cpu1')).toBe('cpu1 ctl1\n');
  await pact('unset files /etc/hosts --global');
  await pact(override);
  expect(await people.refused('operator', ...undo)).toContain('withdrawn global template');
  expect(await people.refused('operator', ...undo, '--rollout', '1')).toContain('withdrawn global template');
  await people.done('operator', 'rollback', '--change', overInherited);
});

test('after a restore, a node does not blame a new entry for the problem of a lost one with its number', async () => {
  const { cluster, image, pact } = await startSite();
  image.put('/etc/blocked/file', 'keeps a directory in the way');
  const { sequence } = JSON.parse(await pact('set files /etc/blocked --content a --global --json')) as {
    sequence: number;
  };
  await pact('set files /etc/motd --content bad --global');
  expect((await image.run('apply')).code).toBe(1);
  const [dataDir, { grpc, metrics, raft, server }] = [cluster.dataDir(1), cluster.only];
  await server.stop();
  renameSync(dataDir, `${dataDir}-lost`);
  const target = `--data-dir ${dataDir} --cluster-id ${CLUSTER_ID} --member 1=${raft},${grpc},${metrics}`;
  const restored = await runHere(
    `restore --from ${dataDir}-lost --to-sequence ${String(sequence)} ${target}`.split(' '),
  );
  expect(restored.code, restored.stderr).toBe(0);
  await cluster.restart(1);
  const waiting = pact('set files /etc/motd --content fixed --node cpu1 --wait-timeout 90s');
  await vi.waitFor(() => pact('file get /etc/motd --node cpu1'), 60_000);
  image.watch();
  expect(await waiting).toContain('applied on 1 of 1');
  expect(image.read('/etc/motd')).toBe('fixed');
});
