/** Shares the changes among the nodes, in the namespaces that main.ts has created. The last line is `N passed, N failed`. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { startNetwork } from '../cluster/network.ts';
import { eventually } from '../cluster/processes.ts';
import { enterSandbox } from '../cluster/sandbox.ts';
import { builtRelease } from '../../scripts/lib/built-release.ts';
import { HOME, PLAYS } from './endings.ts';
import { generate, STANDING } from './generate.ts';
import { MANUAL_STEPS } from './image.ts';
import type { KillResult } from './killer.ts';
import { ADMIN, Member, writeCertificates } from './member.ts';
import { TestNode } from './node.ts';
import { readOptions } from './options.ts';
import { recordOf, type NodeRecord } from './record.ts';
import { generateShared } from './shared-changes.ts';
import { SHARED_INDEX, SharedRoom } from './shared-room.ts';
import { Trial } from './trial.ts';
import { UPGRADE_INDEX, UpgradeRoom } from './upgrade-room.ts';

/** Each TTL moves the member's clock towards the end of the node's certificate. */
const CHANGES_PER_BOOT_MAX = 100;

const { directory, args } = enterSandbox();
const options = readOptions(args);
const waiting = [...options.numbers];
const results: (KillResult | 'equal' | 'named' | 'failed')[] = [];
const count = (...names: typeof results): number => results.filter((each) => names.includes(each)).length;

const output = options.output && resolve(options.output);
process.chdir(directory);
startNetwork();
const indexes = Array.from({ length: Math.min(options.nodes, waiting.length) }, (_, at) => at + 1);
writeCertificates([...indexes, SHARED_INDEX, UPGRADE_INDEX]);
await Promise.all([
  ...indexes.map((index) => work(new Member(index), new TestNode(index, directory))),
  shareFolder(new SharedRoom(directory, options.kills)),
  upgrade(),
]);

console.log(
  `${count('late', 'unfinished')} kills, of which at least ${count('unfinished')} hit an unfinished run`,
);
console.log(`${count('named')} changes ended with a mount in use that the journal named`);
console.log(`seed ${options.seed}, ${process.uptime().toFixed(0)} s, ${waiting.length} changes not run`);
console.log(`${count('equal', 'named')} passed, ${count('failed')} failed`);
process.exit(count('failed') === 0 ? 0 : 1);

async function work(member: Member, node: TestNode): Promise<void> {
  let first: NodeRecord | undefined;
  let sinceBoot: number[] = [];
  while (count('failed') < options.maxFailures) {
    const number = waiting.shift();
    if (number === undefined) return;
    const change = generate(options.seed, number, options.topics);
    const title = `${number}: ${change.layers.map((layer) => [...layer.keys()].join('+')).join(', ')}; ${change.ending}`;
    const trial = new Trial(change, member, node, options.kills);
    let startedMs = Date.now();
    sinceBoot = first === undefined ? [number] : [...sinceBoot, number];
    try {
      first ??= await startAfresh(trial);
      startedMs = Date.now();
      await PLAYS[change.ending](trial);
      const result = await trial.checkUndone(first);
      console.log(`ok    ${title} (${((Date.now() - startedMs) / 1000).toFixed(1)} s)`);
      results.push(result);
      if (result === 'named' || sinceBoot.length === CHANGES_PER_BOOT_MAX) first = undefined;
    } catch (error) {
      results.push('failed');
      printFailure(title, error, [await evidence(trial, startedMs, sinceBoot)]);
      first = undefined;
    }
    trial.close();
    results.push(...trial.kills);
  }
}

async function shareFolder(room: SharedRoom): Promise<void> {
  for (const number of options.sharedNumbers) {
    if (count('failed') >= options.maxFailures) return;
    const [change, startedMs] = [generateShared(options.seed, number), Date.now()];
    const title = `shared ${number}: ${change.layers.map((layer) => [...layer.keys()].join('+')).join(', ')}; ${change.ending}`;
    try {
      await room.play(change);
      console.log(`ok    ${title} (${((Date.now() - startedMs) / 1000).toFixed(1)} s)`);
      results.push('equal');
    } catch (error) {
      results.push('failed');
      const lines = [
        `--- replay: pnpm test:long undo --seed ${options.seed} --shared --only ${number}`,
        ...room.log,
      ];
      for (const node of room.nodes) lines.push(`--- log of ${node.name}`, await logOf(node, startedMs));
      printFailure(title, error, lines);
    }
  }
}

async function upgrade(): Promise<void> {
  if (options.upgradeNumbers.length === 0) return;
  const room = new UpgradeRoom(directory, builtRelease(options.release));
  for (const number of options.upgradeNumbers) {
    if (count('failed') >= options.maxFailures) return;
    const [trial, startedMs] = [room.trialOf(options.seed, number), Date.now()];
    const title = `upgrade ${number}: ${trial.change.layers.map((layer) => [...layer.keys()].join('+')).join(', ')}`;
    try {
      await room.play(trial, output);
      console.log(`ok    ${title} (${((Date.now() - startedMs) / 1000).toFixed(1)} s)`);
      results.push('equal');
    } catch (error) {
      results.push('failed');
      const replay = `--- replay: pnpm test:long undo --seed ${options.seed} --upgrade --release ${options.release} --only ${number}`;
      printFailure(title, error, [replay, ...trial.log, await logOf(trial.node, startedMs)]);
    }
  }
}

/** A summary can keep only the first line, so it has the start of the reason. */
function printFailure(title: string, error: unknown, details: readonly string[]): void {
  const reason = error instanceof Error ? error.message : String(error);
  console.log([`FAIL  ${title}: ${reason.replace(/:\n +/u, ': ')}`, ...details, ''].join('\n'));
}

function logOf(node: TestNode, startedMs: number): Promise<string> {
  const journal = `journalctl --quiet --no-hostname --output=short-precise --since=@${startedMs / 1000} |
    grep -Ev ': (Stopping|Starting|Deactivated) ' | cut -c 8- | tail -n 120`;
  return node.run(journal).catch(String);
}

/** Starts an empty journal and a clean node, applies the standing configuration, and returns the first record. */
async function startAfresh(trial: Trial): Promise<NodeRecord> {
  const { member, node } = trial;
  await Promise.all([member.start(), node.boot()]);
  const commit = ['commit', '-f', '-', '--format=json', `--vcluster=${HOME}`];
  // A new journal needs a moment to reach its feature level.
  await eventually(() => member.command(commit, JSON.stringify(STANDING)), 30_000);
  await member.command(['policy', 'set', HOME, '--set=manage_packages=true']);
  await member.command(['node', 'assign', node.name, HOME]);
  await member.command(['node', 'register', node.name, `--mac=${node.mac}`]);
  await node.follow(member.address, readFileSync(ADMIN.PACT_CA, 'utf8'));
  await trial.checkApplied([]);
  await node.run(MANUAL_STEPS);
  return recordOf(node);
}

async function evidence(
  { change, log, node }: Trial,
  startedMs: number,
  sinceBoot: readonly number[],
): Promise<string> {
  const same = args.join(' ').replace(/--(?:seed|changes|only|nodes|max-failures)[ =]\S+ ?/gu, '');
  const replay = `pnpm test:long undo --seed ${options.seed} ${same}`.trim();
  return [
    `--- replay: ${replay} --only ${change.number}`,
    ...(sinceBoot.length > 1
      ? [`--- with the changes before it: ${replay} --nodes 1 --only ${sinceBoot.join()}`]
      : []),
    ...['--- commands', ...log, '--- log of the node'],
    await logOf(node, startedMs),
  ].join('\n');
}
