/**
 * Stops, reinstalls, replaces or restores random members from an old copy, under load.
 * Set `PACT_ROUNDS=200` for a long run.
 */
import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { JournalClient } from '@pact-journal/journal-client';
import type { ConfigEntry } from '@pact-journal/journal-state';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runHere } from '../../support/server/run-cli.ts';
import { commitOf } from '../../support/server/calls.ts';
import { TestCluster, TestNode, type NodePlace } from '../../support/server/test-cluster.ts';

const ROUNDS = Number(process.env['PACT_ROUNDS'] ?? 5);
const ROUND_MS = 300_000;
const ACTIONS = ['reinstalled', 'rolledBack', 'killed', 'replaced', 'stopped'] as const;
const WRITERS = 4;

let cluster: TestCluster;
const voters = new Map<number, TestNode>();

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 3 });
  for (const node of cluster.running) voters.set(node.place.id, node);
});
afterAll(() => cluster.stop());

/** Returns the path for the copy of a member's directory. */
const copyOf = ({ dataDir }: NodePlace): string => `${dataDir}.copy`;

async function write(client: JournalClient, goesOn: () => boolean): Promise<readonly string[]> {
  const acknowledged: string[] = [];
  while (goesOn()) {
    const requestId = randomUUID();
    const entry = commitOf('vm.load', requestId, { VCluster: 'load' }, { message: requestId });
    // A failed append has an unknown outcome. Only acknowledged entries count.
    const receipt = await client.append(entry, { requestId }).catch(() => undefined);
    if (receipt !== undefined) acknowledged.push(requestId);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return acknowledged;
}

/** Starts an initial member, or one that joined later. */
function start(place: NodePlace): TestNode {
  if (cluster.places.some(({ id }) => id === place.id)) return cluster.startNode(place.id);
  const others = [...voters.values()].filter((node) => node.place.grpc !== place.grpc);
  return new TestNode(
    place,
    others.flatMap((node) => ['--join', node.place.grpc]),
  );
}

/** Replaces a dead member by a new one with the same addresses and a new ID. */
async function replace({ place }: TestNode, id: number): Promise<TestNode> {
  const others = [...voters.values()].filter((node) => node.place.id !== place.id);
  const successor = start({ ...place, id, dataDir: `${place.dataDir}-${String(id)}` });
  await successor.ready();
  const endpoints = others.flatMap((node) => ['--endpoint', node.place.grpc]);
  const replaced = [...endpoints, 'member', 'replace', String(place.id), String(id), '--wait', '60s'];
  await expect.poll(async () => (await runHere(replaced)).stderr, { timeout: ROUND_MS }).toBe('');
  return successor;
}

/** Returns the health of the members, and the end of their logs. */
async function describe(nodes: readonly TestNode[]): Promise<string> {
  const texts = nodes.map(async (node) => {
    const health = JSON.stringify(await node.health());
    return `member ${String(node.place.id)}: ${health}\n${node.log.slice(-3_000)}`;
  });
  return (await Promise.all(texts)).join('\n\n');
}

/** Copies the directory, and deletes the previous copy. */
function replaceCopy(from: string, copy: string): void {
  rmSync(copy, { recursive: true, force: true });
  cpSync(from, copy, { recursive: true });
}

async function happen(action: (typeof ACTIONS)[number], node: TestNode, nextId: number): Promise<TestNode> {
  const { place } = node;
  await node.kill(action === 'stopped' ? 'SIGTERM' : 'SIGKILL');
  if (action === 'replaced') return replace(node, nextId);
  const copy = copyOf(place);
  if (action === 'reinstalled' || (action === 'rolledBack' && existsSync(copy)))
    rmSync(place.dataDir, { recursive: true });
  if (action === 'rolledBack' && existsSync(copy)) cpSync(copy, place.dataDir, { recursive: true });
  else if (action !== 'reinstalled') replaceCopy(place.dataDir, copy);
  return start(place);
}

test(
  'every member has each acknowledged entry exactly once',
  { timeout: ROUNDS * ROUND_MS + 60_000 },
  async () => {
    const client = new JournalClient({ endpoints: cluster.places.map(({ grpc }) => grpc) });
    let goesOn = true;
    const writers = Array.from({ length: WRITERS }, () => write(client, () => goesOn));
    for (let round = 0; round < ROUNDS; round++) {
      const nodes = [...voters.values()];
      const node = nodes[Math.floor(Math.random() * nodes.length)];
      const action = ROUNDS < 20 ? ACTIONS[round % ACTIONS.length] : ACTIONS[Math.floor(Math.random() * 5)];
      if (node === undefined || action === undefined) throw new Error('expected three members');
      const next = await happen(action, node, 4 + round);
      voters.delete(node.place.id);
      voters.set(next.place.id, next);
      const isReady = async (): Promise<boolean> =>
        (await next.http('/ready').catch(() => undefined))?.ok === true;
      const what = `round ${String(round)}: node ${String(next.place.id)} ${action}`;
      await expect
        .poll(isReady, { timeout: ROUND_MS, message: what })
        .toBe(true)
        .catch(async (error: unknown) => {
          throw new Error(`${what} is not ready:\n${await describe([...voters.values()])}`, { cause: error });
        });
    }
    goesOn = false;
    const acknowledged = (await Promise.all(writers)).flat();
    client.close();
    expect(acknowledged.length).toBeGreaterThan(ROUNDS);

    for (const { place } of voters.values()) {
      const own = new JournalClient({ endpoints: [place.grpc] });
      const messages = async (): Promise<readonly string[]> => {
        const entries: ConfigEntry[] = [];
        for await (const entry of own.entries({})) entries.push(entry);
        return entries.map(({ message }) => message ?? '');
      };
      const missing = async (): Promise<number> => {
        const present = new Set(await messages());
        return acknowledged.filter((id) => !present.has(id)).length;
      };
      await expect.poll(missing, { timeout: 60_000, message: `node ${String(place.id)}` }).toBe(0);
      const all = await messages();
      expect(new Set(all).size).toBe(all.length);
      own.close();
    }
  },
);
