/** What happens to the replicas of the example. main.ts runs it in new namespaces, with a directory as its argument. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { History, nowUs } from '../chaos/history.ts';
import { eventually } from './eventually.ts';
import { callsWith, runLoad, sendTo } from './load.ts';
import { Pods } from './pods.ts';

const LATE_MS = 5_000;
const [directory = ''] = process.argv.slice(2);
assert.equal(process.pid, 1, 'this changes the network, so start it with pnpm test:long replicas');

const [pods, history, loading] = [new Pods(directory), new History(), new AbortController()];
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at);
const ipOf = (number: number): string => pods.running.get(number)?.ip ?? '';
const get = async (number: number, path: string): Promise<string> =>
  await (await sendTo(ipOf(number))(path)).text();

const untilReady = (number: number): Promise<void> =>
  eventually(async () => assert.match(await get(number, '/ready'), /"isReady":true/u));

/** After the action, the running replicas must be exactly the voters, report no problem, and accept writes. */
async function step(title: string, action: () => Promise<void> | void): Promise<void> {
  const startedUs = nowUs();
  await action();
  const { size } = pods.running;
  const healthy = { isReady: true, toleratedFailures: Math.floor((size - 1) / 2), problems: [] };
  for (const number of pods.running.keys())
    await eventually(async () => {
      assert.deepEqual(JSON.parse(await get(number, '/ready')), healthy);
      assert.match(await get(number, '/metrics'), new RegExp(`^raft_voters ${size}$`, 'mu'));
    });
  const settledUs = nowUs();
  if (!loading.signal.aborted)
    await eventually(() => assert.ok(history.lastWriteUs > settledUs, 'no write succeeds'));
  console.log(`ok: ${title}, in ${Math.round((nowUs() - startedUs) / 1e6)} s`);
}

async function scale(size: number): Promise<void> {
  const before = pods.running.size;
  for (const number of range(before, size)) pods.start(number, number % 2 === 0 ? LATE_MS : 0);
  await Promise.all(range(size, before).map((number) => pods.stop(number, 'SIGTERM')));
}

/** Like Kubernetes, it waits only for the readiness of each new pod. */
async function restartAll(emptied: readonly number[]): Promise<void> {
  for (const number of range(0, pods.running.size).reverse()) {
    await pods.stop(number, 'SIGTERM');
    if (emptied.includes(number)) pods.loseVolume(number);
    pods.start(number, number % 2 === 0 ? LATE_MS : 0);
    await untilReady(number);
  }
}

async function crash(numbers: readonly number[]): Promise<void> {
  await Promise.all(numbers.map((number) => pods.stop(number, 'SIGKILL')));
}

await pods.untilDnsRuns();
// The clients also use the replicas that are not ready.
const load = runLoad(
  (turn) => {
    const [member = 0, pod] = [...pods.running][turn % pods.running.size] ?? [];
    return pod && { member, calls: callsWith(sendTo(pod.ip)) };
  },
  history,
  loading.signal,
);
await step('3 replicas found the group', () => scale(3));
await step('5 replicas', () => scale(5));
await step('3 replicas, and a rolling restart right after it', () => scale(3).then(() => restartAll([2])));
await step('7 replicas, two of them with old volumes', () => scale(7));
await step('all founders lose their volumes, and their records are late', async () => {
  await crash([0, 1, 2]);
  for (const number of [0, 1, 2]) {
    pods.loseVolume(number);
    pods.start(number, LATE_MS);
  }
});
await step('3 replicas, while DNS is empty', () => {
  pods.setDnsEmpty(true);
  return scale(3);
});
pods.setDnsEmpty(false);
await step('a lost majority stops writes until it returns', async () => {
  await crash([1, 2]);
  const lostUs = nowUs();
  await eventually(async () =>
    assert.match(await get(0, '/ready'), /"isReady":false.*bring back member 2 and member 3/u),
  );
  await assert.rejects(callsWith(sendTo(ipOf(0))).write('refused', 1));
  assert.ok(history.lastWriteUs < lostUs, 'a minority has acknowledged a write');
  await scale(3);
});
loading.abort();
await load;
history.save(join(directory, 'history.jsonl'));
console.log(history.summary());

await step('an operator accepts the loss of most volumes', async () => {
  await eventually(async () => assert.ok(await callsWith(sendTo(ipOf(0))).write('kept', 7)));
  await crash([1, 2]);
  for (const number of [1, 2]) pods.loseVolume(number);
  await scale(3);
  await eventually(async () =>
    assert.match(
      await get(0, '/ready'),
      /member 2 and member 3 lost the data.*acceptDataLoss\(\) on this member/u,
    ),
  );
  pods.running.get(0)?.child.kill('SIGUSR2');
  await eventually(async () => assert.equal(await get(2, '/values/kept'), '7'));
});
// All other processes of the namespace end with this one.
process.exit(0);
