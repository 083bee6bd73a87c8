/** `updates adopt`, as in "Monthly updates" of docs/guides/packages.md. The journal is real, and the nodes are simulated. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import type { PackageInventory, PendingUpdate } from '@pact-journal/boot-files/internal/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startJournal, type RunningJournal } from './journal-process.ts';
import { runHere } from './run-cli.ts';

let journal: RunningJournal;

beforeAll(async () => {
  journal = await startJournal();
});

afterAll(() => journal.stop());

async function pact(line: string, status = 0): Promise<string> {
  const { code, stdout, stderr } = await runHere(line.split(' '), { env: journal.env });
  expect(code, stdout + stderr).toBe(status);
  return stdout + stderr;
}

/** Adds a node that reports an update of ssl. */
async function addNode(node: string, vcluster: string, marks: Partial<PendingUpdate> = {}): Promise<void> {
  await pact(`node assign ${node} ${vcluster} --create`);
  const inventory: PackageInventory = {
    system: 'debian-12-x64',
    installed: 'ssl 1\n',
    pending: [{ name: 'ssl', from: '1', version: '2', ...marks }],
    marksSecurity: true,
    awaitsRestart: [],
    awaitsReboot: [],
    broken: [],
  };
  const session = connect(`http://${journal.endpoints[0]}`);
  try {
    const request = session.request({ ':method': 'POST', ':path': `/boot/${node}/updates` });
    request.resume().end(JSON.stringify(inventory));
    expect((await once(request, 'response'))[0]).toHaveProperty(':status', 204);
  } finally {
    session.destroy();
  }
}

it.each([
  ['without', 'a'],
  ['with', 'b'],
])('each node waits for its jobs %s the policy rollout', async (policy, vcluster) => {
  await addNode(`${vcluster}1`, vcluster);
  if (policy === 'with') await pact(`policy set ${vcluster} --set rollout=1,100%`);
  const plan = await pact(`updates adopt --vcluster ${vcluster} --rollout 1 --plan`);
  expect(plan).toContain(`${vcluster}1: will drain`);
  expect(plan).not.toContain('reboots');
});

it('refuses an update that cannot be reverted, until that loss is accepted', async () => {
  await addNode('c1', 'c', { isIrreversible: true });
  const [adopt, refusal] = ['updates adopt --vcluster c', 'the update of ssl cannot be reverted on c1'];
  const log = await pact('log --json');
  for (const flags of ['', ' --now', ' --accept-loss package:zip'])
    expect(await pact(adopt + flags, 4)).toContain(refusal);
  expect(await pact(`${adopt} --plan`)).toContain(`warning: ${refusal}`);
  expect(await pact(`${adopt} --plan --accept-loss package`)).not.toContain(refusal);
  expect(await pact('log --json')).toBe(log);
  expect(await pact(`${adopt} --accept-loss package:ssl`)).toContain('started rollout-');
});

it('reboots only the nodes that need it, or all nodes with --reboot', async () => {
  await addNode('d1', 'd');
  await addNode('d2', 'd', { needsReboot: true });
  expect(await pact('updates adopt --vcluster d --plan')).toMatch(/^d2: each node drains and reboots/mu);
  expect(await pact('updates adopt --vcluster d --plan --reboot')).toContain('reboots each node');
});
