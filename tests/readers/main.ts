/** `pnpm -C tests fuzz:readers [TARGET...]`: fuzzes the readers with Jazzer.js, which is libFuzzer for Node. */
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { build, type Plugin } from 'esbuild';
import { command, fail, root, run, scriptArgs } from '../../scripts/lib/workspace.mjs';
import { ALL_TARGETS } from './targets.ts';

/** Not in the workspace, so that only this command downloads it. */
const JAZZER = '@jazzer.js/core@4.0.0';
const HEAP_MIB = 1024;
const MEMORY_MIB = 2048;
const HANG_MS = 120_000;

const cache = join(root, 'node_modules/.cache/readers');
const jazzer = join(cache, JAZZER, 'node_modules/@jazzer.js/core/dist/cli.js');
const { values, positionals } = parseArgs({
  args: scriptArgs(),
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '600' },
    node: { type: 'string', default: process.execPath },
    input: { type: 'string' },
  },
});

/** The fuzzer instruments the bundle. So it contains all of our sources, and none of their dependencies. */
const ownSources: Plugin = {
  name: 'own-sources',
  setup(bundler) {
    bundler.onLoad({ filter: /\.(?:ts|mjs)$/ }, ({ path }) => ({
      loader: 'ts',
      contents: readFileSync(path, 'utf8')
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path)))
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path))),
    }));
    bundler.onResolve({ filter: /^[^.]/ }, async ({ path, kind, resolveDir, pluginData }) => {
      if (pluginData === ownSources || /^(?:@pact-journal\/|node:)/u.test(path)) return undefined;
      const found = await bundler.resolve(path, { kind, resolveDir, pluginData: ownSources });
      return { path: found.path, external: true };
    });
  },
};

/** Returns true if the target has no findings. The corpus stays for the next run. */
async function fuzz({ name, file, target }: (typeof ALL_TARGETS)[number]): Promise<boolean> {
  const folder = join(cache, name);
  const findings = join(folder, 'findings');
  rmSync(findings, { recursive: true, force: true });
  for (const each of [findings, join(folder, 'corpus')]) mkdirSync(each, { recursive: true });
  for (const [at, seed] of (await target.seeds()).entries())
    writeFileSync(join(folder, `corpus/seed-${at}`), seed);
  await build({
    stdin: {
      contents: `import { harness } from './harness.ts'; import { TARGETS } from '${file}';
        export const fuzz = harness(TARGETS['${name}'], ${Number(values.seconds)});`,
      resolveDir: import.meta.dirname,
    },
    outfile: join(folder, 'bundle.cjs'),
    bundle: true,
    platform: 'node',
    target: 'node22',
    conditions: ['@pact-journal/source'],
    plugins: [ownSources],
  });
  const log = openSync(join(folder, 'log'), 'w');
  const args = [
    ...[
      '--conditions=@pact-journal/source',
      `--max-old-space-size=${HEAP_MIB}`,
      jazzer,
      'bundle.cjs',
      'corpus',
      `--timeout=${HANG_MS}`,
    ],
    ...['--includes=bundle.cjs', '--excludes=nothing', '--disableBugDetectors=.*', '--'],
    ...[
      `-max_total_time=${values.seconds}`,
      `-rss_limit_mb=${MEMORY_MIB}`,
      '-max_len=8192',
      '-len_control=0',
    ],
    ...['-artifact_prefix=findings/', `-report_slow_units=${HANG_MS}`, '-print_final_stats=1'],
  ];
  const code = await run(values.node, args, { cwd: folder, stdio: ['ignore', log, log] });
  closeSync(log);
  const lines = readFileSync(join(folder, 'log'), 'utf8').split('\n');
  const last = (pattern: RegExp): string => lines.findLast((line) => pattern.test(line)) ?? '';
  console.log(`${name}: ${last(/^#\d+.* cov: /u)} ${last(/^results: /u)}`);
  if (code !== 0) console.log(`  the fuzzer stopped early: see ${join(folder, 'log')}`);
  const found = readdirSync(findings).filter((each) => !each.endsWith('.txt'));
  for (const each of found)
    console.log(`  pnpm -C tests fuzz:readers ${name} --input ${join(findings, each)}`);
  return code === 0 && found.length === 0;
}

const names = ALL_TARGETS.map(({ name }) => name);
for (const name of positionals.length > 0 ? positionals : names) {
  const chosen =
    ALL_TARGETS.find((each) => each.name === name) ??
    fail(`unknown target ${name}: use ${names.join(', ')}`, 2);
  if (values.input !== undefined) await chosen.target.read(readFileSync(values.input));
  else {
    if (!existsSync(jazzer))
      command('npm', ['install', '--ignore-scripts', '--prefix', join(cache, JAZZER), JAZZER]);
    if (!(await fuzz(chosen))) process.exitCode = 1;
  }
}
// A target can have started a member.
process.exit();
