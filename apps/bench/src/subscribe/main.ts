/**
 * `subscribe`: many nodes, each with a separate connection, subscribe to one member. Measures the memory of the member,
 * and the time until the last node has the update of a global commit. There is no alternative to compare with.
 */
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { join } from 'node:path';
import { stream } from '@pact-journal/journal-proto';
import { framed } from '@pact-journal/rpc-server';
import { readOptions } from '../options.ts';
import { median, print, round } from '../report.ts';
import type { BenchReport } from '../report.ts';

const MIB = 1024 * 1024;

interface Stats {
  readonly type: 'stats';
  readonly subscribers: number;
  readonly rssBytes: number;
}

async function statsOf(server: ChildProcess): Promise<Stats> {
  server.send({ type: 'stats' });
  const [stats] = (await once(server, 'message')) as [Stats];
  return stats;
}

/** Subscribes as node `index`, and calls `onUpdate` for each update. Resolves when the subscription is open. */
async function follow(address: string, index: number, onUpdate: () => void): Promise<ClientHttp2Session> {
  const session = connect(`http://${address}`);
  const { path, requestSerialize } = stream.BootConfigServiceDefinition.subscribeConfigUpdates;
  const request = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  const message = requestSerialize({ nodeId: `node-${index}`, vclusterId: 'ml', fromSequence: 0 });
  request.on('data', onUpdate); // an update is far smaller than a frame
  request.end(framed(message));
  await once(request, 'response');
  return session;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { subscribers: count, commits } = readOptions(args, { subscribers: 10_000, commits: 20 });
  const server = fork(join(import.meta.dirname, 'server.ts'), {
    stdio: 'inherit',
    // The same option as for journal-server.
    execArgv: [...process.execArgv, '--max-semi-space-size=16'],
  });
  const sessions: ClientHttp2Session[] = [];
  try {
    const [{ port }] = (await once(server, 'message')) as [{ readonly port: number }];
    const before = await statsOf(server);
    let received = 0;
    let onReceived = (): void => undefined;
    for (let first = 0; first < count; first += 200) {
      const batch = Array.from({ length: Math.min(200, count - first) }, (_, index) =>
        follow(`127.0.0.1:${port}`, first + index, () => {
          received += 1;
          onReceived();
        }),
      );
      sessions.push(...(await Promise.all(batch)));
    }
    const idle = await statsOf(server);
    const latenciesMs: number[] = [];
    for (let commit = 0; commit < commits; commit += 1) {
      received = 0;
      const startedMs = performance.now();
      const all = new Promise<void>((resolve) => {
        onReceived = () => {
          if (received === count) resolve();
        };
      });
      server.send({ type: 'append' });
      await all;
      latenciesMs.push(performance.now() - startedMs);
    }
    const after = await statsOf(server);
    const ours = {
      subscribers: after.subscribers,
      idle_mib: round((idle.rssBytes - before.rssBytes) / MIB),
      peak_mib: round((after.rssBytes - before.rssBytes) / MIB),
      all_updated_p50_ms: round(median(latenciesMs)),
      all_updated_max_ms: round(Math.max(...latenciesMs)),
    };
    print(
      `${ours.subscribers} subscribers cost ${ours.idle_mib} MiB, ${ours.peak_mib} MiB after ${latenciesMs.length} commits; all have an update after ${ours.all_updated_p50_ms} ms (median), ${ours.all_updated_max_ms} ms at most`,
    );
    return { ours, peer: null, ratios: {} };
  } finally {
    for (const session of sessions) session.destroy();
    if (server.connected) server.send({ type: 'stop' });
  }
}
