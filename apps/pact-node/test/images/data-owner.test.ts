/** Tests the messages for a data directory with files of another user. Only root can create one. */
import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePlaces } from '../../../../tests/launcher/flags.ts';
import { failureLine, runHere } from '../../../../tests/support/server/run-cli.ts';
import { killAllNodes, TestNode, type NodePlace } from '../../../../tests/support/server/test-cluster.ts';

const START = join(import.meta.dirname, '../../../../tests/support/server/start-unprivileged.ts');
const USER = execFileSync('id', ['--name', '--user', '65534'], { encoding: 'utf8' }).trim();

const folder = mkdtempSync(join(tmpdir(), 'pact-owner-'));
let place: NodePlace;

beforeAll(async () => {
  chmodSync(folder, 0o755);
  const [first] = await freePlaces(folder, 1);
  if (first === undefined) throw new Error('no free place');
  place = first;
  const node = new TestNode(place, []);
  await node.ready();
  await node.kill('SIGTERM');
});

afterAll(async () => {
  await killAllNodes();
  rmSync(folder, { recursive: true });
});

/** Returns a copy of the data directory that belongs to the service's user, except for these items of root. */
function withItemsOfRoot(...items: readonly string[]): string {
  const copy = mkdtempSync(join(folder, 'copy-'));
  cpSync(place.dataDir, copy, { recursive: true });
  mkdirSync(join(copy, 'index'), { recursive: true });
  execFileSync('chmod', ['--recursive', 'go=', copy]);
  execFileSync('chown', ['--recursive', USER, copy]);
  for (const item of items) execFileSync('chown', ['--recursive', 'root', join(copy, item)]);
  return copy;
}

/** Starts a server in each directory. stdout has one line per server with its error, and stderr has their logs. */
function start(
  ...dataDirs: readonly string[]
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const ports = { 'listen-grpc': place.grpc, 'listen-raft': place.raft, 'listen-metrics': place.metrics };
  const flags = dataDirs.map((dataDir) => JSON.stringify({ 'data-dir': dataDir, ...ports }));
  return promisify(execFile)(process.execPath, ['--conditions=@pact-journal/source', START, ...flags]);
}

test('a server names the owner of what it cannot open, and the remedy', async () => {
  const [whole, file, contents] = [
    withItemsOfRoot('.'),
    withItemsOfRoot('raft/vote.json'),
    withItemsOfRoot('index', 'raft'),
  ];
  const ofRoot = (path: string): string => `${path} belongs to root, but this server runs as ${USER}`;
  const chown = (dataDir: string): string => `run "sudo chown --recursive ${USER} ${dataDir}/"`;
  const { stdout, stderr } = await start(whole, file, contents, folder);
  expect(stdout.trimEnd().split('\n')).toEqual([
    `permission denied: ${ofRoot(whole)}: ${chown(whole)}`,
    `permission denied: ${ofRoot(`${file}/raft/vote.json`)}: ${chown(file)}`,
    `permission denied: ${ofRoot(`${contents}/raft`)}: ${chown(contents)}`,
    // This directory has other files and no journal, so it must keep its owner.
    `permission denied: ${ofRoot(folder)}: give ${USER} access to it, or use another path`,
  ]);
  // A server can start without its index, so that is only a warning.
  expect(stderr).toContain(ofRoot(`${contents}/index`));
});

test('doctor finds a file that the owner of the data directory does not own', async () => {
  const findings = async (dataDir: string): Promise<string> => {
    const file = join(folder, 'journal.toml');
    const listen = `grpc = "${place.grpc}"\nraft = "${place.raft}"\nmetrics = "${place.metrics}"`;
    writeFileSync(file, `[node]\ndata_dir = "${dataDir}"\n[listen]\n${listen}\n`);
    return (await runHere(['doctor', '--config', file])).stdout;
  };
  expect(await findings(withItemsOfRoot())).not.toContain('chown');
  const dataDir = withItemsOfRoot('raft/vote.json');
  expect(await findings(dataDir)).toContain(
    `${dataDir}/raft/vote.json belongs to root, but the data directory belongs to ${USER}: run "sudo chown --recursive ${USER} ${dataDir}/"`,
  );
});

test('a command that reads a data directory names the user who can run it', async () => {
  const dataDir = withItemsOfRoot('raft');
  // Root loads the modules of the command.
  await runHere(['verify', dataDir]);
  process.seteuid?.(65_534);
  const result = await runHere(['verify', dataDir]).finally(() => process.seteuid?.(0));
  expect(failureLine(result)).toContain(`${dataDir}/raft belongs to root: run this command as that user`);
});
