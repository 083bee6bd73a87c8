/** Opens and restores the ordinary rollouts that version 0.21 has left open, and carries each to its end. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  backupSource,
  directorySource,
  inspectSource,
  openDirectory,
  planRestore,
  Repository,
  type Replay,
  type Target,
} from '@pact-journal/journal-backup/internal/backup';
import type { JournalState } from '@pact-journal/journal-state';
import type { ActiveRollout, ListedRollout } from '@pact-journal/journal-state/internal/rollouts';
import { openRemains } from '@pact-journal/wal-storage';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { freePlaces, groupFlags, type NodePlace } from '../../launcher/flags.ts';
import { startHere } from '../../launcher/in-process.ts';
import { runHere } from '../../support/server/run-cli.ts';
import { ScriptedNode } from '../rollouts/scripted-node.ts';
import { unpackFolder, unpackRelease } from './archives.ts';
import {
  nodesOf,
  observerOf,
  PLACES,
  STAGES,
  takePart,
  vclusterOf,
  type OpenRollouts,
  type Place,
  type Stage,
} from './rollout-story.ts';

const RELEASE = '545b3acb';
const PATIENCE = { timeout: 90_000, interval: 200 };
const END: Target = { kind: 'end' };

let directory: string;
let recorded: OpenRollouts;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'pact-stored-'));
  unpackRelease(RELEASE, directory);
  recorded = JSON.parse(readFileSync(join(directory, 'rollouts.json'), 'utf8')) as OpenRollouts;
});

afterAll(() => rmSync(directory, { recursive: true }));

const idOf = (place: Place, stage: Stage): number => recorded.rollouts[vclusterOf(place, stage)] ?? -1;

const drainingIn = (rollout: ActiveRollout | undefined): readonly string[] =>
  [...(rollout?.waiting ?? [])].flatMap(([nodeId, { invited }]) => (invited === undefined ? [] : nodeId));

function expectOpenRollouts({ rollouts }: JournalState, place: Place): void {
  const find = (list: readonly ActiveRollout[], stage: Stage): ActiveRollout | undefined =>
    list.find(({ id, plan }) => id === idOf(place, stage) && plan.rolling !== undefined);
  const nodes = (stage: Stage): readonly [string, string] => nodesOf(vclusterOf(place, stage));
  expect(drainingIn(find(rollouts.active, 'draining'))).toEqual(nodes('draining'));
  expect(find(rollouts.active, 'reserved')?.survey).toMatchObject({
    observer: observerOf(place),
    phase: 'after',
    reserves: true,
    nodes: [nodes('reserved')[0]],
    peers: [nodes('reserved')[1]],
  });
  expect(drainingIn(find(rollouts.catchingUp, 'late'))).toEqual([nodes('late')[1]]);
  expect(drainingIn(find(rollouts.returning, 'reverting'))).toEqual([nodes('reverting')[0]]);
}

function expectRecordedState({ state }: Replay): void {
  expect(state.digest()).toBe(recorded.digest);
  for (const place of PLACES) expectOpenRollouts(state, place);
}

async function inspectDirectory(dataDir: string, inspect: (replay: Replay) => void): Promise<void> {
  const remains = await openRemains(dataDir);
  await inspectSource(directorySource(dataDir, remains, END), inspect).finally(() => remains.close());
}

async function newPlace(): Promise<NodePlace> {
  const [place = expect.fail()] = await freePlaces(mkdtempSync(join(directory, 'member-')), 1);
  return place;
}

async function done(command: string, endpoint = ''): Promise<string> {
  const { code, stdout, stderr } = await runHere(command.split(' '), { env: { PACT_ENDPOINT: endpoint } });
  expect(code, `${command}: ${stdout}${stderr}`).toBe(0);
  return stdout;
}

/** Starts the member and the nodes, whose jobs have ended, and stops the member when no rollout is open. */
async function expectAllToEnd(member: NodePlace): Promise<void> {
  const server = await startHere(member, groupFlags([member]), pino({ enabled: false }));
  onTestFinished(() => server.stop());
  await server.ready();
  const vclusters = Object.keys(recorded.rollouts);
  for (const name of [...PLACES.map(observerOf), ...vclusters.flatMap(nodesOf)])
    await takePart(new ScriptedNode(name, member.grpc));
  const outcomeOf = async (id: number): Promise<readonly string[]> => {
    const { stdout } = await runHere(['rollout', 'status', `rollout-${String(id)}`, '--json'], {
      env: { PACT_ENDPOINT: member.grpc },
    });
    const { catch_up, nodes, state, undo } = JSON.parse(stdout) as ListedRollout;
    const lines = undo
      ? undo.others.map(({ names, reason }) => `${names}: ${reason}`)
      : nodes.map((each) => each.state);
    return [catch_up ?? state, ...new Set(lines)];
  };
  for (const place of PLACES)
    for (const stage of STAGES)
      await expect
        .poll(() => outcomeOf(idOf(place, stage)), { ...PATIENCE, message: vclusterOf(place, stage) })
        .toEqual(stage === 'reverting' ? ['undone'] : ['complete', 'passed']);
  await server.stop();
  await inspectDirectory(member.dataDir, ({ state }) => {
    const ids = Object.values(recorded.rollouts);
    expect(state.rollouts.openIds.filter((id) => ids.includes(id))).toEqual([]);
    for (const vcluster of vclusters) {
      const path = vcluster.endsWith('reserved') ? '/etc/slurm/epilog' : '/etc/motd';
      const items = nodesOf(vcluster).map((Node) => state.effectiveItem({ Node }, 'files', path));
      expect(items.filter(Boolean), vcluster).toHaveLength(vcluster.endsWith('reverting') ? 0 : 2);
    }
  });
}

test('the snapshot has one rollout in each stage, and only the log has the others', async () => {
  const repository = new Repository(openDirectory(join(directory, 'backup')) ?? expect.fail());
  const plan = await planRestore(repository, END);
  const entries = plan.snapshot.entries;
  for (const stage of STAGES) expect(idOf('tail', stage)).toBeGreaterThan(entries);
  const atSnapshot = await planRestore(repository, { kind: 'sequence', sequence: entries - 1 });
  await inspectSource(backupSource(repository, atSnapshot), ({ state }) =>
    expectOpenRollouts(state, 'snapshot'),
  );
  await inspectSource(backupSource(repository, plan), expectRecordedState);
});

test('the data directory has the digest of the release, and the leader ends each rollout', async () => {
  const member = await newPlace();
  unpackFolder(RELEASE, 'data', member.dataDir);
  await inspectDirectory(member.dataDir, expectRecordedState);
  await expectAllToEnd(member);
});

test('a restored directory has the same digest, and the leader ends each rollout', async () => {
  const member = await newPlace();
  await done(`restore --from file://${directory}/backup --data-dir ${member.dataDir} --node-id 1`);
  await inspectDirectory(member.dataDir, expectRecordedState);
  await expectAllToEnd(member);
});
