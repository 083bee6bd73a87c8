/** What a member does when it meets a peer, or should hold the data, from before the oldest release that it works with. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JournalClient } from '@pact-journal/journal-client';
import { RULES_NEWEST } from '@pact-journal/journal-state';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import { aCommit } from '@pact-journal/journal-state/testing';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { freePlaces, groupFlags, type Flags, type NodePlace } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { unpackFolder } from '../stored/archives.ts';

const HOLD = { 'hold-feature-level': 'true' };
const SILENT = pino({ enabled: false });

function places(count: number): Promise<NodePlace[]> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-oldest-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return freePlaces(directory, count);
}

/** Starts a single member, commits, and stops it. Returns its feature level. */
async function levelAfterCommit(place: NodePlace, flags: Flags): Promise<unknown> {
  const server = await startHere(place, { ...groupFlags([place]), ...flags }, SILENT);
  const client = new JournalClient({ endpoints: [place.grpc] });
  try {
    await server.ready();
    await client.append(aCommit({ VCluster: 'new' }, { kernel: { 'vm.a': '1' } }));
    return (await client.status()).feature_level;
  } finally {
    client.close();
    await server.stop();
  }
}

test.each([
  ['e34d527', 0],
  ['182fc43f', 6],
  ['2c8e2907', 16],
])('the data of %s cannot be held at level %i, and rises without the setting', async (release, level) => {
  const [place = expect.fail()] = await places(1);
  unpackFolder(release, 'data', place.dataDir);
  const stored = async (): Promise<unknown> => {
    const { entries, head_hash } = JSON.parse((await runHere(['verify', place.dataDir, '--json'])).stdout);
    return { entries, head_hash };
  };
  const before = await stored();
  expect(before).toEqual({ entries: expect.any(Number), head_hash: expect.any(String) });
  await expect(levelAfterCommit(place, HOLD)).rejects.toThrow(
    new RegExp(`^cannot hold feature level ${level}, .*: remove cluster.hold_feature_level`, 'u'),
  );
  expect(await stored()).toEqual(before);
  expect(await levelAfterCommit(place, {})).toBe(RULES_NEWEST);
});

test('a new journal that holds its level begins at the oldest one, and starts again with it only in the log', async () => {
  const [place = expect.fail()] = await places(1);
  for (let start = 0; start < 2; start += 1)
    expect(await levelAfterCommit(place, HOLD)).toBe(OLDEST_RELEASE.level);
});

test('a peer before the oldest release is refused with both versions and the step', async () => {
  const both = await places(2);
  for (const [at, place] of both.entries()) {
    const server = await startHere(place, groupFlags(both), SILENT, ['0.22.0', '0.20.3'][at]);
    onTestFinished(() => server.stop());
  }
  const client = new JournalClient({ endpoints: [both[0]?.grpc ?? ''] });
  onTestFinished(() => client.close());
  const refusal = async (): Promise<string | undefined> =>
    (await client.status()).alarms.find(({ code }) => code === 'peerRefused')?.message;
  await expect
    .poll(refusal, { timeout: 60_000 })
    .toMatch(/version 0\.22\.0, .* runs 0\.20\.3: stop all members, install, and start them/u);
});
