/** Simulates a hostile compute node with a valid certificate. */
import { randomBytes } from 'node:crypto';
import { connect, type ClientHttp2Session } from 'node:http2';
import { status } from '@grpc/grpc-js';
import { config, journal, policy, stream } from '@pact-journal/journal-proto';
import { afterEach, expect, it } from 'vitest';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { SecuredCluster } from '../../support/server/secured-cluster.ts';

const { appendEntry, listEntries } = journal.ConfigServiceDefinition;
const { appendStream } = journal.JournalAppendServiceDefinition;
const PATHS = [
  appendEntry.path,
  listEntries.path,
  appendStream.path,
  journal.NodeServiceDefinition.updateNodeState.path,
  policy.PolicyServiceDefinition.evaluate.path,
  stream.BootConfigServiceDefinition.streamBootConfig.path,
  stream.BootConfigServiceDefinition.subscribeConfigUpdates.path,
];
const ROUNDS = 20;

let cluster: SecuredCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

function report(nodeId: string, items: number): Buffer {
  const kernel = Array.from({ length: items }, (_, at) => ({
    key: `a.${String(at)}`,
    action: config.DeltaAction.ADD,
    actualValue: '1',
  }));
  const entry = {
    entryType: config.EntryType.DRIFT_DETECTED,
    scope: { scope: { $case: 'nodeId' as const, value: nodeId } },
    author: { principal: nodeId, principalType: 'service', role: 'x' },
    stateDelta: { kernel },
  };
  return appendEntry.requestSerialize(journal.AppendEntryRequest.fromPartial({ entry }));
}

function framed(message: Buffer, lengthBytes = message.length): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(lengthBytes, 1);
  return Buffer.concat([prefix, message]);
}

/** Sends random bytes, large reports, too many items and endless messages to every method. */
async function attack(session: ClientHttp2Session): Promise<void> {
  const large = report('node-1', 20_000);
  const items = Buffer.alloc(2 ** 21).fill(Buffer.from([0x0a, 0]));
  const tooMany = Buffer.concat([Buffer.from([0x22, 0x80, 0x80, 0x80, 1]), items]);
  for (let round = 0; round < ROUNDS; round += 1) {
    for (const path of PATHS) {
      const request = session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
      });
      request.on('error', () => undefined);
      if (round % 4 !== 0) request.resume(); // otherwise the client reads nothing
      const kind = round % 10;
      if (kind === 0) request.write(framed(large.subarray(0, 100_000), large.length));
      else if (kind === 1 && path === appendEntry.path) request.end(framed(large));
      else if (kind === 2) request.end(framed(tooMany));
      else request.end(framed(randomBytes(round * 20)));
    }
    await new Promise(setImmediate);
  }
}

it('does not stop a member, change the leader, or block other nodes', async () => {
  // The timeout is long, because all members run in this process.
  cluster = await SecuredCluster.start({
    nodes: 3,
    flags: { 'election-timeout': '3s', 'drain-timeout': '0ms' },
  });
  const { nodes } = cluster;
  const terms = async (): Promise<readonly (string | undefined)[]> =>
    Promise.all(
      nodes.map(async ({ metrics }) => {
        const text = await (await fetch(`http://${metrics}/metrics`)).text();
        return /^pact_raft_term\S* (\d+)$/mu.exec(text)?.[1];
      }),
    );
  const before = await terms();
  const identity = cluster.tls(cluster.identity('node-node-1/client'));
  const sessions = nodes.map(({ grpc }) =>
    connect(`https://${grpc}`, { ...identity, maxSessionMemory: 1_000 }),
  );
  for (const session of sessions) session.on('error', () => undefined);
  const attacks = sessions.map(attack);
  const other = clientOf(nodes[0]?.grpc ?? '', cluster.channel(cluster.identity('node-node-2/client')));
  for (let count = 0; count < 5; count += 1) {
    const end = await callPath(other, appendEntry.path, report('node-2', 1), undefined, 30_000);
    expect(end).toMatchObject({ code: status.OK });
  }
  await Promise.all(attacks);
  for (const session of sessions) session.destroy();
  expect(await terms()).toEqual(before);
  other.close();
});
