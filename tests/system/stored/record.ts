/**
 * Lets a release write a data directory, a backup and a spool into `releases/COMMIT.tar.gz`, with what it reads from them.
 * It needs faketime: the release runs in the past, so that its TTL and its approval are over whenever a test opens them.
 */
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { aCommit, anIdentity, anOperation, aPolicy, aRollback } from '@pact-journal/journal-state/testing';
import { builtRelease } from '../../../scripts/lib/built-release.ts';
import { faketimeLibrary } from '../../support/programs.ts';
import { TestCluster } from '../../support/server/test-cluster.ts';
import { loadRelease } from '../upgrade/support/programs.ts';
import { packRelease } from './archives.ts';
import { contentsOf } from './contents.ts';
import { RolloutRecorder } from './record-rollouts.ts';
import type { OpenRollouts } from './rollout-story.ts';
import { JOB, LATER_COMMANDS, STRICT_ROLLOUTS, SPOOLED, UNUSUAL } from './story.ts';

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('name the commit or the tag of a release');
// The loader only warns of a missing library, and the release would run in the present.
if (!existsSync(faketimeLibrary)) throw new Error(`${faketimeLibrary} is missing: install faketime`);
const release = await loadRelease(builtRelease(commit));
const cluster = await TestCluster.prepare();
const directory = dirname(cluster.places[0]?.dataDir ?? '');
mkdirSync(join(directory, 'backup'));
const node = cluster.startNode(1, {
  ...release.start,
  flags: ['--backup-url', `file://${directory}/backup`],
  env: { LD_PRELOAD: faketimeLibrary, FAKETIME: '-20d', FAKETIME_DONT_FAKE_MONOTONIC: '1' },
});
process.once('exit', () => void node.kill('SIGKILL'));
await node.ready();
const client = new release.client.JournalClient({ endpoints: [node.place.grpc] });

async function run(command: string): Promise<string> {
  const { code, stdout, stderr } = await release.run(command.split(' '), {
    env: { PACT_ENDPOINT: node.place.grpc },
  });
  if (code !== 0) throw new Error(`${command}: ${stderr}`);
  return stdout;
}

const recorder = new RolloutRecorder(node.place.grpc, run);
await client.append(aCommit('Global', { kernel: { 'kernel.sysrq': '0' } }));
await client.append(UNUSUAL);
await client.assignNode('n1', 'ml');
const { sequence } = await client.append(aCommit({ Node: 'n1' }, { packages: { slurm: '24.05' } }));
await client.append(JOB.entry, { requestId: JOB.requestId });
await client.recordOperation(anOperation('first'));
await recorder.begin('snapshot');
await run('snapshot');
await run('backup create');
await client.append(aCommit({ Node: 'n1' }, { packages: { slurm: '25.05' } }));
await client.append(aRollback({ Node: 'n1' }, sequence));
await client.append(aCommit({ VCluster: 'debug' }, { kernel: { a: '1' } }, { ttl_seconds: 900 }));
await client.setPolicy('guarded', aPolicy('guarded', { two_person_approval: true }), anIdentity(), 'audit');
await client.append(aCommit({ VCluster: 'guarded' }, { kernel: { a: '1' } }));
for (const command of LATER_COMMANDS) await run(`${command} --author ada`);
const [aborted] = /rollout-\d+/u.exec(await run(`${STRICT_ROLLOUTS.aborted} --author ada`)) ?? [];
await run(`rollout abort ${String(aborted)} --author ada`);
await run(`${STRICT_ROLLOUTS.open} --author ada`);
await recorder.begin('tail');
await client.rebuildOverlay('ml');
while ((await client.backupStatus()).lag_entries !== 0) await sleep(100);
const contents = await contentsOf(client);
const open: OpenRollouts = { digest: (await client.digest()).digest, rollouts: recorder.rollouts };
await node.kill('SIGTERM');
recorder.switchOff();

const spool = await release.client.openSpool({ directory: join(directory, 'spool'), client });
await spool.append(SPOOLED);
await spool.close();
client.close();

const target = join(directory, 'release');
cpSync(join(node.place.dataDir, 'raft'), join(target, 'data', 'raft'), { recursive: true });
for (const name of ['backup', 'spool'])
  cpSync(join(directory, name), join(target, name), { recursive: true });
writeFileSync(join(target, 'contents.json'), `${JSON.stringify(contents)}\n`);
writeFileSync(join(target, 'rollouts.json'), `${JSON.stringify(open)}\n`);
packRelease(commit, target);
await cluster.stop();
