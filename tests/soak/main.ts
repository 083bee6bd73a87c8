/** `pnpm test:long soak`: plays random years of a site on real members and nodes, and checks the promises of docs/internals/testing.md. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OpenIdProvider } from '../support/server/openid-provider.ts';
import { setup as buildLastRelease } from '../../scripts/lib/release-setup.ts';
import { fail } from '../../scripts/lib/workspace.mjs';
import { readOptions } from './options.ts';
import { play, type Played } from './play.ts';
import { shorten } from './script.ts';
import { buildPrograms } from './site/programs.ts';
import { Site } from './site/site.ts';
import { sizeOf, Summary } from './summary.ts';

const options = readOptions();
if (options.print) {
  const text = [...options.scripts].map(([name, script]) => `# ${name}\n${script.join('\n')}\n`).join('');
  await new Promise((resolve) => process.stdout.write(text, resolve));
  process.exit(0);
}
if (process.platform !== 'linux')
  fail('each member needs its own loopback address: run this command on Linux');
// The handlers for `exit` kill the members.
process.setMaxListeners(0);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
if ([...options.scripts.values()].some(([first]) => first?.includes('last-release'))) buildLastRelease();

const output = mkdtempSync(join(tmpdir(), 'pact-soak-'));
console.log(`the steps and logs are in ${output}`);
const programs = await buildPrograms(output, options.plant);
const provider = await OpenIdProvider.start();
const summary = new Summary();
const remove = (folder: string): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
const linesOf = ({ steps }: Played): readonly string[] => steps.map(({ line }) => line);
const checkOf = ({ failure }: Played): string | undefined => failure?.split(/[:;]/u)[0];

function playIn(folder: string, script: readonly string[]): Promise<Played> {
  remove(folder);
  mkdirSync(folder);
  return play(new Site(folder, programs, provider), script);
}

async function printScript(name: string, failed: Played): Promise<void> {
  const deadline = performance.now() + options.shortenMs;
  const attempt = async (candidate: readonly string[]): Promise<readonly string[] | undefined> => {
    const played = await playIn(join(output, `${name}-short`), candidate);
    return checkOf(played) === checkOf(failed) ? linesOf(played) : undefined;
  };
  const script = await shorten(linesOf(failed), attempt, () => performance.now() < deadline);
  const path = join(output, name, 'script.txt');
  writeFileSync(path, `${script.join('\n')}\n`);
  const command = `pnpm test:long soak${options.plant === undefined ? '' : ` --plant ${options.plant}`} --shorten 0 --script`;
  console.log(
    `${name} in ${script.length} steps:\n${command} ${options.shortenMs === 0 ? path : `- <<'END'\n${script.join('\n')}\nEND`}`,
  );
}

process.on('SIGUSR2', () => (options.limitMs = 0));
const waiting = options.scripts.entries();
const failures = new Map<string | undefined, readonly [string, Played]>();
async function work(): Promise<void> {
  for (const [name, script] of waiting) {
    const startMs = performance.now();
    if (startMs > options.limitMs || (options.bail && summary.failed > 0)) return;
    const played = await playIn(join(output, name), script);
    summary.add(played);
    const size = `${sizeOf(played.steps)}, in ${Math.round((performance.now() - startMs) / 1000)} s`;
    if (played.failure === undefined) {
      console.log(`passed: ${name}: ${size}`);
      if (!options.keep) remove(join(output, name));
      continue;
    }
    console.log(
      `failed: ${name}: ${size}: ${played.failure.slice(0, 1000).trim()}\n  at: ${linesOf(played).at(-1) ?? ''}`,
    );
    writeFileSync(join(output, name, 'script.txt'), `${linesOf(played).join('\n')}\n`);
    if (played.steps.length < (failures.get(checkOf(played))?.[1].steps.length ?? Infinity))
      failures.set(checkOf(played), [name, played]);
  }
}

await Promise.all(Array.from({ length: options.jobs }, work));
// One script per broken check is enough.
await Promise.all([...failures.values()].map(([name, played]) => printScript(name, played)));
await provider.stop();
if (summary.failed === 0 && !options.keep) remove(output);
console.log(summary.lines(options.details).join('\n'));
process.exitCode = summary.failed === 0 ? 0 : 1;
