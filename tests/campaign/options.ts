/** The options of `pnpm test:long campaign`. */
import { parseArgs } from 'node:util';
import { fail } from '../../scripts/lib/workspace.mjs';
import { CASES } from './cases.ts';
import { REPORTED } from './reported.ts';

export interface Options {
  /** The changes take turns with them. */
  readonly seeds: readonly number[];
  readonly harmful: number;
  readonly mistakes: number;
  readonly good: number;
  readonly clusters: number;
  /** Names of changes, such as `m17` for a mistake, `g3` for a good change, `r5` for a reported one, or a case. */
  readonly only: readonly string[] | undefined;
  /** All changes happen in a maintenance, instead of those that the seed selects. */
  readonly maintenance: boolean;
  readonly patienceSeconds: number;
  readonly short: boolean;
  readonly shell: boolean;
}

const USAGE = `usage: pnpm test:long campaign [options]
  --seed N,M     selects the changes. Several seeds take turns (default: 1)
  --harmful N    make mistakes until this many have done harm (default: 60)
  --mistakes N   but make at most this many
  --good N       how many good changes (default: 100)
  --clusters N   clusters of six containers that work at once (default: 4)
  --maintenance  make every change in a maintenance, instead of one random change in five
  --patience N   a rollout is stuck after this many seconds (default: 1200)
  --short        observe each wave for 2 seconds instead of the site's 30, with shorter jobs in the queue
  --cases        replay all named cases. It needs no seed
  --reported     replay the changes from public reports. It needs no seed
  --only m17,g3  replay these mistakes and good changes of the seed, reported changes such as r5, or cases
  --shell        open the administrator's shell after each change. Without --only, it only starts a cluster
cases: ${Object.keys(CASES).join(', ')}`;

const OPTIONS = {
  seed: { type: 'string', default: '1' },
  harmful: { type: 'string', default: '60' },
  mistakes: { type: 'string', default: '1000000' },
  good: { type: 'string', default: '100' },
  clusters: { type: 'string', default: '4' },
  maintenance: { type: 'boolean', default: false },
  patience: { type: 'string', default: '1200' },
  cases: { type: 'boolean', default: false },
  short: { type: 'boolean', default: false },
  reported: { type: 'boolean', default: false },
  only: { type: 'string' },
  shell: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

export function readOptions(args: string[]): Options {
  try {
    const { values } = parseArgs({ args, options: OPTIONS });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    const sets = [
      ...(values.cases ? Object.keys(CASES) : []),
      ...(values.reported ? REPORTED.map((_, at) => `r${at + 1}`) : []),
    ];
    const only = sets.length > 0 ? sets : values.only?.split(',');
    if (only?.some((name) => !/^[mgr][1-9]\d*$/u.test(name) && !Object.hasOwn(CASES, name)))
      throw new Error('--only: expected m17, g3, r5 or the name of a case');
    const count = (
      name: 'good' | 'harmful' | 'mistakes' | 'clusters' | 'patience' | 'seed',
      min = 0,
      max = 1e15,
      text = values[name],
    ): number => {
      const value = /^\d+$/u.test(text) ? Number(text) : -1;
      if (value >= min && value <= max) return value;
      throw new Error(`--${name}: expected a number from ${min} to ${max}, but found "${values[name]}"`);
    };
    return {
      seeds: values.seed.split(',').map((text) => count('seed', 0, 1e15, text)),
      harmful: count('harmful'),
      mistakes: count('mistakes'),
      good: count('good'),
      clusters: Math.min(count('clusters', 1, 40), values.shell ? 1 : (only?.length ?? Infinity)),
      only,
      maintenance: values.maintenance,
      patienceSeconds: count('patience', 1),
      short: values.short,
      shell: values.shell,
    };
  } catch (error) {
    return fail(`${error instanceof Error ? error.message : String(error)}\n${USAGE}`, 2);
  }
}
