/** Shares the changes among the rooms, in the namespaces that main.ts has created. The last line is `N passed, N failed`. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { seeded } from '../chaos/random.ts';
import { startNetwork } from '../cluster/network.ts';
import { enterSandbox } from '../cluster/sandbox.ts';
import { ADMIN, writeCertificates } from '../undo/member.ts';
import { drawGoodChange } from './good-changes.ts';
import { writeKey } from './judge.ts';
import { drawMistake } from './mistakes.ts';
import { readOptions } from './options.ts';
import { reportedChange } from './reported.ts';
import { Room } from './room.ts';
import { standingSite, type Change } from './site.ts';
import { repair, screen, screenByCommit, tryChange, type Verdict } from './trials.ts';

interface Result extends Verdict {
  readonly name: string;
  readonly title: string;
}

/** The reported change whose epilog fails for each job. */
const BAD_EPILOG = 'r20';

const isGood = ({ name, harm }: Result): boolean => name.startsWith('g') && harm === undefined;
const isHarmful = ({ harm }: Result): boolean => harm !== undefined;
const isHarmfulMistake = (result: Result): boolean => isHarmful(result) && result.name.startsWith('m');

/** Each of these fails the campaign. */
const FAILURES: Readonly<Record<string, (result: Result) => boolean>> = {
  'harmful changes passed': (result) => isHarmful(result) && result.end === 'passed',
  'undos left the judge discontent': ({ afterUndo }) => afterUndo !== undefined,
  'bad epilogs drained more than the canary': ({ drained = [], output }) =>
    drained.length > 1 || drained.some((node) => !output.includes(`${node}: failed`)),
  'rollouts did not end': ({ end }) => end === 'stuck',
  'bad epilogs drained no node': ({ name, drained = [] }) => name === BAD_EPILOG && drained.length === 0,
  'reported changes did no harm': (result) => result.name.startsWith('r') && !isHarmful(result),
  'good changes were undone': (result) => isGood(result) && result.end === 'undone',
  'good changes were refused': (result) => isGood(result) && result.end === 'refused',
};
const hasFailed = (result: Result): boolean => Object.values(FAILURES).some((test) => test(result));

const { directory, args } = enterSandbox();
const options = readOptions(args);
const results: Result[] = [];
const count = (test: (result: Result) => boolean): number => results.filter(test).length;
const waiting = options.only ? [...options.only] : options.queue && options.harmful > 0 ? [BAD_EPILOG] : [];
const seedOf = (name: string): number =>
  options.seeds[(Number(name.slice(1)) - 1) % options.seeds.length] ?? assert.fail();
const begun = { m: 0, g: 0 };
let brokenRooms = 0;

process.chdir(directory);
startNetwork();
const indexes = Array.from({ length: options.clusters }, (_, at) => at + 1);
writeCertificates(indexes);
copyFileSync(ADMIN.PACT_CA, 'image/etc/pact/server-ca.pem');
const key = writeKey();
const rooms = indexes.map(
  (index) => new Room(index, directory, key, options.short ? ['--healthy-for=2s'] : []),
);
const first = rooms[0] ?? assert.fail('there is no cluster');
await first.member.command(['init', `${directory}/site`]);
const site = standingSite('site', 'image', key);
await first.start(site);
if (options.shell && options.only === undefined) process.exit(await first.openShell());
const makesMistakes = options.only?.some((name) => name.startsWith('m')) ?? options.harmful > 0;
const etc = makesMistakes ? await first.surveyEtc() : [];
console.log(`the first cluster is ready after ${process.uptime().toFixed(0)} s`);
// The rooms start one after the other, because many boots at once make each other time out.
const working = [work(first).catch(noteBroken)];
for (const room of rooms.slice(1))
  await room.start(site).then(() => working.push(work(room).catch(noteBroken)), noteBroken);
await Promise.all(working);

for (const [title, test] of Object.entries(FAILURES))
  for (const result of results.filter(test))
    console.log(`${title}: --seed ${seedOf(result.name)} --only ${result.name}: ${result.title}`);
