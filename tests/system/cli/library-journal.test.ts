/** Runs the command line against a journal from `startJournal`, which lacks the services of the server. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createJournalMachine, startJournal } from '@pact-journal/journal';
import { RaftNode, systemClock } from '@pact-journal/raft-core';
import { MemoryLogStore, MemoryNetwork, MemorySnapshotStore } from '@pact-journal/raft-core/testing';
import { RpcServer } from '@pact-journal/rpc-server';
import { afterAll, expect, test } from 'vitest';
import { runHere } from '../../../packages/journal-cli/test/run-cli.ts';

const SITE = `[vclusters.ml]
nodes = "n[1-2]"
policy.audit_retention_days = 400
kernel.vm.swappiness = 10
files."/etc/motd".content = "hello"
[groups.gpu]
nodes = "n2"
network.ib0.mtu = 4092
`;

const folder = mkdtempSync(join(tmpdir(), 'pact-library-journal-'));
const machine = createJournalMachine();
const node = await RaftNode.start({
  id: 1,
  bootstrap: { members: [{ id: 1, address: '1' }] },
  stateMachine: machine,
  logStore: new MemoryLogStore(),
  snapshotStore: new MemorySnapshotStore(),
  transport: new MemoryNetwork({ clock: systemClock }).transport(1),
});
const journal = startJournal({ node, machine, admit: 'everyone' });
const server = new RpcServer(journal.service);
const { port } = await server.listen('127.0.0.1', 0);
await new Promise((resolve) => node.whileLeading(resolve));
afterAll(async () => {
  await journal.stop();
  await server.close();
  await node.stop();
  rmSync(folder, { recursive: true });
});

async function pact(line: string, status = 0): Promise<string> {
  const env = { PACT_ENDPOINT: `127.0.0.1:${String(port)}` };
  const { code, stdout, stderr } = await runHere(line.split(' '), { env });
  expect(code, `${line}\n${stdout}${stderr}`).toBe(status);
  return stdout + stderr;
}

test('the commands that change and read the configuration work', async () => {
  writeFileSync(join(folder, 'site.toml'), SITE);
  expect(await pact(`apply ${folder} --plan`, 6)).toContain('vm.swappiness');
  expect(await pact(`apply ${folder}`)).toMatch(/^committed 1 /mu);
  expect(await pact(`apply ${folder} --prune`)).toBe('nothing to change\n');
  for (const [line, printed] of [
    ['set files /etc/motd --content bye --node n1 --plan', '+bye'],
    ['set files /etc/motd --content bye --node n1', 'committed 2'],
    ['set network ib0 ip=10.0.0.[1-2]/24 --node n[1-2]', 'committed 3'],
    ['set kernel vm.swappiness 1 --group gpu', 'committed 4'],
    ['unset kernel vm.swappiness --group gpu', 'committed 5'],
    ['set kernel vm.swappiness 2 --vcluster ml --ttl 1h', 'committed 6'],
    ['export --vcluster ml', 'what follows its end'],
    ['rollback --to 1 --vcluster ml', 'new entry 7'],
    ['rollback --change 2', 'committed 8'],
    ['file get /etc/motd --node n1 --as-of 2', 'bye'],
    ['history files /etc/motd --node n1', '+bye'],
    ['blame n2', 'ib0'],
    ['log --changes', 'committed'],
    ['show 2', '+bye'],
    ['node show n2', 'gpu'],
    ['op record --detail uptime --node n[1-2]', 'recorded'],
    ['node remove n1', 'removed n1'],
    ['status', 'feature level'],
    ['whoami', 'authentication is off'],
  ] as const)
    expect(await pact(line), line).toContain(printed);
});

test.each(['rollout abort rollout-1', 'reset-time'])('"%s" names the missing method', async (line) => {
  expect(await pact(line, 4)).toMatch(/does not implement the method \/pact\..*the versions differ/u);
});
