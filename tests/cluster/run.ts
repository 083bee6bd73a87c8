/** Sets up the cluster in the namespaces that main.ts has created, and runs all checks. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Admin } from './admin.ts';
import { badBootAfterCommit, badBootInRollout } from './bad-boots.ts';
import type { Cluster } from './cluster.ts';
import { Container } from './container.ts';
import { HARDWARE, REBOOTS } from './hardware.ts';
import { Members } from './members.ts';
import { NODE_NAMES, NODES, startDhcp, startNetwork, type NodeName } from './network.ts';
import { readOptions } from './options.ts';
import { ROLLOUTS } from './rollouts.ts';
import { RUNNING_NODES } from './running-nodes.ts';
import { enterSandbox } from './sandbox.ts';
import { CHANGES, FIRST_START, POWER_CUT } from './scenarios.ts';
import { LOGIN_COST, SESSIONS } from './sessions.ts';
import { SIGNS, SIGNS_COST } from './signs.ts';
import { SITE_LIFE } from './site-life.ts';
import { VERDICTS } from './verdicts.ts';
import { VM_LEASE, VM_NODE, vmChecks } from './vm-checks.ts';
import { VirtualMachine } from './vm.ts';
import { WAYS_BACK } from './ways-back.ts';

const { directory, args } = enterSandbox();
const options = readOptions(args);
const container = (name: NodeName): Container => new Container(name, NODES[name].mac, directory);

const vm = options.vm ? new VirtualMachine(VM_NODE, directory) : undefined;
const costs = { ...(options['login-cost'] && LOGIN_COST), ...(options['signs-cost'] && SIGNS_COST) };
const CHECKS = Object.entries({
  ...FIRST_START,
  ...CHANGES,
  // Without KVM, each commit takes the virtual machine a minute.
  ...(vm ? {} : { ...WAYS_BACK, ...VERDICTS, ...SIGNS, ...SITE_LIFE, ...ROLLOUTS, ...RUNNING_NODES }),
  ...HARDWARE,
  ...(vm ? {} : { ...REBOOTS, ...SESSIONS, ...badBootInRollout('cpu003') }),
  ...POWER_CUT,
  ...(vm && { ...vmChecks(vm), ...badBootInRollout(VM_NODE), ...badBootAfterCommit(VM_NODE) }),
}).filter(([title]) => title in FIRST_START || (Object.keys(costs).length === 0 && options.only.test(title)));
CHECKS.push(...Object.entries(costs));

startNetwork();
const dhcp = startDhcp(directory, vm ? VM_LEASE : {});
const members = new Members(directory);
const cluster: Cluster = {
  dhcp,
  members,
  admin: new Admin(directory),
  machines: {
    ctl1: container('ctl1'),
    // The checks of the vital signs use this node.
    cpu001: container('cpu001').withKernelAudit(),
    cpu002: vm ?? container('cpu002'),
    cpu003: container('cpu003'),
  },
};

let passed = 0;
for (const [title, check] of CHECKS) {
  const started = performance.now();
  try {
    cluster.admin.logIn(await members.token());
    await check(cluster);
  } catch (error) {
    await printLogs(directory);
    console.log(`FAIL  ${title}: ${error instanceof Error ? error.message : String(error)}`);
    break;
  }
  console.log(`ok    ${title} (${((performance.now() - started) / 1000).toFixed(1)} s)`);
  passed += 1;
}
for (const [title] of CHECKS.slice(passed + 1)) console.log(`not run: ${title}`);
if (options.shell) await cluster.admin.openShell();
console.log(`${passed} passed, ${CHECKS.length - passed} failed`);
process.exit(passed === CHECKS.length ? 0 : 1);

async function printLogs(folder: string): Promise<void> {
  const print = (title: string, text: string): void =>
    console.log(`--- ${title}\n${text.trimEnd().split('\n').slice(-15).join('\n')}`);
  for (const name of ['member-1', 'member-2', 'member-3', 'admin'].filter((each) =>
    existsSync(join(folder, `${each}.log`)),
  ))
    print(name, readFileSync(join(folder, `${name}.log`), 'utf8'));
  for (const node of NODE_NAMES.filter((each) => existsSync(cluster.machines[each].consoleLog))) {
    const journal = await cluster.admin.try(
      `ssh root@${node} "journalctl -u 'pact-node*' -u munge -u 'slurm*'"`,
    );
    print(node, journal.succeeded ? journal.stdout : readFileSync(cluster.machines[node].consoleLog, 'utf8'));
  }
}
