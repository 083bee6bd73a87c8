/**
 * `pnpm bench power-cut`: nodes boot from a secured cluster, each with its own certificate, address and connections. nginx and a
 * bare Node server send the same bytes in turns with it. docs/internals/benchmarks.md describes the method.
 *
 * - `--nodes 3000`, `--concurrency 200`, `--rounds 3`, `--members 1`
 * - `--only grpc,archive,cached,sequence,cold,large`: the measurements. `enroll` is the first step of `sequence` alone, and
 *   `cached-sequence` is `sequence` with a cache. `cold` is `sequence` from the start of the members' processes
 * - `--large-bytes 169000`: the size of the archive in `large`
 * - `--commit-ms 50`: the time between two commits
 * - `--skip-nginx`: measures neither nginx nor the bare server
 * - `--keep DIR`: keeps the cluster there. A later run with the same size and free ports does not declare the site again
 * - `--quick`: one round with 200 nodes
 * - `--at-once`: 10,000 nodes connect at the same time
 * - `--full`: one round of `cold` with 100,000 nodes and three members, without nginx
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import type { NginxProcess } from '../boot/nginx.ts';
import { NODE_FLAGS } from '../commit/journal.ts';
import { startNode } from '../commit/processes.ts';
import { readOptions } from '../options.ts';
import { print, round, thousands, type BenchReport } from '../report.ts';
import { requireProgram } from '../requirements.ts';
import { startIssuer } from '../secured/issuer.ts';
import { makeCertificates } from '../secured/server.ts';
import { WireClient } from '../secured/wire-client.ts';
import { requireGo, startGenerator, type BootKind, type LoadGenerator } from './generator.ts';
import { measureIdle, measureStorm, type Committer, type RoundFigures, type StormSetup } from './measure.ts';
import { startMembers, type Members } from './members.ts';
import { startReplay } from './nginx.ts';
import { declareRandomFile, declareSite } from './site.ts';
import { printFigures, ratiosOf, summarize } from './summary.ts';

/** In the order in which they run. `large` is the last one, because it changes the site. */
const MEASUREMENTS: ReadonlyMap<string, BootKind> = new Map([
  ['grpc', 'grpc'],
  ['archive', 'archive'],
  ['cached', 'cached'],
  ['enroll', 'enroll'],
  ['sequence', 'sequence'],
  ['cached-sequence', 'cached-sequence'],
  ['cold', 'sequence'],
  ['large', 'archive'],
]);

const DEFAULTS = {
  keep: '',
  nodes: 3_000,
  concurrency: 200,
  rounds: 3,
  members: 1,
  only: 'grpc,archive,cached,sequence,cold,large',
  'large-bytes': 169_000,
  'commit-ms': 50,
  'skip-nginx': false,
  quick: false,
  'at-once': false,
  full: false,
};

const PRESETS: Readonly<Record<string, Partial<typeof DEFAULTS>>> = {
  '--quick': { nodes: 200, concurrency: 50, rounds: 1 },
  '--at-once': { nodes: 10_000, concurrency: 10_000, only: 'grpc,archive' },
  '--full': {
    nodes: 100_000,
    concurrency: 1_000,
    rounds: 1,
    members: 3,
    only: 'cold',
    'skip-nginx': true,
  },
};

/** This file marks a kept cluster whose site is complete. */
const DECLARED = 'declared';
/** This one says that its nodes have had their first certificates. */
const ENROLLED = 'enrolled';

interface Bench {
  readonly options: Readonly<typeof DEFAULTS>;
  readonly folder: string;
  /** The folder from which nginx and the bare server get their responses. */
  readonly bodies: string;
  readonly members: Members;
  readonly nginx: NginxProcess | undefined;
  readonly generator: LoadGenerator;
  readonly committer: Committer;
  readonly connect: () => Promise<WireClient>;
}

const enrolls = (boot: BootKind | undefined): boolean =>
  boot === 'enroll' || boot?.endsWith('sequence') === true;

async function checkedOptions(args: readonly string[]): Promise<Bench['options']> {
  const options = readOptions(
    args,
    args.reduce((defaults, arg) => ({ ...defaults, ...PRESETS[arg] }), DEFAULTS),
  );
  for (const name of ['nodes', 'concurrency', 'rounds', 'members', 'commit-ms'] as const)
    if (!Number.isInteger(options[name]) || options[name] < 1)
      throw new Error(`--${name} ${options[name]}: pass a whole number above 0`);
  for (const name of options.only.split(',')) {
    if (!MEASUREMENTS.has(name))
      throw new Error(`--only ${name}: use some of ${[...MEASUREMENTS.keys()].join(',')}`);
    if (enrolls(MEASUREMENTS.get(name)) && process.getuid?.() !== 0)
      throw new Error(
        `${name} needs source ports below 1024: run as root, or pass --only grpc,archive,cached,large`,
      );
  }
  requireGo();
  if (!options['skip-nginx']) requireProgram('nginx', 'install nginx-light, or pass --skip-nginx');
  return options;
}

