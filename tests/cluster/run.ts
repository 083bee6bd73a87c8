/** Sets up the cluster of one group in its own namespaces, and runs the checks that running-group.ts requests. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { command } from '../../scripts/lib/workspace.mjs';
import { Admin } from './admin.ts';
import type { Cluster } from './cluster.ts';
import { Container } from './container.ts';
import { Members } from './members.ts';
import { NODE_NAMES, NODES, startDhcp, startNetwork, type NodeName } from './network.ts';
import { readOptions, selectGroups } from './options.ts';
import type { Request, Response } from './running-group.ts';
import { enterSandbox } from './sandbox.ts';
import { assertKeepsPolicy } from './site-policy.ts';
import { VM_LEASE, VM_NODE } from './vm-checks.ts';
import { VirtualMachine } from './vm.ts';

/** Takes what main.ts has built for all groups. */
const SHARE_FILES = 'mkdir image; mount --bind ../image image; cp -a ../certs .; ln ../pact-node_*.deb .';

const { directory, args } = enterSandbox();
const options = readOptions(args.slice(1));
const group = selectGroups(options).find(({ name }) => name === args[0]) ?? assert.fail('unknown group');
const container = (name: NodeName): Container => new Container(name, NODES[name].mac, directory);

const vm = options.vm ? new VirtualMachine(VM_NODE, directory) : undefined;

command('sh', ['-ec', SHARE_FILES], { cwd: directory });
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

process.on('disconnect', () => process.exit(0));
process.on(
  'message',
  (request: Request) => void respond(request).then((response) => process.send?.(response)),
);

async function runCheck(title: string): Promise<void> {
  await (group.setup[title] ?? group.checks[title] ?? assert.fail('unknown check'))(cluster);
  const site = join(directory, 'site/site.toml');
  if (existsSync(site)) assertKeepsPolicy(readFileSync(site, 'utf8'));
}

async function respond(request: Request): Promise<Response> {
  try {
    if (request === 'shell') await cluster.admin.openShell();
    else await runCheck(request.title);
    return {};
  } catch (error) {
    // The summary has only the first line.
    const reason = (error instanceof Error ? error.message : String(error)).replace(/:\n+/u, ': ');
    return { failure: `${reason}\n${await lastLogLines(directory)}` };
  }
}

async function lastLogLines(folder: string): Promise<string> {
  const lines: string[] = [];
  const add = (title: string, text: string): void =>
    void lines.push(`--- ${title}`, ...text.trimEnd().split('\n').slice(-15));
  for (const name of ['member-1', 'member-2', 'member-3', 'admin'].filter((each) =>
    existsSync(join(folder, `${each}.log`)),
  ))
    add(name, readFileSync(join(folder, `${name}.log`), 'utf8'));
  for (const node of NODE_NAMES.filter((each) => existsSync(cluster.machines[each].consoleLog))) {
    const journal = await cluster.admin.try(
      `ssh root@${node} "journalctl -u 'pact-node*' -u munge -u 'slurm*'"`,
    );
    add(node, journal.succeeded ? journal.stdout : readFileSync(cluster.machines[node].consoleLog, 'utf8'));
  }
  return lines.join('\n');
}