const harmless = results.filter((result) => !isGood(result) && !isHarmful(result));
const ends = ['screened', 'refused', 'passed', 'undone'].map(
  (name) => `${harmless.filter(({ end }) => end === name).length} ${name}`,
);
console.log(`seed ${options.seeds.join()}, ${process.uptime().toFixed(0)} s`);
console.log(`${count(isHarmful)} harmful changes, ${count(isGood)} good changes`);
console.log(
  `${count(({ drained = [] }) => drained.length > 0)} of the harmful changes were epilogs that drained a node`,
);
console.log(`${harmless.length} other mistakes: ${ends.join(', ')}`);
for (const [title, test] of Object.entries(FAILURES)) console.log(`${count(test)} ${title}`);
console.log(`${brokenRooms} clusters broke down`);
const failed = count(hasFailed) + brokenRooms;
console.log(`${results.length - count(hasFailed)} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);

/** This fails the campaign, but the other rooms continue, so that an hour's results are not lost. */
function noteBroken(error: unknown): void {
  brokenRooms += 1;
  console.log(`FAIL  a cluster broke down: ${String(error)}`);
}

/** Returns the name of the next change. Mistakes and good changes advance towards their targets together. */
function nextName(): string | undefined {
  if (options.only !== undefined || waiting.length > 0) return waiting.shift();
  const share = (done: number, target: number): number => (target === 0 ? 1 : done / target);
  const m = Math.max(share(count(isHarmfulMistake), options.harmful), share(begun.m, options.mistakes));
  const g = share(2 * begun.g, options.good);
  if (Math.min(m, g) >= 1) return undefined;
  return m <= g ? `m${(begun.m += 1)}` : `g${(begun.g += 1)}`;
}

function changeOf(name: string): Change {
  const [seed, number] = [seedOf(name), Number(name.slice(1))];
  if (name.startsWith('r')) return reportedChange(number, site);
  return name.startsWith('g')
    ? drawGoodChange(seed, number, site)
    : drawMistake(seeded(`${seed}/${name}`), site, etc);
}

async function work(room: Room): Promise<void> {
  let previous: Result | undefined;
  for (let name = nextName(); name !== undefined; name = nextName()) {
    if (previous !== undefined) await repair(room, site, previous);
    const change = changeOf(name);
    previous = await judge(room, name, change);
    if (!isGood(previous) || hasFailed(previous)) continue;
    const back = await judge(room, name, { ...change, title: `back from ${change.title}`, site });
    previous = isGood(back) && !hasFailed(back) ? undefined : back;
  }
}

async function judge(room: Room, name: string, change: Change): Promise<Result> {
  const startedMs = Date.now();
  const isMistake = name.startsWith('m');
  const knownHarm = change.byHand
    ? await screen(room, site, change.byHand)
    : isMistake
      ? await screenByCommit(room, site, change)
      : undefined;
  // A replay always gets its rollout.
  const verdict: Verdict =
    isMistake && knownHarm === undefined && options.only === undefined
      ? { end: 'screened', output: '' }
      : await tryChange(room, change, options.queue, knownHarm);
  const result = { name, title: change.title, ...verdict };
  results.push(result);
  const { end, harm, afterUndo, output } = result;
  const seconds = ((Date.now() - startedMs) / 1000).toFixed(0);
  const kind = isHarmful(result) ? 'harmful, ' : '';
  const lines = [
    `${hasFailed(result) ? 'FAIL' : 'ok  '}  ${name} ${kind}${end} (${seconds} s): ${change.title}`,
  ];
  if (hasFailed(result) || options.only !== undefined) {
    if (harm !== undefined) lines.push(`judge${afterUndo === undefined ? '' : ', after the undo'}: ${harm}`);
    lines.push(...output.trim().split('\n'));
  } else if (end === 'undone')
    lines.push(
      `judge: ${harm ?? 'content'}`,
      /^ +\S+: (?:failed|silent).*/mu.exec(output)?.[0].trim() ?? output,
    );
  console.log(lines.join('\n        '));
  if (options.shell) await room.openShell();
  return result;
}