export async function run(args: readonly string[]): Promise<BenchReport> {
  const options = await checkedOptions(args);
  const folder = options.keep || mkdtempSync(join(tmpdir(), 'pact-bench-power-cut-'));
  const [certs, bodies] = [join(folder, 'certs'), join(folder, 'bodies')];
  const running: { stop(): Promise<void> }[] = [];
  const kept = <Part extends (typeof running)[number]>(part: Part): Part => {
    running.unshift(part);
    return part;
  };
  try {
    const isDeclared = existsSync(join(folder, DECLARED));
    if (!isDeclared) await makeCertificates(certs, [`--members=${options.members}`]);
    const generator = kept(await startGenerator(folder, certs, options.nodes, options.members));
    const issuer = kept(await startIssuer());
    const members = kept(await startMembers(folder, certs, options.members, [`--auth-issuer=${issuer.url}`]));
    const nginx = options['skip-nginx'] ? undefined : kept(await startReplay(certs, bodies));
    if (!isDeclared) await declareSite(members, folder, options.nodes);
    writeFileSync(join(folder, DECLARED), '');
    const token = issuer.token('operator@example.org', 'pact-platform-admin');
    const connect = (): Promise<WireClient> =>
      WireClient.connect(
        `localhost:${members.leaderPort}`,
        readFileSync(join(certs, 'server-ca.pem'), 'utf8'),
        token,
      );
    const committer = { client: await connect(), intervalMs: options['commit-ms'] };
    kept({ stop: async () => committer.client.close() });
    return await measureAll({ options, folder, bodies, members, nginx, generator, committer, connect });
  } finally {
    for (const part of running) await part.stop();
    if (options.keep === '') rmSync(folder, { recursive: true, force: true });
  }
}

async function measureAll(bench: Bench): Promise<BenchReport> {
  const { committer, members, options } = bench;
  const { nodes, concurrency } = options;
  const idle = await measureIdle(committer, members.pids, options.quick ? 2_000 : 10_000);
  print(
    `${thousands(nodes)} nodes, ${thousands(concurrency)} at a time; PIDs of the members: ${members.pids.join(' ')}`,
  );
  print(`commits without boots: p99 ${round(idle.p99Ms)} ms, ${round(idle.cores, 2)} of a core`);
  const ours: Record<string, unknown> = { nodes, concurrency, idle_commit_p99_ms: round(idle.p99Ms) };
  const peer: Record<string, unknown> = {};
  const bareNode: Record<string, unknown> = {};
  const ratios: Record<string, number> = {};
  const chosen = [...MEASUREMENTS].filter(([name]) => options.only.split(',').includes(name));
  for (const [name, boot] of chosen) {
    print(name);
    if (name === 'large') await enlargeArchive(bench);
    if (enrolls(boot) && !existsSync(join(bench.folder, ENROLLED))) {
      const first = await measureRound(bench, 'enroll');
      printFigures('first enrollment', first);
      ours['first_enrollment'] = summarize([first]);
      if (Object.keys(first.failures).length === 0) writeFileSync(join(bench.folder, ENROLLED), '');
    }
    const { journal, nginx, bare, elections, rates } = await measureRounds(bench, boot, name === 'cold');
    const commit_p99_to_idle = round(journal.commit_p99_ms / idle.p99Ms);
    print(`  ${elections} elections; the p99 of commits is ${commit_p99_to_idle} times the idle one`);
    ours[name] = { ...journal, rates: rates.journal, elections, commit_p99_to_idle };
    if (nginx === undefined || bare === undefined) continue;
    peer[name] = { ...nginx, rates: rates.nginx };
    bareNode[name] = { ...bare, rates: rates.bare };
    for (const [server, figures, prefix] of [
      ['nginx', nginx, name],
      ['bare Node', bare, `${name}_to_bare_node`],
    ] as const) {
      const own = Object.entries(ratiosOf(journal, figures));
      print(`  ratios to ${server} (above 1 is better): ${own.map((ratio) => ratio.join(' ')).join(', ')}`);
      for (const [figure, ratio] of own) ratios[`${prefix}_${figure}`] = ratio;
    }
  }
  return { ours, peer: bench.nginx === undefined ? null : { ...peer, bare_node: bareNode }, ratios };
}

