/** Erasing and rotating rewrite a chunk, and the members then delete the old one. A member that lags can still need it. */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, anIdentity, node } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { TestCluster, type NodePlace } from '../../support/server/test-cluster.ts';

const WAIT = { timeout: 60_000, interval: 100 };
const chunksOf = ({ dataDir }: NodePlace): string => join(dataDir, 'raft', 'snapshots', 'chunks');

test.each(['an erasure', 'a rotation'])(
  'a member whose damaged chunk is gone everywhere after %s takes a snapshot',
  async (what) => {
    const cluster = await TestCluster.prepare({ nodes: 3 });
    onTestFinished(() => cluster.stop());
    await cluster.startAll([], 120_000);
    const journal = new JournalClient({ endpoints: cluster.places.slice(0, 2).map(({ grpc }) => grpc) });
    onTestFinished(() => journal.close());
    const [one, two, three] = cluster.places as [NodePlace, NodePlace, NodePlace];
    const run = (command: string, { grpc } = one): ReturnType<typeof runHere> =>
      runHere([...command.split(' '), '--endpoint', grpc]);
    await journal.assignNodes(['n1', 'n2'], 'ml', { author: anIdentity() });
    await journal.transferLeadership(1);
    await run(`secret encrypt ${one.dataDir}.first`);
    const store = (content: Buffer): Promise<string> =>
      journal.storeContent(content, anIdentity(), { secret: true });
    const unused = await store(randomBytes(800_000));
    await journal.append(
      aCommit(node('n1'), { files: { '/etc/a': await store(Buffer.from('riverstone')) } }),
    );
    const large = (): string | undefined =>
      readdirSync(chunksOf(three)).find((name) => statSync(join(chunksOf(three), name)).size > 500_000);
    await expect.poll(() => run('snapshot', three).then(large), WAIT).toBeDefined();
    const name = large() ?? '';

    const member = cluster.node(3);
    const { pid } = await member.ready();
    await run('snapshot');
    await run('snapshot', two);
    writeFileSync(join(chunksOf(three), name), 'torn', { flag: 'r+' });
    // A rotation starts only if all members respond. The leader rewrites the contents afterwards.
    if (what === 'a rotation') await journal.secrets.useKey(randomBytes(32), anIdentity());
    process.kill(pid, 'SIGSTOP');
    if (what === 'an erasure') await journal.secrets.erase(unused, anIdentity(), '');
    await expect
      .poll(() => [one, two].some((place) => existsSync(join(chunksOf(place), name))), WAIT)
      .toBe(false);
    process.kill(pid, 'SIGCONT');

    const { index } = await journal.append(aCommit(node('n1'), { kernel: { 'vm.a': '1' } }));
    await expect.poll(async () => (await member.health())?.applied_index, WAIT).toBeGreaterThanOrEqual(index);
    await expect
      .poll(async () => (await fetch(`http://${three.grpc}/boot/n1.tar`)).text(), WAIT)
      .toContain('riverstone');
    await expect.poll(() => existsSync(join(chunksOf(three), name)), WAIT).toBe(false);
    expect(await run('verify')).toMatchObject({ code: 0 });
  },
  300_000,
);
