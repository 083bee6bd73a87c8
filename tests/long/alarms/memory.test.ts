/** Fills the small heap of a real member. */
import { status } from '@grpc/grpc-js';
import { JournalClient } from '@pact-journal/journal-client';
import { aCommit, anOperation } from '@pact-journal/journal-state/testing';
import { expect, onTestFinished, test } from 'vitest';
import { Alarms } from '../../../apps/journal-server/src/server/alarms/alarms.ts';
import { MemoryGuard } from '../../../apps/journal-server/src/server/alarms/memory-guard.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { append, stubs } from '../../support/server/calls.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

const MIB = 2 ** 20;
const NODES = Array.from({ length: 10_000 }, (_, at) => `n${String(at).padStart(5, '0')}`);

test('an alarm comes first, then commits are refused, and the member boots nodes before and after a crash', async () => {
  const cluster = await TestCluster.prepare({ env: () => ({ NODE_OPTIONS: '--max-old-space-size=128' }) });
  onTestFinished(() => cluster.stop());
  const node = cluster.startNode(1);
  await node.ready();
  const client = new JournalClient({ endpoints: [node.place.grpc] });
  onTestFinished(() => client.close());
  const once = stubs(node.place.grpc);
  onTestFinished(() => once.close());
  const run = (command: string) => runHere([...command.split(' '), '--endpoint', node.place.grpc]);
  expect(await run('node assign n00001 ml --create')).toMatchObject({ code: 0 });
  const alarms = new Set<string>();
  let last = 0;
  const fill = async (): Promise<void> => {
    for (; last < 1_000; last += 1) {
      // journal-client would repeat a refused commit until its deadline.
      await append(once, aCommit({ Nodes: NODES }, { kernel: { [`vm.key${String(last + 1)}`]: '1' } }));
      for (const { code } of (await client.status()).alarms) alarms.add(code);
    }
  };
  await expect(fill()).rejects.toThrow(/of its 128 MiB of heap: raise --max-old-space-size/u);
  expect(alarms).toContain('memoryLow');
  await client.recordOperation(anOperation('still recorded'));
  expect(await run('unset kernel vm.key1 --node n00001')).toMatchObject({ code: 0 });
  expect((await run('boot n00001 --full')).stdout).toContain(`vm.key${String(last)} `);
  await node.kill('SIGKILL');
  await cluster.startNode(1).ready();
  expect((await run('boot n00001 --full')).stdout).toContain(`vm.key${String(last)} `);
});

test('the leader refuses for a voter that lacks memory, and changes that would not fit together', async () => {
  let heapWithGarbage = 0;
  const guard = new MemoryGuard(new Alarms(), 1, () => heapWithGarbage);
  const refusal = (mib: number, voters = [1, 2]) => guard.refusal(mib * MIB, () => voters)?.message;
  const use = (mib: number) => ({ usedBytes: mib * MIB, limitBytes: 100 * MIB });
  guard.measured({ heap: use(0), machine: use(0) });
  expect([refusal(80), refusal(40)]).toEqual([expect.stringContaining('can need 80 MiB'), undefined]);
  const applied = guard.reserve(40 * MIB, Promise.resolve());
  expect(refusal(40)).toContain('can need 80 MiB');
  const codes = [80, 40].map((mib) => guard.refusal(mib * MIB, () => [1])?.code);
  expect(codes, 'only the second can fit later').toEqual([
    status.FAILED_PRECONDITION,
    status.RESOURCE_EXHAUSTED,
  ]);
  await applied;
  expect(refusal(40), 'the first change has only replaced values').toBeUndefined();
  heapWithGarbage = 40 * MIB;
  expect(refusal(40)).toContain('can need 80 MiB');
  guard.heard(2, [{ code: 'memoryFull', message: 'member 2 is full' }]);
  expect([refusal(1), refusal(1, [1, 3])]).toEqual(['member 2 is full', undefined]);
  guard.heard(2, []);
  guard.measured({ heap: use(0), machine: use(90) });
  expect(refusal(1)).toContain('give its machine or container more memory');
});
