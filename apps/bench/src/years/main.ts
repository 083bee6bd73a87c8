/**
 * `pnpm bench years`: writes years of history to a real member, and measures it at several sizes, in turns with an empty
 * journal. docs/internals/benchmarks.md describes the method.
 *
 * - `--records 1000000,10000000`: the numbers of audit records at which it measures, rounded up to whole days
 * - `--nodes 10000`, `--rounds 5`
 * - `--keep DIR`: keeps the data of each size there, and writes only the sizes that it lacks. With `--rounds 0`, it only writes
 * - `--entries 1000,1000000`: instead compares `status` and `log --changes` on logs of these lengths. It runs the sources, with 100 nodes
 * - `--program FILE`: another built server
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memoryMib } from '../commit/processes.ts';
import { readOptions } from '../options.ts';
import { median, print, round, sizeOf, thousands, type BenchReport } from '../report.ts';
import { startMember, type RunningMember } from './member.ts';
import { COMMANDS_PER_DAY, nodeName, BusySite, startOfDay } from './site.ts';
import { compareViews } from './views.ts';

const DEFAULTS = {
  records: '1000000,10000000',
  entries: '',
  nodes: 10_000,
  rounds: 5,
  keep: '',
  program: join(import.meta.dirname, '../../../journal-server/dist/cli.js'),
};
const QUESTIONS = 20;

interface Written {
  readonly records: number;
  readonly records_per_s: number;
  readonly peak_while_writing_mib: number;
  readonly disk_mib: number;
}

interface Figures extends Written {
  readonly memory_mib: number;
  readonly first_boot_ms: number;
  readonly empty_first_boot_ms: number;
  readonly question_median_ms: number;
  readonly question_max_ms: number;
}

/** A data directory, and the samples from it. */
interface Size {
  readonly dataDir: string;
  readonly site: BusySite;
  readonly written: Written;
  readonly bootsMs: number[];
  readonly memoryMib: number[];
  readonly questionsMs: number[];
}

type Start = (dataDir: string) => Promise<RunningMember>;

export async function run(args: readonly string[]): Promise<BenchReport> {
  const { entries, keep, nodes, program, records, rounds } = readOptions(args, DEFAULTS);
  const wanted = (entries || records).split(',').map(Number);
  if (![nodes, rounds + 1, ...wanted].every((each) => Number.isInteger(each) && each > 0))
    throw new Error('--records, --entries, --nodes and --rounds need whole numbers');
  if (entries === '' && !existsSync(program)) throw new Error(`${program} does not exist: run pnpm build`);
  const folder = keep || mkdtempSync(join(tmpdir(), 'pact-bench-years-'));
  const start: Start = (dataDir) =>
    startMember(['--max-semi-space-size=16', '--v8-pool-size=1', program], dataDir);
  try {
    if (entries !== '') return await compareViews(folder, wanted, rounds);
    const empty = join(folder, 'empty');
    if (!existsSync(empty)) await using(await start(empty), ({ client }) => new BusySite(2).declare(client));
    const sizes: Size[] = [];
    for (const count of wanted.toSorted((a, b) => a - b)) {
      const [dataDir, site] = [join(folder, `${nodes}-nodes-${count}-records`), new BusySite(nodes)];
      const note = `${dataDir}.json`;
      if (!existsSync(note))
        writeFileSync(note, JSON.stringify(await write(start, { dataDir, site }, count, sizes.at(-1))));
      const written = JSON.parse(readFileSync(note, 'utf8')) as Written;
      site.records = written.records;
      sizes.push({ dataDir, site, written, bootsMs: [], memoryMib: [], questionsMs: [] });
    }
    const all = rounds === 0 ? [] : await measure(start, empty, sizes, rounds);
    for (const { records: count, ...figures } of all) {
      print(`${thousands(count)} records of ${thousands(nodes)} nodes`);
      for (const [name, value] of Object.entries(figures)) print(`  ${name.padEnd(24)} ${round(value)}`);
    }
    return { ours: { nodes, sizes: all }, peer: null, ratios: ratiosOf(all) };
  } finally {
    if (keep === '') rmSync(folder, { recursive: true, force: true });
  }
}

