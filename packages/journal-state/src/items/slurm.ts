/** The file that turns on a node's support for Slurm. Each line is `name = value`, and an empty file selects the defaults. */

export const SLURM_PATH = '/etc/pact/slurm';

export interface SlurmSettings {
  /** The directory that has Slurm's `bin` and `sbin`, unless they are on the PATH. */
  readonly prefix: string | undefined;
  /** The path of slurm.conf, unless it is the default. */
  readonly config: string | undefined;
  /** The user as which an observer runs jobs and logs in. */
  readonly account: string;
  /** The path of that user's private SSH key. */
  readonly key: string;
  /** Further arguments of sbatch. */
  readonly jobOptions: readonly string[];
  /** The beginnings of further keys whose change can break jobs. */
  readonly affectsJobs: readonly string[];
  /** The time limit of each step of a test, including a prolog or an epilog. */
  readonly stepSeconds: number;
  /** How long a trial controller can take to respond. */
  readonly trialSeconds: number;
}

const PATH = [/^(?:\/[^\s:/]+)+$/u, 'an absolute path without a slash at the end'] as const;
const SECONDS = [/^[1-9]\d{0,2}$/u, 'a number from 1 to 999'] as const;
const RULES = {
  account: [/^\w[\w.@-]*$/u, 'a user name'],
  affects_jobs: [/^[^*,"']+$/u, 'the beginnings of paths or other keys, with only spaces between them'],
  config: [/^(?:\/[^\s/]+)*\/slurm\.conf$/u, 'an absolute path that ends in /slurm.conf'],
  job_options: [/^--[^\s"']+(?:\s+--[^\s"']+)*$/u, 'options such as --account=ops, without quotes'],
  key: PATH,
  prefix: PATH,
  step_seconds: SECONDS,
  trial_seconds: SECONDS,
} as const;

type Assignment = readonly [name: string, value: string];

const assignmentsIn = (text: string): readonly Assignment[] =>
  text.split('\n').flatMap((line): readonly Assignment[] => {
    const [name = '', ...rest] = line.replace(/(?:^|\s)#.*/su, '').split('=');
    return name.trim() === '' && rest.length === 0 ? [] : [[name.trim(), rest.join('=').trim()]];
  });

function problemOfAssignment([name, value]: Assignment): string | undefined {
  const rule = Object.entries(RULES).find(([each]) => each === name)?.[1];
  if (rule === undefined) return `unknown setting of Slurm support: use ${Object.keys(RULES).join(', ')}`;
  return rule[0].test(value) ? undefined : `${name} must be ${rule[1]}`;
}

export const problemOfSlurmSettings = (text: string): string | undefined =>
  assignmentsIn(text).map(problemOfAssignment).find(Boolean);

/** Skips invalid lines, because a newer release can have more settings. */
export function parseSlurmSettings(text: string): SlurmSettings {
  const given = new Map(assignmentsIn(text).filter((each) => problemOfAssignment(each) === undefined));
  const valueOf = (name: keyof typeof RULES): string | undefined => given.get(name);
  return {
    prefix: valueOf('prefix'),
    config: valueOf('config'),
    account: valueOf('account') ?? 'pact-test',
    key: valueOf('key') ?? '/etc/ssh/pact-test.key',
    jobOptions: valueOf('job_options')?.split(/\s+/u) ?? [],
    affectsJobs: valueOf('affects_jobs')?.split(/\s+/u) ?? [],
    stepSeconds: Number(valueOf('step_seconds') ?? 30),
    trialSeconds: Number(valueOf('trial_seconds') ?? 25),
  };
}
