/**
 * The groups of checks. Each group gets its own cluster in its own namespaces, so groups run alone or side by side.
 * To add one, write its `Checks` and add a row to `GROUPS`. Starting a cluster costs as much CPU time as a few checks.
 */
import { badBootAfterCommit, badBootInRollout } from './bad-boots.ts';
import { BUSY } from './busy.ts';
import type { Checks } from './cluster.ts';
import { HARDWARE, REBOOTS } from './hardware.ts';
import { NODE_NAMES } from './network.ts';
import { OBSERVERS } from './observers.ts';
import { ROLLOUTS } from './rollouts.ts';
import { MEMBER_LOSS, RUNNING_NODES } from './running-nodes.ts';
import { CHANGES, FIRST_START, OPT_OUT, POWER_CUT, quickStart } from './scenarios.ts';
import { FIRST_SESSIONS, LOGIN_COST, SESSIONS } from './sessions.ts';
import { RETIREMENT, SIGNS, SIGNS_COST } from './signs.ts';
import { SITE_LIFE } from './site-life.ts';
import { downloadPackages, OLD_IMAGE, UPDATES } from './updates.ts';
import { VERDICTS } from './verdicts.ts';
import { VM_CHECKS, VM_NODE } from './vm-checks.ts';
import { OUTAGE, WAYS_BACK } from './ways-back.ts';

export interface Group {
  readonly name: string;
  /** These checks start the cluster. They run even with `--only`, and no later check can run if one of them fails. */
  readonly setup: Checks;
  /** After a failure, the remaining checks get a new cluster. So a check must rely only on `setup`. */
  readonly checks: Checks;
  /** The checks build on each other, so they continue on the same cluster after a failure. */
  readonly keepsCluster?: boolean;
  /** Matches the checks that CI has time for with every change. The others run on schedule, and before a release. */
  readonly essential?: RegExp;
  /** Fills a cache from Debian's mirror, which the group itself cannot reach. */
  readonly download?: () => unknown;
}

export interface Selection {
  /** If this is empty, all groups run. */
  readonly groups: readonly string[];
  readonly only: RegExp;
  readonly vm: boolean;
  readonly 'login-cost': boolean;
  readonly 'signs-cost': boolean;
}

/** The groups start in this order. `--shell` opens the first one, and the longest ones follow it. */
export const GROUPS: readonly Group[] = [
  {
    name: 'guide',
    setup: FIRST_START,
    checks: { ...CHANGES, ...HARDWARE, ...OPT_OUT, ...SITE_LIFE, ...POWER_CUT },
    keepsCluster: true,
    essential: /^(?!site: )/u,
  },
  {
    name: 'busy',
    setup: quickStart(NODE_NAMES, { keepsPolicy: true }),
    checks: { ...OBSERVERS, ...BUSY, ...RETIREMENT },
    essential: /reverts a lockout|a reboot waits for each job/u,
  },
  {
    name: 'nodes',
    setup: quickStart(NODE_NAMES),
    checks: { ...WAYS_BACK, ...VERDICTS, ...RUNNING_NODES, ...badBootInRollout('cpu003') },
    essential: /goes back by itself|declared address|both Slurm daemons|upgrade of the package/u,
  },
  { name: 'signs', setup: quickStart(['ctl1', 'cpu001']), checks: SIGNS },
  {
    name: 'sessions',
    setup: { ...quickStart(NODE_NAMES), ...FIRST_SESSIONS },
    checks: SESSIONS,
    essential: /records name the person/u,
  },
  {
    name: 'rollouts',
    setup: quickStart(NODE_NAMES),
    checks: { ...OUTAGE, ...ROLLOUTS, ...MEMBER_LOSS, ...REBOOTS },
  },
  {
    name: 'updates',
    setup: { ...OLD_IMAGE, ...quickStart(NODE_NAMES, { keepsPolicy: true }) },
    checks: UPDATES,
    download: downloadPackages,
  },
];

/** Without KVM, each commit takes the virtual machine a minute. So it gets only the guide and its own checks. */
const VM_GROUP: Group = {
  name: 'vm',
  setup: FIRST_START,
  checks: {
    ...{ ...CHANGES, ...HARDWARE, ...POWER_CUT },
    ...{ ...VM_CHECKS, ...badBootInRollout(VM_NODE), ...badBootAfterCommit(VM_NODE) },
  },
  keepsCluster: true,
};

export const titlesOf = ({ setup, checks }: Group): readonly string[] => Object.keys({ ...setup, ...checks });

export const isEssential = ({ setup, essential }: Group, title: string): boolean =>
  essential !== undefined && (title in setup || essential.test(title));

/** Returns the groups that the options select, each with only its selected checks. */
export function selectGroups(options: Selection): readonly Group[] {
  const costs = { ...(options['login-cost'] && LOGIN_COST), ...(options['signs-cost'] && SIGNS_COST) };
  if (Object.keys(costs).length > 0) return [{ name: 'costs', setup: FIRST_START, checks: costs }];
  const matches = (title: string): boolean => options.only.test(title);
  return (options.vm ? [VM_GROUP] : GROUPS)
    .filter(({ name }) => options.groups.length === 0 || options.groups.includes(name))
    .filter((group) => titlesOf(group).some(matches))
    .map((group) => ({
      ...group,
      checks: Object.fromEntries(Object.entries(group.checks).filter(([title]) => matches(title))),
    }));
}