const using = <Result>(
  member: RunningMember,
  work: (member: RunningMember) => Promise<Result>,
): Promise<Result> => work(member).finally(() => member.stop());

/** Continues a copy of the smaller size. */
async function write(
  start: Start,
  { dataDir, site }: Pick<Size, 'dataDir' | 'site'>,
  count: number,
  smaller: Size | undefined,
): Promise<Written> {
  rmSync(dataDir, { recursive: true, force: true });
  if (smaller === undefined) await using(await start(dataDir), ({ client }) => site.declare(client));
  else cpSync(smaller.dataDir, dataDir, { recursive: true });
  const before = (site.records = smaller?.site.records ?? 0);
  const figures = await using(await start(dataDir), async (member) => {
    const startedMs = performance.now();
    while (site.records < count) {
      await site.writeDay(member.client);
      if (site.records % 1_000_000 === 0) print(`${thousands(site.records)} records are written`);
    }
    await member.indexed();
    return {
      records_per_s: (1_000 * (site.records - before)) / (performance.now() - startedMs),
      peak_while_writing_mib: memoryMib(member.pid, 'VmHWM'),
    };
  });
  return { records: site.records, ...figures, disk_mib: sizeOf(dataDir) / 2 ** 20 };
}

/** Starts the empty journal and all sizes in turns. */
async function measure(
  start: Start,
  empty: string,
  sizes: readonly Size[],
  rounds: number,
): Promise<Figures[]> {
  const restart = async (
    dataDir: string,
    then?: (member: RunningMember) => Promise<void>,
  ): Promise<number> => {
    const startedMs = performance.now();
    return using(await start(dataDir), async (member) => {
      await member.boot(nodeName(0));
      const bootMs = performance.now() - startedMs;
      await then?.(member);
      return bootMs;
    });
  };
  const emptyBootsMs: number[] = [];
  for (let at = 0; at < rounds; at += 1) {
    emptyBootsMs.push(await restart(empty));
    for (const size of sizes) {
      const bootMs = await restart(size.dataDir, async (member) => {
        await member.indexed();
        size.memoryMib.push(memoryMib(member.pid, 'VmRSS'));
        for (let count = 0; count < QUESTIONS; count += 1)
          size.questionsMs.push(await ask(member, size.site, (count + at / rounds) / QUESTIONS));
      });
      size.bootsMs.push(bootMs);
    }
  }
  return sizes.map((size) => ({
    ...size.written,
    memory_mib: median(size.memoryMib),
    first_boot_ms: median(size.bootsMs),
    empty_first_boot_ms: median(emptyBootsMs),
    question_median_ms: median(size.questionsMs),
    question_max_ms: Math.max(...size.questionsMs),
  }));
}

/** Asks who ran what on one node on one day, and returns the time in ms. `share` selects both. */
async function ask({ client }: RunningMember, site: BusySite, share: number): Promise<number> {
  const day = Math.floor(share * site.days);
  const scopes = [{ Node: nodeName(Math.floor(share * site.nodes.length)) }];
  const startedMs = performance.now();
  const found = [];
  for await (const each of client.search.operations({
    scopes,
    since: startOfDay(day),
    until: startOfDay(day + 1),
  }))
    if (each.occurred_at !== startOfDay(day + 1)) found.push(each);
  if (found.length !== COMMANDS_PER_DAY) throw new Error(`day ${day} has ${found.length} records of a node`);
  return performance.now() - startedMs;
}

/** A ratio of 1 means no growth, or that the journal starts as fast as an empty one. */
function ratiosOf(all: readonly Figures[]): Record<string, number> {
  const [first, last] = [all[0], all.at(-1)];
  if (first === undefined || last === undefined) return {};
  const toEmpty = (figures: Figures): number => figures.empty_first_boot_ms / figures.first_boot_ms;
  const ratios = {
    memory_first_to_last: round(first.memory_mib / last.memory_mib),
    start_first_to_last: round(toEmpty(last) / toEmpty(first)),
    start_empty_to_last: round(toEmpty(last)),
  };
  print(`ratios (1 means no difference): ${JSON.stringify(ratios)}`);
  return ratios;
}
