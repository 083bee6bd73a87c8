/** The options of `pnpm test:long undo`. */
import { parseArgs } from 'node:util';
import { NEWEST_RELEASE } from '../../scripts/lib/release-setup.ts';
import { fail } from '../../scripts/lib/workspace.mjs';
import { TOPICS } from './generate.ts';
import { PLANTS, type PlantedBug } from './plants.ts';

export interface Options {
  readonly seed: number;
  /** The numbers of the changes, from 1. */
  readonly numbers: readonly number[];
  /** The same for the folder that two nodes share. */
  readonly sharedNumbers: readonly number[];
  /** The same for the changes that a release applies. */
  readonly upgradeNumbers: readonly number[];
  readonly release: string;
  readonly output: string | undefined;
  readonly nodes: number;
  readonly topics: readonly string[] | undefined;
  readonly kills: boolean;
  readonly maxFailures: number;
  readonly plant: PlantedBug | undefined;
  readonly deb: string | undefined;
}

const USAGE = `usage: pnpm test:long undo [options]
  --seed N          selects the changes (default: 1)
  --changes N       how many (default: 40)
  --only N,N        replay these changes of the seed
  --topics A,B      draw only from these topics: ${Object.keys(TOPICS).join(', ')}
  --shared          make only changes of the folder that two nodes share (default: one more per eight changes)
  --upgrade         make only changes that a release applies, and the checkout undoes (default: one with every kind of item)
  --release COMMIT  that release (default: the newest one)
  --record FOLDER   with --upgrade: keep the release's bundle and records there
  --no-kills        never kill pact-node
  --nodes N         containers that work at once (default: 6)
  --max-failures N  start no further change after this many failures (default: 10)
  --plant NAME      build the package with a bug: ${Object.keys(PLANTS).join(', ')}
  --deb FILE        judge this package instead of the checkout`;

const OPTIONS = {
  seed: { type: 'string', default: '1' },
  changes: { type: 'string', default: '40' },
  only: { type: 'string' },
  topics: { type: 'string' },
  shared: { type: 'boolean', default: false },
  upgrade: { type: 'boolean', default: false },
  release: { type: 'string', default: NEWEST_RELEASE },
  record: { type: 'string' },
  'no-kills': { type: 'boolean', default: false },
  nodes: { type: 'string', default: '6' },
  'max-failures': { type: 'string', default: '10' },
  plant: { type: 'string' },
  help: { type: 'boolean', default: false },
  deb: { type: 'string' },
} as const;

export function readOptions(args: string[]): Options {
  try {
    const { values } = parseArgs({ args, options: OPTIONS });
    if (values.help) {
      console.log(USAGE);
      process.exit(0);
    }
    if (values.plant !== undefined && values.deb !== undefined)
      throw new Error('pass --plant or --deb, but not both');
    const upTo = (length: number): readonly number[] => Array.from({ length }, (_, at) => at + 1);
    const numbers = values.only?.split(',').map((each) => count(each)) ?? upTo(count(values.changes));
    const isWhole =
      !values.shared && !values.upgrade && values.only === undefined && values.topics === undefined;
    return {
      seed: count(values.seed, Number.MAX_SAFE_INTEGER),
      numbers: values.shared || values.upgrade ? [] : numbers,
      upgradeNumbers: values.upgrade ? numbers : upTo(Number(isWhole)),
      release: values.release,
      output: values.record,
      sharedNumbers: values.shared ? numbers : upTo(isWhole ? Math.ceil(numbers.length / 8) : 0),
      nodes: count(values.nodes, 64),
      topics: values.topics?.split(',').map((each) => keyOf(TOPICS, each)),
      kills: !values['no-kills'],
      maxFailures: count(values['max-failures']),
      plant: values.plant === undefined ? undefined : PLANTS[keyOf(PLANTS, values.plant)],
      deb: values.deb,
    };
  } catch (error) {
    return fail(`${error instanceof Error ? error.message : String(error)}\n${USAGE}`, 2);
  }
}

function count(text: string, max = 1_000_000): number {
  if (/^[1-9]\d*$/u.test(text) && Number(text) <= max) return Number(text);
  throw new Error(`expected a number from 1 to ${max}, but found "${text}"`);
}

function keyOf(table: object, name: string): string {
  if (Object.hasOwn(table, name)) return name;
  throw new Error(`unknown name "${name}"`);
}
