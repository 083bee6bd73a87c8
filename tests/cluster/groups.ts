/**
 * The groups of checks. Each group gets its own cluster in its own namespaces, so groups run alone or side by side.
 * To add one, write its `Checks`, and add a row to `GROUPS`. Starting a cluster costs as much CPU time as a few checks.
 */
import { badBootAfterCommit, badBootInRollout } from './bad-boots.ts';
import { BUSY } from './busy.ts';
import type { Checks } from './cluster.ts';
import { HARDWARE, REBOOTS } from './hardware.ts';
import { NODE_NAMES } from './network.ts';
import { OBSERVERS } from './observers.ts';
import { OPT_OUT } from './opt-out.ts';
import { ROLLOUTS } from './rollouts.ts';
import { MEMBER_LOSS, RUNNING_NODES } from './running-nodes.ts';
import { CHANGES, FIRST_START, POWER_CUT, quickStart } from './scenarios.ts';
import { FIRST_SESSIONS, SESSIONS } from './sessions.ts';
import { RETIREMENT, SIGNS } from './signs.ts';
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
  /** Fills a cache from Debian's mirror, which the group itself cannot reach. */
  readonly download?: () => unknown;
}

/** The groups start in this order. `--shell` opens the first one, and the longest ones follow it. */
export const GROUPS: readonly Group[] = [
  {
    name: 'guide',
    setup: FIRST_START,
    checks: { ...CHANGES, ...HARDWARE, ...OPT_OUT, ...POWER_CUT },
    keepsCluster: true,
  },
  {
    name: 'busy',
    setup: quickStart(NODE_NAMES),
    checks: { ...OBSERVERS, ...BUSY, ...RETIREMENT },
  },
  {
    name: 'nodes',
    setup: quickStart(NODE_NAMES),
    checks: { ...WAYS_BACK, ...VERDICTS, ...RUNNING_NODES, ...badBootInRollout('cpu003') },
  },
  { name: 'signs', setup: quickStart(['ctl1', 'cpu001']), checks: SIGNS },
  {
    name: 'sessions',
    setup: { ...quickStart(NODE_NAMES), ...FIRST_SESSIONS },
    checks: SESSIONS,
  },
  {
    name: 'rollouts',
    setup: quickStart(NODE_NAMES),
    checks: { ...OUTAGE, ...ROLLOUTS, ...MEMBER_LOSS, ...REBOOTS },
  },
  {
    name: 'updates',
    setup: { ...OLD_IMAGE, ...quickStart(NODE_NAMES) },
    checks: UPDATES,
    download: downloadPackages,
  },
  { name: 'site', setup: quickStart(NODE_NAMES), checks: SITE_LIFE },
];

/** Without KVM, each commit takes the virtual machine a minute. So it gets only the guide and its own checks. */
export const VM_GROUP: Group = {
  name: 'vm',
  setup: FIRST_START,
  checks: {
    ...{ ...CHANGES, ...HARDWARE, ...POWER_CUT },
    ...{ ...VM_CHECKS, ...badBootInRollout(VM_NODE), ...badBootAfterCommit(VM_NODE) },
  },
  keepsCluster: true,
};

export const titlesOf = ({ setup, checks }: Group): readonly string[] => Object.keys({ ...setup, ...checks });
