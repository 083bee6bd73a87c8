/** The short calls of journal-client, and the examples in its README, against a real server. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isJournalClientError, JournalClient } from '@pact-journal/journal-client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestCluster } from '../../support/server/test-cluster.ts';

const PACKAGE = fileURLToPath(new URL('../../../packages/journal-client/', import.meta.url));

let cluster: TestCluster;
let journal: JournalClient;

beforeAll(async () => {
  cluster = await TestCluster.prepare();
  await cluster.startAll([], 120_000);
  journal = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
});
afterAll(async () => {
  journal.close();
  await cluster.stop();
});

async function failureOf(promise: Promise<unknown>) {
  const error: unknown = await promise.then(
    () => new Error('it did not fail'),
    (reason: unknown) => reason,
  );
  if (!isJournalClientError(error)) throw error;
  return error;
}

describe('commit and config', () => {
  it('change values and return the ones in effect', async () => {
    const { sequence } = await journal.commit(
      { vcluster: 'hpc' },
      {
        kernel: { 'vm.swappiness': 10, 'kernel.sysrq': '0' },
        mounts: { '/scratch/': { value: 'nas:/scratch', spec: { fs_type: 'nfs4' } } },
        services: { sshd: 'running' },
      },
      { message: 'first values' },
    );
    await journal.commit({ vcluster: 'hpc' }, { kernel: { 'kernel.sysrq': { action: 'Unset' } } });
    const mount = { fs_type: 'nfs4', options: '', read_only: false, source: 'nas:/scratch' };
    expect(await journal.config({ vcluster: 'hpc' })).toEqual({
      files: {},
      gpu: {},
      kernel: { 'vm.swappiness': '10' },
      mounts: { '/scratch': { value: 'nas:/scratch', spec: mount } },
      network: {},
      packages: {},
      services: { 'sshd.service': 'running' },
    });
    const before = await journal.config({ vcluster: 'hpc' }, { asOf: sequence });
    expect(before.kernel['kernel.sysrq']).toBe('0');
    expect((await journal.entry(sequence)).message).toBe('first values');
  });

  it('change several nodes with one entry', async () => {
    await journal.commit({ nodes: ['n2', 'n1'] }, { kernel: { 'vm.swappiness': '1' } });
    for (const node of ['n1', 'n2'])
      expect((await journal.config({ node })).kernel['vm.swappiness']).toBe('1');
  });

  it('refuse a change if another value than the previous one is in effect', async () => {
    const target = { node: 'n3' };
    await journal.commit(target, { kernel: { 'vm.swappiness': '20' } });
    const set = (value: string, previous: string | null) =>
      journal.commit(target, { kernel: { 'vm.swappiness': { value, previous } } });
    const results = await Promise.allSettled(['30', '40', '50'].map((value) => set(value, '20')));
    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    for (const previous of ['20', null])
      expect(await failureOf(set('60', previous))).toMatchObject({
        code: 'refused',
        validationCode: 'previousChanged',
      });
    await journal.commit(target, { packages: { bash: { value: '5.2', previous: null } } });
  });

  it('name the wrong field, and send nothing', async () => {
    const { entries } = await journal.status();
    const wrong = async (...args: readonly unknown[]) => {
      const call: Promise<unknown> = Reflect.apply(journal.commit, journal, args);
      const { code, message } = await failureOf(call);
      expect(code).toBe('malformed');
      return message;
    };
    const ml = { vcluster: 'ml' };
    expect(await wrong({ Cluster: 'ml' }, {})).toMatch(/target: must be 'global', \{ vcluster: 'ml' \}/u);
    expect(await wrong({ vcluster: 7 }, {})).toMatch(/target\.VCluster: /u);
    expect(await wrong({ nodes: [] }, {})).toMatch(/target\.nodes: must be at least one name/u);
    expect(await wrong(undefined, {})).toMatch(/target: .* missing/u);
    expect(await wrong(ml)).toMatch(/changes: is missing/u);
    expect(await wrong(ml, { kernl: {} })).toMatch(/changes\.kernl: .* did you mean "kernel"/u);
    expect(await wrong(ml, { kernel: { a: 1.5 } })).toMatch(/changes\.kernel\["a"\]: must be a text/u);
    expect(await wrong(ml, { kernel: { a: { valu: '1' } } })).toMatch(/changes\.kernel\["a"\]\.valu: /u);
    expect(await wrong(ml, { services: { sshd: 'running', 'sshd.service': 'stopped' } })).toMatch(
      /changes\.services\["sshd\.service"\]: must be given once/u,
    );
    expect(await wrong(ml, {}, { ttlSeconds: 5 })).toMatch(/ttl_seconds: must be 900/u);
    const nothing: Promise<unknown> = Reflect.apply(journal.append, journal, []);
    expect((await failureOf(nothing)).message).toMatch(/entry: /u);
    expect((await journal.status()).entries).toBe(entries);
  });
});

describe('watch', () => {
  it('returns changes, and continues after a restart of the server', async () => {
    const target = { vcluster: 'watched' };
    const set = (value: string) =>
      journal.commit(target, { mounts: { '/data': { value, spec: { fs_type: 'nfs4' } } } });
    const { sequence: from } = await set('nas:/1');
    await journal.commit({ vcluster: 'other' }, { kernel: { 'vm.swappiness': '1' } });
    const interruptions: string[] = [];
    const changes = journal.watch(target, { from, onInterruption: ({ code }) => interruptions.push(code) });
    const next = async () => (await changes.next()).value?.entry?.state_delta?.mounts[0]?.value;
    expect(await next()).toBe('nas:/1');
    const following = next();
    await cluster.node(1).kill('SIGKILL');
    await expect.poll(() => interruptions.length, { timeout: 60_000 }).toBeGreaterThan(0);
    cluster.startNode(1);
    await cluster.leader(120_000);
    await set('nas:/2');
    expect(await following).toBe('nas:/2');
    await changes.return();
  }, 300_000);

  it('starts with the next change, and ends with its signal', async () => {
    const stop = new AbortController();
    const seen: (string | undefined)[] = [];
    const loop = (async () => {
      for await (const { entry } of journal.watch({ node: 'w1' }, { signal: stop.signal })) {
        seen.push(entry?.message);
        if (entry?.message === 'last') stop.abort();
      }
    })();
    await expect
      .poll(async () => {
        await journal.commit({ node: 'w1' }, {}, { message: 'one' });
        return seen.length;
      })
      .toBeGreaterThan(0);
    await journal.commit({ node: 'w1' }, {}, { message: 'last' });
    await loop;
    expect(seen.at(-1)).toBe('last');
  });

  it('refuses a wrong target', async () => {
    const changes: AsyncGenerator = Reflect.apply(journal.watch, journal, [{ cluster: 'ml' }]);
    expect((await failureOf(changes.next())).code).toBe('malformed');
  });
});

it('the examples in the README work', async () => {
  const readme = readFileSync(`${PACKAGE}README.md`, 'utf8');
  const examples = [...readme.matchAll(/```ts\n(import[\s\S]*?)\n```/gu)].map(([, code = '']) => code);
  const outputs: string[] = [];
  for (const example of examples) {
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['--conditions=@pact-journal/source', '--input-type=module-typescript', '--eval', example],
      {
        cwd: PACKAGE,
        env: {
          ...process.env,
          PACT_ENDPOINT: cluster.places[0]?.grpc,
          PATH: `${PACKAGE}../..:${process.env['PATH'] ?? ''}`,
        },
      },
    );
    outputs.push(stdout.trim());
  }
  expect(outputs).toEqual([
    '10',
    'the value has changed',
    'commit 0',
    expect.stringMatching(/^\d+ \S+ /u),
    expect.stringMatching(/^100 entries are durable\n\d+ \S/u),
    expect.stringMatching(/a new journal has a leader[^]*pass 1/u),
  ]);
});
