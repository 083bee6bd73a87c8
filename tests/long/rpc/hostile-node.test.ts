/**
 * A compute node sends whatever it likes to all methods of all members. `PACT_SECONDS=600` does this for ten minutes.
 */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { Client, credentials, type ClientDuplexStream } from '@grpc/grpc-js';
import { journal, newEntryToWire, policy, stream } from '@pact-journal/journal-proto';
import { anEntry, node } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { initCerts } from '@pact-journal/journal-auth';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import { append, commitOf, stubs } from '../../support/server/calls.ts';
import { OpenIdProvider } from '../../support/server/openid-provider.ts';
import { protection } from '../../support/server/secured-cluster.ts';
import { freePorts, killAllNodes, TestNode } from '../../support/server/test-cluster.ts';

const SECONDS = Number(process.env['PACT_SECONDS'] ?? 10);
const CALLERS = 16;

let directory: string;
let provider: OpenIdProvider;
let members: readonly TestNode[];

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'pact-hostile-'));
  provider = await OpenIdProvider.start();
  const folder = join(directory, 'certs');
  await initCerts({ folder, clusterId: 'pact', members: [1, 2, 3], hosts: [], nodes: ['n1'], days: 2 });
  const first = await freePorts(9);
  const places = [1, 2, 3].map((id) => {
    const address = (port: number): string => `127.0.0.1:${String(first + 3 * (id - 1) + port)}`;
    const dataDir = join(directory, `node-${String(id)}`);
    return { id, dataDir, grpc: address(0), raft: address(1), metrics: address(2) };
  });
  const list = places.flatMap(({ id, raft, grpc, metrics }) => [
    '--member',
    `${String(id)}=${raft},${grpc},${metrics}`,
  ]);
  members = places.map((place) => {
    const files = Object.entries(protection(folder, place.id)).flatMap(([name, path]) => [`--${name}`, path]);
    return new TestNode(place, [...list, ...files, '--auth-issuer', provider.issuer]);
  });
  await Promise.all(members.map((member) => member.ready()));
});

afterAll(async () => {
  await killAllNodes();
  await provider.stop();
  await rm(directory, { recursive: true, force: true });
});

const METHODS = [journal, policy, stream].flatMap((messages) =>
  Object.entries(messages).flatMap(([name, definition]) =>
    name.endsWith('Definition')
      ? Object.values(definition as Readonly<Record<string, { path: string }>>)
      : [],
  ),
);

const oneOf = <Item>(items: readonly Item[]): Item => items[Math.floor(Math.random() * items.length)] as Item;

/** Returns a report of the node, an entry that it cannot write, or random bytes. */
function randomRequest(path: string): Buffer {
  if (path.endsWith('/AppendEntry') && Math.random() < 0.8) {
    const types = [
      'ExecLog',
      'ShellSession',
      'DriftDetected',
      'CapabilityChange',
      'Commit',
      'Rollback',
    ] as const;
    const message = 'x'.repeat(Math.floor(Math.random() * 20_000));
    const entry = newEntryToWire(anEntry({ entry_type: oneOf(types), scope: node('n1'), message }));
    return Buffer.from(journal.AppendEntryRequest.encode({ entry }).finish());
  }
  if (Math.random() < 0.3)
    return Buffer.from(stream.BootConfigRequest.encode({ nodeId: 'n1', vclusterId: 'gpu' }).finish());
  return Buffer.from(Array.from({ length: Math.floor(Math.random() * 200) }, () => Math.random() * 256));
}

/** Calls random methods until the time is over. Returns how many calls succeeded. */
async function attack(client: Client, endMs: number): Promise<number> {
  const raw = (bytes: Buffer): Buffer => bytes;
  let count = 0;
  while (Date.now() < endMs) {
    const { path } = oneOf(METHODS);
    const call: ClientDuplexStream<Buffer, Buffer> = client.makeBidiStreamRequest(path, raw, raw, {
      deadline: Date.now() + 2_000,
    });
    const ended = new Promise<boolean>((resolve) => {
      call.on('error', () => resolve(false)).on('end', () => resolve(true));
      call.resume();
    });
    call.end(randomRequest(path));
    if (await ended) count += 1;
  }
  return count;
}

it(
  'cannot stop commits, cause an election or a restart, or use more memory than allowed',
  { timeout: SECONDS * 1_000 + 60_000 },
  async () => {
    await expect.poll(async () => (await members[0]?.health())?.leader_id).toBeGreaterThan(0);
    const before = await Promise.all(members.map(async (member) => (await member.health())?.term));

    const own = join(directory, 'certs/node-n1/client');
    const tls = createSecureContext({
      ca: readFileSync(join(directory, 'certs/server-ca.pem')),
      cert: readFileSync(`${own}.pem`),
      key: readFileSync(`${own}.key`),
    });
    const clients = Array.from(
      { length: CALLERS },
      (_, at) =>
        new Client(oneOf(members.slice(at % 3)).place.grpc, credentials.createFromSecureContext(tls)),
    );
    const endMs = Date.now() + SECONDS * 1_000;
    const attacks = clients.map((client) => attack(client, endMs));

    const [member] = members;
    const administrator = stubs(`unix:${localSocketPath(member?.place.dataDir ?? '')}`);
    let commits = 0;
    while (Date.now() < endMs) {
      await append(administrator, commitOf('vm.swappiness', String(commits)));
      commits += 1;
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    const accepted = (await Promise.all(attacks)).reduce((sum, count) => sum + count, 0);
    for (const client of clients) client.close();
    administrator.close();

    expect(accepted).toBeGreaterThan(0);
    // Every commit but the last was acknowledged during the attack.
    expect(commits).toBeGreaterThan(2);
    expect(await Promise.all(members.map(async (each) => (await each.health())?.term))).toEqual(before);
    expect(members.map(({ running, announcements }) => [running, announcements])).toEqual([
      [true, 1],
      [true, 1],
      [true, 1],
    ]);
    for (const { pid } of members) {
      const [, kib = ''] =
        /^VmRSS:\s+(\d+) kB$/mu.exec(readFileSync(`/proc/${String(pid)}/status`, 'utf8')) ?? [];
      expect(Number(kib) / 1024).toBeLessThan(1_024);
    }
  },
);
