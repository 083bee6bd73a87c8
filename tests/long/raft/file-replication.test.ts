/** Tests that all members have the contents of files, also after a restart and in a copy of the data. */
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, anIdentity, node } from '@pact-journal/journal-state/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const LARGEST = new Uint8Array(1024 * 1024).map((_, at) => (at * 31) % 256);

let cluster: TestCluster;

/** Calls one member only. */
async function at<Result>(id: number, use: (journal: JournalClient) => Promise<Result>): Promise<Result> {
  const journal = new JournalClient({ endpoints: [cluster.node(id).place.grpc] });
  try {
    return await use(journal);
  } finally {
    journal.close();
  }
}

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3 });
});

afterAll(() => cluster.stop());

test('every member stores and returns contents', async () => {
  const followers = cluster.running.map(({ place }) => place.id);
  for (const id of followers) {
    await at(id, async (journal) => {
      const content = new TextEncoder().encode(`{{node.name}} by member ${String(id)}`);
      const hash = await journal.storeContent(content, anIdentity());
      const item = { value: hash, spec: { template: true } } as const;
      await journal.append(aCommit(node('n1'), { files: { [`/etc/${String(id)}`]: item } }));
    });
  }
  await at(1, async (journal) => {
    const hash = await journal.storeContent(LARGEST, anIdentity());
    await journal.append(aCommit(node('n1'), { files: { '/etc/large': hash } }));
  });
  await expectFiles(followers);
});

test('a member has them after a restart from its snapshot, and a copy can be verified', async () => {
  await at(2, (journal) => journal.createSnapshot());
  await cluster.node(2).kill('SIGTERM');
  const { dataDir } = cluster.node(2).place;
  const copy = join(dataDir, '..', 'copy');
  for (const args of [
    ['verify', dataDir],
    ['restore', '--from', dataDir, '--data-dir', copy],
    ['verify', copy],
  ]) {
    const result = await runHere(args);
    expect(result, result.stderr).toMatchObject({ code: 0 });
  }
  cluster.startNode(2);
  await cluster.leader();
  await expectFiles([2]);
});

async function expectFiles(members: readonly number[]): Promise<void> {
  for (const id of members) {
    await at(id, async (journal) => {
      const textOf = async (path: string): Promise<string> =>
        new TextDecoder().decode((await journal.file({ Node: 'n1' }, path)).content);
      const { content } = await journal.file({ Node: 'n1' }, '/etc/large');
      expect(Buffer.from(LARGEST).equals(content)).toBe(true);
      for (const by of [1, 2, 3])
        expect(await textOf(`/etc/${String(by)}`)).toBe(`n1 by member ${String(by)}`);
    });
  }
}
