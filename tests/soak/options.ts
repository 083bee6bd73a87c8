/** Reads the arguments of `pnpm test:long soak`. Ends the process if they are wrong. */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { fail, scriptArgs } from '../../scripts/lib/workspace.mjs';
import { scriptOf } from './generators/seed.ts';
import { PLANTS } from './plants.ts';
import { isStep } from './play.ts';

const USAGE = `usage: pnpm test:long soak [options]

  --seed LIST    seeds and ranges, such as 7 or 1-200,305; default 1
  --steps N      the length of each script; default 300
  --script FILE  plays this script instead; - reads standard input
  --print        only prints the scripts
  --jobs N       seeds at the same time; default 4
  --minutes N    starts no further seed after this time; the signal SIGUSR2 does so at once
  --bail         starts no further seed after a failure
  --shorten N    seconds for shortening the script of a failure; default 300
  --details      counts each kind of operation
  --keep         keeps the folders of the runs that pass
  --plant NAME   takes a fix out: ${Object.keys(PLANTS).join(', ')}`;

function wholeNumber(flag: string, text: string, least = 1): number {
  if (!/^\d{1,9}$/u.test(text) || Number(text) < least)
    throw new Error(`--${flag} needs a whole number from ${least}, not "${text}"`);
  return Number(text);
}

function seedsIn(range: string): readonly number[] {
  const [from = '', to = from] = range.split(/-(.*)/u);
  const first = wholeNumber('seed', from);
  const length = wholeNumber('seed', to, first) - first + 1;
  if (length > 10_000) throw new Error('--seed takes ranges of at most 10000 seeds');
  return Array.from({ length }, (_, at) => first + at);
}

function readScript(path: string): readonly string[] {
  const lines = readFileSync(path === '-' ? 0 : path, 'utf8')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^[^#]/u.test(line));
  const wrong = lines.find((line) => !isStep(line));
  if (wrong !== undefined) throw new Error(`unknown step: ${wrong}`);
  if (!/^start [13]\b/u.test(lines[0] ?? ''))
    throw new Error('a script must begin with "start 1" or "start 3"');
  return lines;
}

export function readOptions() {
  const flag = { type: 'boolean', default: false } as const;
  const text = { type: 'string' } as const;
  try {
    const { values } = parseArgs({
      args: scriptArgs(),
      options: {
        seed: text,
        steps: text,
        script: text,
        jobs: text,
        minutes: text,
        shorten: text,
        plant: text,
        print: flag,
        bail: flag,
        details: flag,
        keep: flag,
        help: flag,
      },
    });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    const { seed = '1', steps = '300', jobs = '4', minutes, shorten = '300', script, plant } = values;
    if (plant !== undefined && !Object.hasOwn(PLANTS, plant)) throw new Error(`unknown plant "${plant}"`);
    const scripts = new Map(
      script === undefined
        ? seed
            .split(',')
            .flatMap(seedsIn)
            .map((each) => [`seed-${each}`, scriptOf(each, wholeNumber('steps', steps))])
        : [['script', readScript(script)]],
    );
    return {
      ...values,
      scripts,
      jobs: wholeNumber('jobs', jobs),
      limitMs: minutes === undefined ? Infinity : wholeNumber('minutes', minutes) * 60_000,
      shortenMs: wholeNumber('shorten', shorten, 0) * 1000,
    };
  } catch (error) {
    return fail(`${(error as Error).message}\n${USAGE}`, 2);
  }
}
