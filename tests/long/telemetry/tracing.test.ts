/** Tests the OpenTelemetry traces that a collector receives. */
import { JournalClient } from '@pact-journal/journal-client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { append, commitOf, stubs } from '../../support/server/calls.ts';
import { CollectorStandIn, type ReceivedSpan } from '../../support/server/collector.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';

let collector: CollectorStandIn;
let cluster: TestCluster;

beforeAll(async () => {
  collector = await CollectorStandIn.start();
  cluster = await TestCluster.start({ nodes: 3, flags: ['--tracing-otlp-url', collector.url] });
});

afterAll(async () => {
  await cluster.stop();
  collector.close();
});

const spansOf = (id: string): readonly ReceivedSpan[] =>
  collector.spans.filter(({ requestId }) => requestId === id);

/** Returns the member and the name of the root, after checking that all other spans are its children. */
function rootOf(spans: readonly ReceivedSpan[]): string {
  const root = spans.find(({ parentSpanId }) => parentSpanId === undefined);
  for (const span of spans) if (span !== root) expect(span.parentSpanId).toBe(root?.spanId);
  return `${String(root?.instance)} ${String(root?.name)}`;
}

test('a commit is one trace over several members, and a boot is a separate trace', async () => {
  const leader = await cluster.leader();
  const follower = cluster.running.find((node) => node !== leader);
  const client = stubs(follower?.place.grpc ?? '');
  await append(client, commitOf('vm.traced', '1', { VCluster: 'ml' }), { 'x-pact-request-id': 'traced' });
  // The follower might not have applied the commit yet.
  const leading = stubs(leader.place.grpc);
  await new Promise<void>((resolve, reject) => {
    const boot = leading.boot.streamBootConfig({
      nodeId: 'n1',
      vclusterId: 'ml',
      lastKnownVersion: undefined,
    });
    boot
      .on('data', () => undefined)
      .on('error', reject)
      .on('end', resolve);
  });
  client.close();
  leading.close();

  const ofCommit = (): readonly ReceivedSpan[] => spansOf('traced');
  const { spans } = collector;
  const nodeName = (id: number | undefined): string => `pact/${String(id)}`;
  await expect
    .poll(() =>
      ofCommit()
        .map(({ instance, name }) => `${String(instance)} ${name}`)
        .sort(),
    )
    .toEqual(
      [
        ...[1, 2, 3].map((id) => `${nodeName(id)} apply`),
        `${nodeName(leader.place.id)} call`,
        `${nodeName(leader.place.id)} propose`,
        `${nodeName(follower?.place.id)} call`,
      ].sort(),
    );
  expect(new Set(ofCommit().map(({ traceId }) => traceId)).size).toBe(1);
  expect(new Set(ofCommit().map(({ spanId }) => spanId)).size).toBe(6);
  expect(rootOf(ofCommit())).toBe(`${nodeName(follower?.place.id)} call`);
  for (const { startTimeUnixNano, endTimeUnixNano } of ofCommit()) {
    expect(BigInt(endTimeUnixNano)).toBeGreaterThanOrEqual(BigInt(startTimeUnixNano));
  }
  await expect.poll(() => spans.filter(({ name }) => name === 'boot')).toHaveLength(1);
  const boot = spans.find(({ name }) => name === 'boot');
  expect(boot?.traceId).not.toBe(ofCommit()[0]?.traceId);
});

test('a commit of journal-client has one root too', async () => {
  const { grpc, id } = (await cluster.leader()).place;
  const journal = new JournalClient({ endpoints: [grpc] });
  await journal.commit({ vcluster: 'ml' }, { kernel: { 'vm.traced': '2' } }, { requestId: 'streamed' });
  journal.close();
  await expect.poll(() => spansOf('streamed')).toHaveLength(5);
  expect(rootOf(spansOf('streamed'))).toBe(`pact/${String(id)} call`);
});
