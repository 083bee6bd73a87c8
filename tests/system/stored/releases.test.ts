/** Opens what each release has stored. `record.ts` writes these fixtures with the real release. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { credentials } from '@grpc/grpc-js';
import { BootClient } from '@pact-journal/boot-stream';
import { JournalClient, openSpool } from '@pact-journal/journal-client';
import { changesConfiguration, RULES_NEWEST } from '@pact-journal/journal-state';
import { aCommit } from '@pact-journal/journal-state/testing';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { freePlaces, groupFlags, type NodePlace } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';
import type { RunningServer } from '../../../apps/journal-server/src/server/server.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { effective, usePythonClient } from '../replay/python-client.ts';
import { clientOf } from '../../support/server/raw-call.ts';
import { storedReleases, unpackRelease } from './archives.ts';
import { all, contentsOf, type Contents } from './contents.ts';
import { JOB, SPOOLED } from './story.ts';

const pythonClient = usePythonClient();

/** Runs a single member in this process, because new processes would take most of the time. */
async function serve(place: NodePlace): Promise<RunningServer> {
  const server = await startHere(place, groupFlags([place]), pino({ enabled: false }));
  await server.ready();
  return server;
}

describe.each(storedReleases())('what %s has stored', (release) => {
  let expected: Contents;
  let server: RunningServer;
  let directory: string;
  let dataDir: string;
  let endpoint: string;
  let client: JournalClient;

  async function done(command: string, stdin = ''): Promise<string> {
    const { code, stdout, stderr } = await runHere(command.split(' '), {
      env: { PACT_ENDPOINT: endpoint },
      stdin,
    });
    expect(code, `${command}: ${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** The TTL and the approval end at the start, so entries follow the recorded ones. */
  async function expectRecorded(journal: JournalClient): Promise<void> {
    const found = await contentsOf(journal);
    expect({ ...found, entries: found.entries.slice(0, expected.entries.length) }).toEqual(expected);
  }

  async function booted(pattern: RegExp): Promise<string[]> {
    const lines = (await done('boot n1 --full')).split('\n');
    return lines.filter((line) => pattern.test(line)).map((line) => line.trim());
  }

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'pact-stored-'));
    const [place = expect.fail()] = await freePlaces(directory, 1);
    ({ dataDir, grpc: endpoint } = place);
    unpackRelease(release, directory);
    expected = JSON.parse(readFileSync(join(directory, 'contents.json'), 'utf8')) as Contents;
    cpSync(join(directory, 'data'), dataDir, { recursive: true });
    server = await serve(place);
    client = new JournalClient({ endpoints: [endpoint] });
    // The member replaces the address that it had when the fixture was recorded.
    await vi.waitFor(async () => expect(await client.members()).toMatchObject([{ grpc: endpoint }]), 60_000);
  });

  afterAll(async () => {
    client.close();
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  test('has no damage', async () => {
    expect(await done(`verify ${directory}/data`)).toContain('no damage');
    expect(await done(`backup verify file://${directory}/backup`)).toContain('no damage');
  });

  test('opens with the same log and the same configuration', async () => {
    await expectRecorded(client);
    expect(await done('verify')).toContain('no damage');
  });

  test('is restored from its backup', async () => {
    const [place = expect.fail()] = await freePlaces(mkdtempSync(join(directory, 'restored-')), 1);
    const { dataDir: restored, grpc } = place;
    await done(`restore --from file://${directory}/backup --data-dir ${restored} --node-id 1`);
    const other = await serve(place);
    const journal = new JournalClient({ endpoints: [grpc] });
    onTestFinished(async () => {
      journal.close();
      await other.stop();
    });
    await expectRecorded(journal);
  });

  test('ends its TTL and its approval', async () => {
    await expect.poll(() => done('blame --vcluster debug')).not.toContain('a = 1');
    await expect.poll(() => client.approvals()).toEqual([]);
  });

  test("is replayed by the manual's client, from all entries and from their chain", async (context) => {
    const python = await pythonClient(context);
    const nodes = (await all(client.nodes())).map(({ node_id }) => node_id);
    expect(nodes).toContain('n1');
    const entries = await all(client.entries());
    const links = entries.filter(({ entry_type }) => changesConfiguration(entry_type));
    const raw = clientOf(endpoint, credentials.createInsecure());
    onTestFinished(() => raw.close());
    const chain = await python.readChain(`chain ${release}`, links.at(-1)?.sequence ?? 0, nodes, {
      client: raw,
    });
    expect(chain.map(({ sequence }) => sequence)).toEqual(links.map(({ sequence }) => sequence));
    const steps = await python.read(release, { address: endpoint }, nodes);
    expect(steps.length).toBeGreaterThanOrEqual(entries.length);
    for (const { sequence, values } of steps) {
      const wanted = nodes.map(async (node) => [node, await effective(client, node, sequence)] as const);
      expect(values, `after entry ${sequence}`).toEqual(Object.fromEntries(await Promise.all(wanted)));
    }
    for (const { sequence, values } of chain)
      expect(values, `after link ${sequence}`).toEqual(steps[sequence]?.values);
  });

  test('accepts a commit, and rises to the newest feature level', async () => {
    const { sequence } = await client.append(aCommit({ VCluster: 'jobs' }, { kernel: { 'vm.new': '1' } }));
    expect(sequence).toBeGreaterThanOrEqual(expected.entries.length);
    expect(await done('blame --vcluster jobs')).toContain('vm.new = 1');
    await expect
      .poll(async () => JSON.parse(await done('status --json')) as unknown)
      .toMatchObject({ feature_level: RULES_NEWEST });
  });

  test('gives a repeated request its first answer', async () => {
    const { sequence } = await client.append(JOB.entry, { requestId: JOB.requestId });
    expect(sequence).toBeLessThan(expected.entries.length);
  });

  test('forwards its spool', async () => {
    const spool = await openSpool({ directory: join(directory, 'spool'), client });
    await spool.drain();
    expect(spool.status()).toMatchObject({ forwarded: 1, rejected: 0 });
    await spool.close();
    expect(await done('log --node n1 --json')).toContain(`"policy_ref":"${String(SPOOLED.policy_ref)}"`);
  });

  test('boots nodes with the present form of a mount', async () => {
    const boots = new BootClient({ endpoints: [endpoint] });
    onTestFinished(() => boots.close());
    const { overlay } = await boots.boot({ nodeId: 'n1' });
    expect(zstdDecompressSync(overlay.data).toString()).toContain('"value":"nfs4:nas:/home (hard)"');
  });

  test('is not changed by an edit that changes nothing', async () => {
    vi.stubEnv('VISUAL', 'true');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await done('edit --vcluster ml')).toBe('nothing changed\n');
  });

  test.each([
    ['services', 'sshd.service', 'disabled', /sshd/u],
    ['kernel', 'vm.swappiness', '10', /swappiness/u],
    ['mounts', '/home', 'nas2:/home', /\/home/u],
    ['files', '/etc/motd', `sha256:${'1'.repeat(64)}`, /motd/u],
  ])('can be changed and removed under the usual spelling: %s %s', async (kind, key, value, pattern) => {
    await done(`set ${kind} ${key} ${value} --vcluster ml`);
    expect(await booted(pattern)).toEqual([expect.stringContaining(kind === 'files' ? key : value)]);
    expect(await done(`get ${kind} ${key} --vcluster ml --json`)).toContain(value);
    await done(`unset ${kind} ${key} --vcluster ml`);
    expect(await booted(pattern)).toEqual([]);
    await done('rollback --to 1 --vcluster ml');
    expect(await booted(pattern)).toHaveLength(1);
    await done('commit --vcluster ml -f -', JSON.stringify({ [kind]: [{ action: 'Remove', key }] }));
    expect(await booted(pattern)).toEqual([]);
  });

  test('can be removed completely', async () => {
    await done(`rollback --to ${String(expected.entries.length - 1)} --vcluster ml`);
    for await (const { kind, item } of client.declarations({ VCluster: 'ml' }))
      await done(`unset ${kind} ${item.key} --vcluster ml`);
    // The entry that ends a node's revert would list the node again after its removal.
    for (const { name, undo } of await client.changes.rollouts.list({}))
      if (undo?.others.length) await done(`rollout abort ${name}`);
    for await (const { node_id } of client.nodes()) {
      await done(`set kernel c 3 --node =${node_id}`);
      await done(`node remove =${node_id}`);
    }
    expect(await done('node list --json')).not.toContain('node_id');
    expect(await done('blame --vcluster ml')).not.toMatch(/vcluster ml/u);
    await server.stop();
    expect(await done(`verify ${dataDir}`)).toContain('no damage');
  });
});
