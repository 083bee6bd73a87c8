/** `updates adopt`, as in docs/guides/updates.md. The journal is real, and the nodes are simulated. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import {
  HELD_BY_PHASING,
  parseUpdates,
  type PackageInventory,
  type PendingUpdate,
} from '@pact-journal/boot-files/internal/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startJournal, type RunningJournal } from '../../system/cli/journal-process.ts';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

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
  await report(node, { pending: [{ name: 'ssl', from: '1', version: '2', ...marks }] });
}

async function report(node: string, fields: Partial<PackageInventory>): Promise<void> {
  const inventory: PackageInventory = {
    system: 'debian-12-x64',
    installed: 'ssl 1\nzip 1\n',
    pending: [],
    marksSecurity: true,
    awaitsRestart: [],
    awaitsReboot: [],
    broken: [],
    ...fields,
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

const adopted = async (vcluster: string) =>
  parseUpdates(await pact(`file get /etc/pact/updates --vcluster ${vcluster}`))
    .versions.map(({ name, version }) => `${name}=${version}`)
    .join(' ');

/** Returns the command that reverts the adoption. */
const adoptNow = async (vcluster: string, flags = '') =>
  `rollback --change ${/committed (\d+)/u.exec(await pact(`updates adopt --vcluster ${vcluster} --now${flags}`))?.[1]}`;

it('--security takes the smaller fix, and a phased update waits until no node defers it', async () => {
  const fix = { security: 'fix', securityVersion: '1.1' } as const;
  await addNode('e1', 'e', { ...fix, heldBy: HELD_BY_PHASING });
  await addNode('e2', 'e', fix);
  expect(await pact('updates adopt --vcluster e --now')).toMatch(/held by its phasing.*nothing new/su);
  await adoptNow('e', ' --security');
  expect(await adopted('e')).toBe('ssl=1.1');
  await addNode('e1', 'e');
  await adoptNow('e');
  expect(await adopted('e')).toBe('ssl=2');
});

it('--security needs no accepted loss for a fix that only other updates make irreversible', async () => {
  await addNode('k1', 'k', { security: 'fix', isIrreversible: true, isFixReversible: true });
  expect(await pact('updates adopt --vcluster k --now', 4)).toContain('cannot be reverted');
  await pact('updates adopt --vcluster k --now --security');
});

it('adopts a replacement with its successor', async () => {
  await addNode('f1', 'f');
  const pending = [
    { name: 'ssl', from: '1', version: '-' },
    { name: 'tls', version: '2' },
  ];
  await report('f1', { pending });
  expect(await pact('updates adopt --vcluster f --now')).toMatch(
    /ssl 1 -> \(replaced\)\n.*tls \(new\) -> 2/u,
  );
  expect(await adopted('f')).toBe('tls=2 ssl=-');
  expect(await pact('updates adopt --vcluster f --now')).toContain('nothing new');
});

it('a revert keeps later adoptions, in any order of the reverts', async () => {
  await addNode('g1', 'g');
  const first = await adoptNow('g');
  const second = await adoptNow('g', ' ssl=3 zip=3');
  const third = await adoptNow('g', ' ssl=4');
  expect(await pact(`${second} --plan`)).toContain('vcluster g keeps its later adoptions');
  await pact(`${second} --now`);
  expect(await adopted('g')).toBe('ssl=4');
  expect(await pact(second, 4)).toContain('is already reverted');
  await pact(`${third} --now`);
  expect(await adopted('g')).toBe('ssl=2');
  await pact(`${first} --now`);
  expect(await pact('file get /etc/pact/updates --vcluster g', 4)).toContain('there is no file');
});

it('a revert accepts the losses that its adoption has accepted', async () => {
  await addNode('h1', 'h', { isIrreversible: true });
  const revert = await adoptNow('h', ' --accept-loss package:ssl');
  expect(await pact(`${revert} --plan`)).toContain('cannot revert, if this covers it: package:ssl');
});

it('a node that could not check for a reboot is not patched', async () => {
  await addNode('i1', 'i');
  await report('i1', { failedRebootCheck: 'needrestart' });
  expect(await pact('updates --vcluster i')).toMatch(/i1: unknown.*not checked whether a reboot is needed/su);
  await report('i1', { failedRestartCheck: 'needrestart' });
  expect(await pact('updates --vcluster i')).toMatch(/i1: patched.*not checked whether scripts need/su);
});

it('updates reboot takes only the nodes with a disk that ask for it', async () => {
  for (const node of ['j1', 'j2', 'j3']) {
    await addNode(node, 'j');
    await report(node, {});
  }
  expect(await pact('updates reboot --vcluster j')).toContain('no node with a disk reports');
  await report('j2', { awaitsReboot: ['microcode'] });
  await report('j3', { awaitsReboot: ['microcode'], imageLacks: 1 });
  expect(await pact('updates adopt --vcluster j')).toContain('run "pact-journal updates reboot"');
  expect(await pact('updates reboot --vcluster j --now', 2)).toContain('needs a rollout');
  const plan = await pact('updates reboot --vcluster j --plan');
  expect(plan).toMatch(/j2: needs a reboot for microcode\nthe rollout reboots j2\n/u);
  expect(plan).toContain('no other node will drain');
});
