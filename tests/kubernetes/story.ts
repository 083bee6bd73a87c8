/** Follows the example's README, and then scales, updates and damages the service under load. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { readFileSync } from 'node:fs';
import { nowUs } from '../chaos/history.ts';
import { eventually } from '../replicas/eventually.ts';
import { sendTo } from '../replicas/load.ts';
import { Clients } from './clients.ts';
import { shell, startCluster } from './cluster.ts';
import { NODE_IP, UPSTREAM_DNS_PORT } from './settings.ts';

const ROLLED_OUT = 'kubectl rollout status statefulset/registers';
const field = (object: string, path: string): Promise<string> =>
  shell(`kubectl get ${object} -o 'jsonpath={${path}}'`);
const ofPods = async (path: string): Promise<string[]> =>
  (await field('pods', `.items[*]${path}`)).split(' ');
const get = async (ip: string, path: string): Promise<string> => await (await sendTo(ip)(path)).text();

/** Waits until exactly this many pods run, vote, and report no problem. */
async function untilSettled(size: number): Promise<void> {
  await shell(ROLLED_OUT);
  const healthy = { isReady: true, toleratedFailures: Math.floor((size - 1) / 2), problems: [] };
  await eventually(async () => {
    const ips = await ofPods('.status.podIP');
    assert.equal(ips.length, size);
    for (const ip of ips) {
      assert.deepEqual(JSON.parse(await get(ip, '/ready')), healthy);
      assert.match(await get(ip, '/metrics'), new RegExp(`^raft_voters ${size}$`, 'mu'));
    }
  });
  assert.deepEqual(await ofPods('.status.containerStatuses[0].restartCount'), Array(size).fill('0'));
}

/** Only a crash may fail requests. */
async function step(
  title: string,
  size: number,
  action: () => Promise<unknown>,
  isCrash = false,
): Promise<void> {
  const [startedUs, before] = [nowUs(), clients.requests];
  await action();
  await untilSettled(size);
  const settledUs = nowUs();
  await eventually(() => assert.ok(clients.history.lastWriteUs > settledUs, 'no write succeeds'));
  await clients.untilAnswered();
  const failures = clients.failures.splice(0);
  assert.ok(
    isCrash || failures.length === 0,
    `${title}: ${failures.length} requests failed\n${failures.slice(0, 20).join('\n')}`,
  );
  const seconds = Math.round((nowUs() - startedUs) / 1e6);
  console.log(
    `ok: ${title}, in ${seconds} s; errors in ${failures.length} of ${clients.requests - before} requests`,
  );
}

async function update(): Promise<void> {
  const before = await ofPods('.metadata.uid');
  await shell(`kubectl rollout restart statefulset/registers; ${ROLLED_OUT}`);
  assert.ok(
    (await ofPods('.metadata.uid')).every((uid) => !before.includes(uid)),
    'a pod was not replaced',
  );
}

async function destroyLeader(): Promise<void> {
  const metrics = await Promise.all((await ofPods('.status.podIP')).map((ip) => get(ip, '/metrics')));
  const pod = `registers-${metrics.findIndex((text) => /^raft_is_leader 1$/mu.test(text))}`;
  const volumeOf = (): Promise<string> => field(`pvc/data-${pod}`, '.spec.volumeName');
  const lost = await volumeOf();
  const container = await field(`pod/${pod}`, '.status.containerStatuses[0].containerID');
  await shell(`kubectl delete --wait=false pvc/data-${pod} pod/${pod}
    ctr --namespace k8s.io tasks kill --signal KILL ${container.replace('containerd://', '')}`);
  await eventually(async () => assert.ok(!['', lost].includes(await volumeOf()), `${pod} has no new volume`));
}

await startCluster();
// The upstream server never responds. One query shows that CoreDNS does forward other names to it.
let forwarded = '';
createSocket('udp4', (query) => (forwarded += query.toString('latin1'))).bind(UPSTREAM_DNS_PORT, '127.0.0.1');
const resolver = new Resolver({ timeout: 1_000, tries: 1 });
resolver.setServers([NODE_IP]);
await eventually(async () => {
  await assert.rejects(resolver.resolve4('outside.example'));
  assert.match(forwarded, /outside/u);
});
console.log(
  `ok: Kubernetes ${await field('node/node', '.status.nodeInfo.kubeletVersion')} runs without upstream DNS`,
);

const [, founding, scaling] =
  /```sh\n(kubectl create secret.*?)(kubectl scale.*?)```/su.exec(readFileSync('README.md', 'utf8')) ?? [];
assert.ok(founding !== undefined && scaling !== undefined, 'the README has no recipe');
await shell(founding);
await untilSettled(3);
const service = await field('service/registers-http', '.spec.clusterIP');
await eventually(() => sendTo(service, 80)('/live'));
console.log('ok: 3 replicas found the group');

const clients = new Clients(service);
await step('5 replicas', 5, () => shell(scaling));
await step('a rolling update of 5 replicas', 5, update);
await step('3 replicas', 3, () => shell('kubectl scale statefulset/registers --replicas=3'));
await step('a rolling update of 3 replicas', 3, update);
await step('the leader crashes and loses its volume', 3, destroyLeader, true);
await clients.stop();

for (const ip of await ofPods('.status.podIP')) await clients.assertNothingLost(ip);
console.log(`ok: each replica has all ${clients.acknowledged.length} keys that were written once`);
assert.ok(!forwarded.includes('registers'), "a lookup of a replica's name has left the cluster");
clients.history.save('history.jsonl');
console.log(clients.history.summary());
process.exit(0);
