/** The parts of the running cluster, and the steps that many checks share. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { quoted } from '../../scripts/lib/workspace.mjs';
import type { Admin } from './admin.ts';
import type { Machine } from './machine.ts';
import type { Members } from './members.ts';
import type { NodeName } from './network.ts';
import { eventually } from './processes.ts';

export interface Cluster {
  readonly admin: Admin;
  readonly dhcp: ChildProcess;
  readonly members: Members;
  readonly machines: Readonly<Record<NodeName, Machine>>;
}

/** Checks by their titles. They run in this order. */
export type Checks = Readonly<Record<string, (cluster: Cluster) => Promise<void>>>;

export const COMPUTE_NODES = ['cpu001', 'cpu002', 'cpu003'] as const;
/** A busy machine must not make a node look silent. */
export const PATIENT = '--silent-after 10m';
/** If long jobs fill all working compute nodes but the canary, a proof would wait for a second node to run its step. */
export const WITHOUT_STEP = '--accept-loss observer:step';

export async function powerOn({ machines }: Cluster, nodes: readonly NodeName[]): Promise<void> {
  for (const node of nodes) await machines[node].powerOn();
}

export async function reboot(cluster: Cluster, node: NodeName, boot = { keepDisk: false }): Promise<void> {
  await cluster.machines[node].powerOff();
  await cluster.machines[node].powerOn(boot);
  await awaitBoot(cluster, [node]);
}

function commit(node: NodeName, values: object, flags: string): string {
  return `printf %s ${quoted(JSON.stringify(values))} | pact-journal commit -f - --format json --node ${node} ${flags}`;
}

/** Returns the command that gives values to a node in the policy's rollout, and waits for the result. */
export const rollOut = (node: NodeName, values: object, flags = ''): string =>
  commit(node, values, `${PATIENT} --wait ${flags}`);

/** Returns the command that skips the rollout. Use it only to prepare or clean up, or if the check is about a plain commit. */
export const commitNow = (node: NodeName, values: object, flags = ''): string =>
  commit(node, values, `--now ${flags}`);

/** Waits until `status` shows a leader, and all members answer. */
export async function awaitMembers({ admin }: Cluster): Promise<void> {
  await eventually(async () => assert.doesNotMatch(await admin.run('pact-journal status'), /no answer/u));
}

/** Waits until the nodes follow the journal and run Slurm. */
export async function awaitBoot({ admin, machines }: Cluster, nodes: readonly NodeName[]): Promise<void> {
  for (const node of nodes) {
    const units = `pact-node munge ${node === 'ctl1' ? 'slurmctld' : 'slurmd'}`;
    await eventually(async () => {
      const script = `systemctl is-active ${units}; ss -Htn state established dport = 9443 | grep -q .`;
      assert.equal(await admin.on(node, script), 'active\nactive\nactive');
    }, machines[node].bootPatienceMs);
  }
}

/** Asserts that commands print this text on each of the nodes. */
export async function assertOn(
  { admin }: Cluster,
  nodes: readonly NodeName[],
  script: string,
  expected: string,
): Promise<void> {
  const printed = await Promise.all(nodes.map(async (node) => `${node}: ${await admin.on(node, script)}`));
  assert.deepEqual(
    printed,
    nodes.map((node) => `${node}: ${expected}`),
  );
}

/**
 * Waits until cheap commands print this text on each of the nodes, which must not reboot meanwhile. The nodes poll by
 * themselves, because each login costs a key exchange and a record in the journal.
 */
export function awaitOn(
  cluster: Cluster,
  nodes: readonly NodeName[],
  script: string,
  expected: string,
): Promise<void> {
  const poll = `until text=$(${script}); [ "$text" = ${quoted(expected)} ] || [ $SECONDS -ge 60 ]; do sleep 1; done; echo "$text"`;
  return eventually(() => assertOn(cluster, nodes, poll, expected));
}

/** Asserts that the output of `srun hostname` has exactly these nodes. */
export function assertRanOn(output: string, nodes: readonly NodeName[]): void {
  assert.deepEqual(output.match(/^\w+$/gmu)?.sort(), nodes, output);
}

/** Asserts that a rollout has reached one node, which has confirmed its revert. `cause` must follow in the output. */
export function assertCanaryReverted(output: string, cause = /(?:)/u): void {
  assert.match(output, new RegExp(`reverted on 1 of 1[^]*${cause.source}`, 'u'));
}
