import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { JournalClient } from '@pact-journal/journal-client';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { freePlaces, type NodePlace } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';
import type { RunningServer } from '../../../apps/journal-server/src/server/server.ts';
import { runHere } from '../../support/server/run-cli.ts';

const PATIENT = { timeout: 60_000, interval: 250 };
const on = ({ grpc }: NodePlace, ...args: string[]) => runHere(['--endpoint', grpc, ...args]);
const readiness = async ({ metrics }: NodePlace) => (await fetch(`http://${metrics}/ready`)).status;
const statusOf = async (place: NodePlace) => (await on(place, 'status', '--json')).stdout;

test('an emptied founder stops serving when its cluster returns, until it is repaired', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pact-second-'));
  const [one, two, three] = (await freePlaces(directory, 3)) as [NodePlace, NodePlace, NodePlace];
  const servers = new Map<NodePlace, RunningServer>();
  const lines: string[] = [];
  const log = pino({}, { write: (line) => void lines.push(line) });
  const start = async (place: NodePlace, known?: NodePlace) => {
    const server = await startHere(place, known ? { join: [known.grpc] } : {}, log);
    servers.set(place, server);
    await server.ready();
  };
  const stopAll = () => Promise.all([...servers.values()].map((server) => server.stop()));
  onTestFinished(async () => {
    await stopAll();
    rmSync(directory, { recursive: true, force: true });
  });

  await start(one);
  for (const place of [two, three]) {
    await start(place, one);
    expect(await on(one, 'member', 'promote', String(place.id), '--wait', '60s')).toMatchObject({ code: 0 });
  }
  for (const place of [two, three]) await expect.poll(() => readiness(place), PATIENT).toBe(200);
  expect(lines.join('')).toContain('could found a second cluster');
  await stopAll();
  rmSync(one.dataDir, { recursive: true });
  await start(one);

  await Promise.all([start(two, one), start(three, one)]);
  await expect.poll(() => statusOf(one), PATIENT).toContain('has stopped serving');
  expect(await readiness(one)).toBe(503);
  expect(await (await fetch(`http://${one.metrics}/api/cluster`)).text()).toContain('otherJournal');
  expect((await fetch(`http://${one.metrics}/api/fleet`)).status).toBe(503);
  for (const place of [two, three]) {
    await expect.poll(() => readiness(place), PATIENT).toBe(200);
    await expect.poll(() => statusOf(place), PATIENT).toContain('otherJournal');
  }

  await servers.get(one)?.stop();
  await start(one);
  expect(await readiness(one)).toBe(503);
  const session = connect(`http://${one.grpc}`);
  const boot = await text(session.request({ ':path': '/boot/n1.tar' })).finally(() => session.close());
  expect(boot).toContain('a different journal');
  const socket = { ...one, grpc: `unix:${localSocketPath(one.dataDir)}` };
  expect(await on(socket, 'log')).toMatchObject({ code: 0 });
  const client = new JournalClient({ endpoints: [one.grpc], deadlineMs: 2_000 });
  onTestFinished(() => client.close());
  // The client retries until its deadline, which can pass before a busy member has answered.
  await vi.waitUntil(
    () =>
      client.emergencies().then(
        () => expect.unreachable('the member has served'),
        ({ message }: Error) => message.includes('has stopped serving'),
      ),
    PATIENT,
  );

  await servers.get(one)?.stop();
  renameSync(one.dataDir, `${one.dataDir}.old`);
  await start(one, two);
  await expect.poll(() => readiness(one), PATIENT).toBe(200);
  for (const place of [two, three])
    await expect.poll(() => statusOf(place), PATIENT).not.toContain('otherJournal');
}, 300_000);