interface Measured {
  readonly journal: RoundFigures;
  readonly nginx: RoundFigures | undefined;
  readonly bare: RoundFigures | undefined;
  /** Without the first one after a start. */
  readonly elections: number;
  /** The boots per second of each round. */
  readonly rates: Readonly<Record<'journal' | 'nginx' | 'bare', readonly number[]>>;
}

async function measureRounds(bench: Bench, boot: BootKind, isCold: boolean): Promise<Measured> {
  let elections = 0;
  const { bodies, folder, nginx, options } = bench;
  const [ours, ofNginx, ofBare]: [RoundFigures[], RoundFigures[], RoundFigures[]] = [[], [], []];
  const add = (rounds: RoundFigures[], server: string, figures: RoundFigures): void => {
    printFigures(`${server}, round ${rounds.push(figures)}`, figures);
  };
  await record(bench, boot);
  const program = join(import.meta.dirname, 'bare-server.ts');
  const bare = nginx && (await startNode(NODE_FLAGS, program, [join(folder, 'certs'), bodies]));
  try {
    for (let at = 0; at < options.rounds; at += 1) {
      const figures = await measureRound(bench, boot, isCold);
      elections += figures.elections;
      add(ours, 'journal', figures);
      if (nginx === undefined || bare === undefined) continue;
      add(ofNginx, 'nginx', await measureReplay(bench, boot, nginx.pid, nginx.port));
      add(ofBare, 'bare', await measureReplay(bench, boot, bare.pid, Number(bare.greeting)));
    }
  } finally {
    await bare?.stop();
  }
  const medians = {
    journal: summarize(ours),
    nginx: nginx && summarize(ofNginx),
    bare: bare && summarize(ofBare),
  };
  for (const [server, figures] of Object.entries(medians))
    if (figures !== undefined && options.rounds > 1) printFigures(`${server}, median`, figures);
  const ratesOf = (rounds: RoundFigures[]): number[] => rounds.map((each) => round(each.boots_per_s));
  return {
    ...medians,
    elections,
    rates: { journal: ratesOf(ours), nginx: ratesOf(ofNginx), bare: ratesOf(ofBare) },
  };
}

function measureReplay(
  { committer, generator, options }: Bench,
  boot: BootKind,
  pid: number,
  port: number,
): Promise<RoundFigures> {
  const load = { ports: [port], nodes: options.nodes, concurrency: options.concurrency, isReplay: true };
  return measureStorm({ pids: [pid], generatorPid: generator.pid, committer }, () =>
    generator.storm(boot, load),
  );
}

async function measureRound(
  bench: Bench,
  boot: BootKind,
  isCold = false,
): Promise<RoundFigures & { readonly elections: number }> {
  const { committer, generator, members } = bench;
  const { nodes, concurrency } = bench.options;
  if (enrolls(boot)) await generator.rekey(nodes);
  // After a power cut, a member has nothing cached for a node. A change of all nodes outdates the earlier rounds.
  await committer.client.append(
    aCommit(vcluster('compute'), { kernel: { 'kernel.round': String(Date.now()) } }),
  );
  let setup: StormSetup = { pids: members.pids, generatorPid: generator.pid, committer };
  let term = await members.term();
  if (isCold) {
    committer.client.close();
    const start = await members.restart();
    const startedMs = performance.now();
    await start();
    const startSeconds = (performance.now() - startedMs) / 1_000;
    print(`  the members listen after ${round(startSeconds)} s`);
    const elected = members.elected().then(async () => {
      [term, committer.client] = await Promise.all([members.term(), bench.connect()]);
    });
    setup = { ...setup, pids: members.pids, cold: { startSeconds, elected } };
  }
  const load = { ports: members.ports, nodes, concurrency, isHybrid: bench.nginx === undefined };
  const figures = await measureStorm(setup, () => generator.storm(boot, load));
  return { ...figures, elections: (await members.term()) - term };
}

/** Boots one node, and stores the responses for nginx and the bare server. */
async function record({ bodies, generator, members }: Bench, boot: BootKind): Promise<void> {
  await generator.rekey(1);
  const load = { ports: [members.leaderPort], nodes: 1, concurrency: 1, recordTo: bodies };
  const [failure] = Object.keys((await generator.storm(boot, load)).failures);
  if (failure !== undefined) throw new Error(`a single node cannot boot: ${failure}`);
}

async function enlargeArchive(bench: Bench): Promise<void> {
  const missingBytes = async (): Promise<number> => {
    await record(bench, 'archive');
    return bench.options['large-bytes'] - statSync(join(bench.bodies, 'boot/self.tar.zst')).size;
  };
  const missing = await missingBytes();
  if (missing <= 0) return;
  await declareRandomFile(bench.members, bench.folder, missing);
  if ((await missingBytes()) > missing / 2) throw new Error('the random file is not in the archive');
}
