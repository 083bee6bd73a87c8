/**
 * `pnpm bench read-log`: reads pages of 1,000 entries with `ConfigService.ListEntries`. It compares plain commits with another
 * server on the same data, and pages with rollbacks in a short and a long log. docs/internals/benchmarks.md has the method.
 *
 * - `--peer FILE`: another built server. Without it, only the lengths are compared
 * - `--entries 1000000`, `--short 10000`, `--rounds 41`
 * - `--keep DIR`: keeps the logs there, and writes only those that it lacks
 */
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { journal, type config } from '@pact-journal/journal-proto';
import { inChild } from '../journal-load/child.ts';
import { readOptions, UsageError } from '../options.ts';
import { median, print, round, thousands, type BenchReport } from '../report.ts';
import { startMember, type RunningMember } from '../years/member.ts';
import { threadsCpuMs } from '../years/views.ts';
import { FIRST_ROLLBACKS, PAGE_ENTRIES, writeHistory } from './history.ts';

const PROGRAM = join(import.meta.dirname, '../../../journal-server/dist/cli.js');
const DEFAULTS = { peer: '', entries: 1_000_000, short: 10_000, rounds: 41, keep: '' };
/** The previous release must still be able to open the data. */
const FLAGS = ['--hold-feature-level'];
/** These rounds let V8 compile, and are not counted. */
const WARM_UP_ROUNDS = 10;
/** The plain pages lie between the two pages with rollbacks. */
const FIRST_PLAIN = FIRST_ROLLBACKS + 2 * PAGE_ENTRIES;
const ENTRIES_MIN = FIRST_PLAIN + 3 * PAGE_ENTRIES;

interface Reader {
  readonly member: RunningMember;
  readonly client: Client;
  readonly entries: number;
}

interface Sample {
  readonly ms: number;
  readonly cpuMs: number;
}

/** Two readers get a page in turns. `pageOf` returns its first sequence for a share of the rounds, from 0 to 1. */
interface Comparison {
  readonly ours: Reader;
  readonly other: Reader;
  readonly pageOf: (reader: Reader, share: number) => number;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { entries, keep, peer, rounds, short } = readOptions(args, DEFAULTS);
  if (
    ![entries, short, rounds].every(Number.isInteger) ||
    Math.min(entries, short) < ENTRIES_MIN ||
    rounds < 1
  )
    throw new UsageError(
      `--entries and --short need at least ${ENTRIES_MIN}, and --rounds at least 1`,
      DEFAULTS,
    );
  for (const program of [PROGRAM, peer || PROGRAM])
    if (!existsSync(program)) throw new UsageError(`${program} does not exist: run pnpm build`, DEFAULTS);
  const copies = mkdtempSync(join(tmpdir(), 'pact-bench-read-log-'));
  const readers: Reader[] = [];
  const start = async (program: string, count: number): Promise<Reader> => {
    const dataDir = join(copies, String(readers.length));
    cpSync(await prepare(keep || copies, count), dataDir, { recursive: true });
    const member = await startMember([program], dataDir, FLAGS);
    const reader = {
      member,
      client: new Client(member.endpoint, credentials.createInsecure()),
      entries: count,
    };
    readers.push(reader);
    await member.indexed();
    return reader;
  };
  try {
    const long = await start(PROGRAM, entries);
    const other = await start(PROGRAM, short);
    const comparisons: Record<string, Comparison> = {};
    // This comparison gets a new member of each kind, so that both are equally warm.
    if (peer !== '')
      comparisons['plain_to_peer'] = {
        ours: await start(PROGRAM, entries),
        other: await start(peer, entries),
        pageOf: (_, share) => FIRST_PLAIN + Math.floor(share * (entries - ENTRIES_MIN)),
      };
    Object.assign(comparisons, {
      plain_long_to_short: { ours: long, other, pageOf: () => FIRST_PLAIN },
      old_rollbacks_long_to_short: { ours: long, other, pageOf: () => FIRST_ROLLBACKS },
      new_rollbacks_long_to_short: { ours: long, other, pageOf: (reader) => reader.entries - PAGE_ENTRIES },
    } satisfies Record<string, Comparison>);
    return await compare(comparisons, rounds);
  } finally {
    for (const { client, member } of readers) {
      client.close();
      await member.stop();
    }
    rmSync(copies, { recursive: true, force: true });
  }
}

async function prepare(folder: string, entries: number): Promise<string> {
  const dataDir = join(folder, `${entries}-entries`);
  if (existsSync(dataDir)) return dataDir;
  const draft = join(folder, 'draft');
  rmSync(draft, { recursive: true, force: true });
  await inChild(join(import.meta.dirname, 'history.ts'), writeHistory, entries, draft);
  const member = await startMember([PROGRAM], draft, FLAGS);
  await member.indexed().finally(() => member.stop());
  renameSync(draft, dataDir);
  print(`${thousands(entries)} entries are written`);
  return dataDir;
}

async function compare(
  comparisons: Readonly<Record<string, Comparison>>,
  rounds: number,
): Promise<BenchReport> {
  const ours: Record<string, number> = {};
  const peer: Record<string, number> = {};
  const ratios: Record<string, number> = {};
  for (const [name, comparison] of Object.entries(comparisons)) {
    const samples = { ours: [] as Sample[], other: [] as Sample[] };
    const total = WARM_UP_ROUNDS + rounds;
    for (let at = 0; at < total; at += 1)
      for (const side of at % 2 === 0 ? (['ours', 'other'] as const) : (['other', 'ours'] as const))
        samples[side].push(await readPage(comparison[side], comparison.pageOf(comparison[side], at / total)));
    ours[`${name}_first_ms`] = round(samples.ours[0]?.ms ?? 0);
    print(
      `${name}: the first page took ${round(samples.ours[0]?.ms ?? 0)} ms and ${round(samples.other[0]?.ms ?? 0)} ms`,
    );
    for (const [figure, field] of [
      ['ms', 'ms'],
      ['cpu_ms', 'cpuMs'],
    ] as const) {
      const medianOf = (all: readonly Sample[]): number =>
        median(all.slice(WARM_UP_ROUNDS).map((each) => each[field]));
      const label = `${name}_${figure}`;
      ours[label] = round(medianOf(samples.ours));
      peer[label] = round(medianOf(samples.other));
      ratios[label] = round(peer[label] / ours[label]);
      print(
        `  ${figure.padEnd(7)} ${ours[label]} and ${peer[label]}: ${round(ours[label] / peer[label])} times as long`,
      );
    }
  }
  return { ours, peer, ratios };
}

async function readPage({ client, member }: Reader, fromSequence: number): Promise<Sample> {
  const { path, requestSerialize, responseDeserialize } = journal.ConfigServiceDefinition.listEntries;
  const request = { scope: undefined, fromSequence, toSequence: fromSequence + PAGE_ENTRIES - 1 };
  const cpuMs = threadsCpuMs(member.pid);
  const startedMs = performance.now();
  const stream = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
  const found = (await stream.toArray()) as config.ConfigEntry[];
  const sample = { ms: performance.now() - startedMs, cpuMs: threadsCpuMs(member.pid) - cpuMs };
  if (found.length !== PAGE_ENTRIES)
    throw new Error(`the page from ${fromSequence} has ${found.length} entries`);
  return sample;
}
