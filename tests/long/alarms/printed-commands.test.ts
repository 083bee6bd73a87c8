/** The commands in alarms must work as printed. */
import type { Scope } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { staleEmergencies } from '../../../apps/journal-server/src/server/alarms/conditions.ts';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { TestCluster, TestNode, type NodePlace } from '../../support/server/test-cluster.ts';

let cluster: TestCluster;
let first: NodePlace;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  const [place] = cluster.places;
  if (place === undefined) throw new Error('the cluster has a member');
  first = place;
});
afterAll(async () => {
  await cluster.stop();
});

const run = (endpoint: string, ...args: readonly string[]): Promise<CliResult> =>
  runHere(args, { env: { PACT_ENDPOINT: endpoint } });

/** Runs the command that the message quotes. */
function runPrinted(message: string): Promise<CliResult> {
  const [, command = ''] = /"pact-journal ([^"]+)"/.exec(message) ?? [];
  return run(first.grpc, ...command.split(' '));
}

it('notAMember prints the command that adds the member', async () => {
  const place = await cluster.newPlace(2);
  const members = [first, place].flatMap(({ id, raft, grpc, metrics }) => [
    '--member',
    `${String(id)}=${raft},${grpc},${metrics}`,
  ]);
  const stranger = new TestNode(place, members);
  let message = '';
  await expect
    .poll(
      async () => {
        const { stdout } = await run(place.grpc, 'status', '--json');
        const { alarms } = JSON.parse(stdout || '{"alarms":[]}') as {
          readonly alarms: readonly { readonly code: string; readonly message: string }[];
        };
        message = alarms.find(({ code }) => code === 'notAMember')?.message ?? '';
        return message;
      },
      { timeout: 60_000 },
    )
    .not.toBe('');
  expect(await runPrinted(message)).toMatchObject({ code: 0, stderr: '' });
  await expect
    .poll(async () => (await run(first.grpc, 'member', 'list')).stdout, { timeout: 60_000 })
    .toMatch(/^2 +follower +up/m);
  await stranger.kill('SIGTERM');
});

it.each<Scope>([{ VCluster: 'ml' }, { Node: 'n1' }, 'Global'])(
  'staleEmergency prints the command that ends it: %j',
  (scope) => {
    const author = { principal: 'ada', principal_type: 'Human', role: 'pact-platform-admin' } as const;
    const times = { started_at: '2026-01-01T00:00:00.000Z', window_ends_at: '2026-01-01T01:00:00.000Z' };
    const [alarm] = staleEmergencies([
      { scope, author, ...times, sequence: 1, stale: true, reason: 'x', ttl_seconds: null } as never,
    ]);
    const option = scope === 'Global' ? '--global' : 'Node' in scope ? '--node n1' : '--vcluster ml';
    expect(alarm?.message).toContain(`"pact-journal emergency end ${option}"`);
  },
);
