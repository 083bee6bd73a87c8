/** What `--essential` runs, and so every run of CI: the checks of all groups that stand for a promise of the README. */
import assert from 'node:assert/strict';
import type { Checks } from './cluster.ts';
import { GROUPS, type Group } from './groups.ts';
import { OPT_OUT } from './opt-out.ts';
import { POWER_CUT } from './scenarios.ts';

const ALL_CHECKS = GROUPS.flatMap(({ setup, checks }) => Object.entries({ ...setup, ...checks }));

const groupNamed = (name: string): Group =>
  GROUPS.find((group) => group.name === name) ?? assert.fail(`unknown group "${name}"`);

/** Returns the only check whose title contains `words`. */
function find(words: string): (typeof ALL_CHECKS)[number] {
  const [check, ...others] = ALL_CHECKS.filter(([title]) => title.includes(words));
  assert.ok(
    check !== undefined && others.length === 0,
    `"${words}" must match one check: update essential.ts`,
  );
  return check;
}

const pick = (...titles: readonly string[]): Checks => Object.fromEntries(titles.map(find));

const guide = groupNamed('guide');

export const ESSENTIAL: readonly Group[] = [
  {
    ...guide,
    // The power cut comes last, because it leaves a member off.
    checks: {
      ...pick(...Object.keys(guide.checks).filter((title) => !(title in POWER_CUT || title in OPT_OUT))),
      ...pick('two keys log in as root', 'records name the person'),
      ...POWER_CUT,
    },
  },
  {
    ...groupNamed('updates'),
    name: 'jobs',
    // The update follows the reboots, because each later boot would install it again.
    checks: pick(
      'each node has its declared address',
      'the image enables both Slurm daemons',
      'a plain apply reverts a lockout under jobs',
      'a reboot waits for each job',
      'OpenSSL is patched under jobs',
      'an upgrade of the package',
    ),
  },
];
