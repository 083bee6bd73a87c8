/** Shares the changes among the rooms, in the namespaces that main.ts has created. The last line is `N passed, N failed`. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { seeded } from '../chaos/random.ts';
import { startNetwork } from '../cluster/network.ts';
import { enterSandbox } from '../cluster/sandbox.ts';
import { ADMIN, writeCertificates } from '../undo/member.ts';
import { CASES, type Step } from './cases.ts';
import { drawGoodChange } from './good-changes.ts';
import { writeKey } from './judge.ts';
import { drawMistake } from './mistakes.ts';
import { readOptions } from './options.ts';
import { reportedChange } from './reported.ts';
import {
  BAD_EPILOG,
  hasFailed,
  isGood,
  isHarmful,
  printResult,
  printSummary,
  type Result,
} from './results.ts';
import { Room } from './room.ts';
import { standingSite } from './site.ts';
import { repair, screen, screenByCommit, tryChange, type Verdict } from './trials.ts';

/** This share of the random changes happens in a maintenance. */
const MAINTENANCE_SHARE = 0.2;

const isHarmfulMistake = (result: Result): boolean => isHarmful(result) && result.kind === 'mistake';

const { directory, args } = enterSandbox();
const options = readOptions(args);
const results: Result[] = [];
const count = (test: (result: Result) => boolean): number => results.filter(test).length;
const waiting = options.only ? [...options.only] : options.harmful > 0 ? [BAD_EPILOG] : [];
const seedOf = (name: string): number =>
  options.seeds[(Number(/\d+/u.exec(name)?.[0] ?? 1) - 1) % options.seeds.length] ?? assert.fail();
const begun = { m: 0, g: 0 };
let brokenRooms = 0;

process.chdir(directory);
startNetwork();
const indexes = Array.from({ length: options.clusters }, (_, at) => at + 1);
writeCertificates(indexes);
copyFileSync(ADMIN.PACT_CA, 'image/etc/pact/server-ca.pem');
const key = writeKey();
const settings = {
  key,
  flags: options.short ? ['--healthy-for=2s'] : [],
  patienceMs: options.patienceSeconds * 1_000,
  jobSeconds: options.short ? 5 : 10,
};
const rooms = indexes.map((index) => new Room(index, directory, settings));
const first = rooms[0] ?? assert.fail('there is no cluster');
await first.member.command(['init', `${directory}/site`]);
const site = standingSite('site', 'image', key);
await first.start(site);
if (options.shell && options.only === undefined) process.exit(await first.openShell());
const makesMistakes = options.only?.some((name) => /^m\d/u.test(name)) ?? options.harmful > 0;
const etc = makesMistakes ? await first.surveyEtc() : [];
console.log(`the first cluster is ready after ${process.uptime().toFixed(0)} s`);
// The rooms start one after the other, because many boots at once make each other time out.
const working = [work(first).catch(noteBroken)];
for (const room of rooms.slice(1))
  await room.start(site).then(() => working.push(work(room).catch(noteBroken)), noteBroken);
await Promise.all(working);

printSummary(
  results,
  (name) => `--seed ${seedOf(name)} --only ${name}${options.maintenance ? ' --maintenance' : ''}`,
);
console.log(`seed ${options.seeds.join()}, ${process.uptime().toFixed(0)} s`);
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

/** Returns the rollouts that a name stands for. A random good change is followed by its way back. */
function stepsOf(name: string): readonly Step[] {
  const named = CASES[name];
  if (named !== undefined) return named(site);
  const [seed, number] = [seedOf(name), Number(name.slice(1))];
  if (name.startsWith('r')) return [reportedChange(number, site)];
  const inMaintenance = seeded(`${seed}/${name}/maintenance`)() < MAINTENANCE_SHARE;
  const where = inMaintenance ? ', in a maintenance' : '';
  const change = name.startsWith('g')
    ? drawGoodChange(seed, number, site)
    : drawMistake(seeded(`${seed}/${name}`), site, etc);
  const step = { ...change, title: change.title + where, inMaintenance };
  return name.startsWith('g') ? [step, { ...step, title: `back from ${step.title}`, site }] : [step];
}

function kindOf(name: string, { harm }: Step): Result['kind'] {
  if (/^m\d/u.test(name)) return 'mistake';
  return /^r\d/u.test(name) || harm !== undefined ? 'harmful' : 'good';
}

async function work(room: Room): Promise<void> {
  let restore: (() => Promise<void>) | undefined;
  for (let name = nextName(); name !== undefined; name = nextName()) {
    await restore?.();
    for (const step of stepsOf(name)) {
      const result = await judge(room, name, options.maintenance ? { ...step, inMaintenance: true } : step);
      const isFine = isGood(result) && !hasFailed(result);
      // No commit of the site takes back an update.
      if (step.adopts !== undefined && result.isCommitted === true) restore = () => room.start(site);
      else restore = isFine && step.site === site ? undefined : () => repair(room, site, result);
      if (!isFine) break;
    }
  }
}

async function judge(room: Room, name: string, step: Step): Promise<Result> {
  const startedMs = Date.now();
  const kind = kindOf(name, step);
  const harm = step.byHand
    ? await screen(room, site, step.byHand)
    : kind === 'mistake'
      ? await screenByCommit(room, site, step)
      : step.harm;
  // A replay always gets its rollout.
  const verdict: Verdict =
    kind === 'mistake' && harm === undefined && options.only === undefined
      ? { end: 'screened', output: '' }
      : await tryChange(room, { ...step, harm }, kind === 'good');
  const result = { name, title: step.title, kind, ...verdict };
  results.push(result);
  printResult(result, (Date.now() - startedMs) / 1000, options.only !== undefined);
  if (options.shell) await room.openShell();
  return result;
}
