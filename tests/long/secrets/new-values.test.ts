/** Gives secrets new values in every way, and looks at what a viewer, a node and the disk get. */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { JournalClient, type StoreContentOptions } from '@pact-journal/journal-client';
import type { Scope } from '@pact-journal/journal-state';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { admin, Image } from '../../system/node/image.ts';
import { needs } from '../../support/programs.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';
import { filesWith } from '../../system/secrets/disk-search.ts';

const V: Scope = { VCluster: 'v' };
const hashOf = (text: string): string => `sha256:${createHash('sha256').update(text).digest('hex')}`;

describe.each([true, false])('with encryption: %s', { timeout: 90_000 }, (isEncrypted) => {
  let cluster: SecuredCluster;
  /** An operator's program. Like the command line of earlier releases, it does not ask for verdicts. */
  let program: JournalClient;
  let count = 0;

  const tokenOf = async (role: string): Promise<string> =>
    String((await cluster.as(role)).get('authorization')[0]).replace('Bearer ', '');
  const pact = (line: string): Promise<string> => admin(cluster, ...line.split(' '));
  const as = async (role: string, line: string): ReturnType<typeof runHere> =>
    runHere([
      '--endpoint',
      cluster.only.grpc,
      '--ca',
      cluster.file('server-ca.pem'),
      '--token',
      await tokenOf(role),
      ...line.split(' '),
    ]);
  const attempt = (line: string): ReturnType<typeof runHere> => as('pact-platform-admin', line);
  const viewed = async (path: string, node = 'v1'): Promise<string> => {
    const { stdout, stderr } = await as(`pact-viewer-${node.charAt(0)}`, `file get ${path} --node ${node}`);
    return stderr.includes('is secret') ? 'secret' : (stdout + stderr).trim();
  };
  const written = (text: string): string => {
    writeFileSync(cluster.file('input.toml'), text);
    return cluster.file('input.toml');
  };
  const send = async (
    path: string,
    text: string,
    options: StoreContentOptions,
    scope: Scope = V,
  ): Promise<unknown> =>
    program.append(
      aCommit(scope, {
        files: { [path]: await program.storeContent(Buffer.from(text), anIdentity(), options) },
      }),
    );

  /** Returns the path of a new secret, and an unused value. */
  async function aSecret(scope = '--vcluster v', folder = '/etc/app'): Promise<[string, string]> {
    const number = String(1000 + (count += 1));
    await pact(`set files ${folder}/f${number} --content quietmeadow${number} --secret ${scope}`);
    return [`${folder}/f${number}`, `riverstone-${number}`];
  }

  async function expectSecret(path: string, value: string, node = 'v1'): Promise<void> {
    if (isEncrypted) expect(filesWith(value, cluster.dataDir(1))).toEqual([]);
    expect(await viewed(path, node)).toBe('secret');
    expect(await pact(`file get ${path} --node ${node}`)).toContain(value);
  }

  beforeAll(async () => {
    cluster = await SecuredCluster.start({ computeNodes: ['v1'] });
    for (const name of ['v', 'w', 'x']) await pact(`node assign ${name}[1-2] ${name} --create`);
    await pact('group set g v1');
    if (isEncrypted) await pact(`secret encrypt ${cluster.file('1.key')}`);
    const credentials = cluster.channel();
    program = new JournalClient({
      endpoints: [cluster.only.grpc],
      credentials,
      token: await tokenOf('pact-ops-v'),
    });
  });

  afterAll(async () => {
    program.close();
    await cluster.stop();
  });

  test.for([
    ['--vcluster v', '--vcluster v'],
    ['--vcluster v', '--node v[1-2]'],
    ['--vcluster v', '--group g'],
    ['--vcluster v', '--node v1 --ttl 1h --template'],
    ['--group g', '--node v1'],
    ['--global', '--vcluster v'],
    ['--global', '--global --allow-secret'],
  ] as const)('a secret with %s stays secret after "set %s"', async ([first, next]) => {
    const [path, value] = await aSecret(first);
    expect((await attempt(`set files ${path} --content ${value} ${next}`)).stderr).toContain(
      'stored as a secret',
    );
    await expectSecret(path, value);
  });

  test('a node gets the mode 0600, also after an empty version', async (context) => {
    needs(context, 'curl');
    const [path, value] = await aSecret();
    await pact(`set files ${path} --from ${written('')} --vcluster v`);
    await as('pact-ops-v', `commit -f ${written(`[files."${path}"]\ncontent = "${value}"`)} --vcluster v`);
    await expectSecret(path, value);
    const image = new Image(cluster, 'v1');
    await image.run('apply');
    expect([readFileSync(image.at(path), 'utf8'), statSync(image.at(path)).mode & 0o777]).toEqual([
      value,
      0o600,
    ]);
  });

  test('a site keeps variables secret, and overrides of its secrets on new nodes', async () => {
    const [path, value] = await aSecret('--vcluster v', '/etc/pact/variables');
    const site = written(`
      vclusters.v.variables.${path.replace(/.*\//u, '')} = "${value}"
      vclusters.y = { nodes = "y1", files."/etc/own" = { content = "first", secret = true } }
      nodes.y1.files."/etc/own".content = "override-of-own"`);
    await pact(`apply ${site}`);
    await expectSecret(path, value);
    await expectSecret('/etc/own', 'override-of-own', 'y1');
    expect(await pact(`apply ${site} --plan`)).toContain('nothing to change');
  });

  test('rollouts and requests for approval keep a secret, and a waiting secret counts too', async () => {
    const [path, value] = await aSecret('--vcluster x');
    await pact(`set files ${path} --content ${value} --vcluster x --rollout 1`);
    await pact('rollout abort');
    await pact('policy set x --set two_person_approval=true');
    await as('pact-ops-x', 'set files /etc/waiting --content one --secret --vcluster x');
    const { stderr } = await as('pact-ops-x', 'set files /etc/waiting --content two --node x1');
    expect(stderr).toContain('stored as a secret');
    expect(await program.missingContents([`${value}\n`, 'two\n'].map(hashOf))).toHaveLength(2);
  });

  test('--no-secret makes a file public, and its later values too', async () => {
    const [path, value] = await aSecret();
    await pact(`set files ${path} --content ${value} --node v1 --no-secret`);
    await pact(`set files ${path} --content ${value}b --node v1`);
    expect([await viewed(path), await viewed(path, 'v2')]).toEqual([`${value}b`, 'secret']);
    expect((await pact('secret exposed')).match(/\/.*/gu)).toEqual(
      [`${value}\n`, `${value}b\n`].map((text) => `${path} of node v1 is public: ${hashOf(text)}`),
    );
  });

  test('the same path stays public in another virtual cluster, and --allow-secret warns of that', async () => {
    const [path, value] = await aSecret();
    const { stderr } = await attempt(`set files ${path} --content ${value} --vcluster w --allow-secret`);
    expect([await viewed(path, 'w1'), stderr]).toEqual([value, expect.stringContaining('stays public')]);
  });

  test('a first value in a wider scope is refused before the upload', async () => {
    const [path, value] = await aSecret('--node v1');
    const { code, stderr } = await attempt(`set files ${path} --content ${value} --vcluster v`);
    expect([code, stderr]).toEqual([4, expect.stringContaining('--secret or --no-secret')]);
    expect(filesWith(value, cluster.dataDir(1))).toEqual([]);
  });

  test('the content of a public file replaces a secret only with --no-secret', async () => {
    const [path, value] = await aSecret();
    await send('/etc/motd', `${value}\n`, {});
    await expect(send(path, `${value}\n`, { path })).rejects.toThrow('already public');
    for (const content of [`--content ${value}`, hashOf(`${value}\n`)])
      expect(await attempt(`set files ${path} ${content} --vcluster v`)).toMatchObject({ code: 4 });
    await pact(`set files ${path} --content ${value} --vcluster v --no-secret`);
    expect([await viewed(path), await viewed('/etc/motd')]).toEqual([value, value]);
  });

  test('the server keeps the secret of a program, unless that passes notSecret', async () => {
    const [path, value] = await aSecret();
    await send(path, value, { path }, { Node: 'v1' });
    await expectSecret(path, value);
    await send(path, `${value}b`, { path, notSecret: true });
    expect(await viewed(path, 'v2')).toBe(`${value}b`);
  });

  test('a content that arrives after its hash is secret', async () => {
    const [path, value] = await aSecret();
    await program.append(aCommit(V, { files: { [path]: hashOf(value) } }));
    await program.storeContent(Buffer.from(value), anIdentity());
    await expectSecret(path, value);
  });

  test('a content without a path becomes secret with its commit, which keeps its place in the stream', async () => {
    const [path, value] = await aSecret();
    const hash = await program.storeContent(Buffer.from(value), anIdentity());
    const [first, second] = await Promise.all([
      program.append(aCommit(V, { files: { [path]: hash } })),
      program.append(aCommit(V, { kernel: { 'vm.swappiness': '1' } })),
    ]);
    expect([await viewed(path), second.sequence]).toEqual(['secret', first.sequence + 1]);
    await vi.waitFor(() => expectSecret(path, value), 60_000);
  });
});
