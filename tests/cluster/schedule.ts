/**
 * What `--essential` runs. The essential checks of all groups share two clusters. Each other check belongs to one slice,
 * and a run takes the slice of its turn. That slice gets a new cluster, so it behaves the same when it runs alone:
 *
 *     PACT_TEST_TURN=3 npm run test:cluster -- --essential turn
 *
 * A run also takes the checks whose files have changed since the last landing, on one cluster per group.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';
import type { Checks } from './cluster.ts';
import { GROUPS, titlesOf, type Group } from './groups.ts';
import { POWER_CUT } from './scenarios.ts';

const ALL_CHECKS = GROUPS.flatMap(({ setup, checks }) => Object.entries({ ...setup, ...checks }));

const groupNamed = (name: string): Group =>
  GROUPS.find((group) => group.name === name) ?? assert.fail(`unknown group "${name}"`);

/** Returns the only check whose title contains `words`. */
function find(words: string): (typeof ALL_CHECKS)[number] {
  const [check, ...others] = ALL_CHECKS.filter(([title]) => title.includes(words));
  assert.ok(
    check !== undefined && others.length === 0,
    `"${words}" must match one check: update schedule.ts`,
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
      ...pick(...Object.keys(guide.checks).filter((title) => !(title in POWER_CUT))),
      ...pick('two keys log in as root', 'records name the person', 'a node goes back by itself'),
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

const ESSENTIAL_TITLES = new Set(ESSENTIAL.flatMap(titlesOf));

const slowTitlesOf = ({ checks }: Group): string[] =>
  Object.keys(checks).filter((title) => !ESSENTIAL_TITLES.has(title));

/** Divides the remaining checks of a group. Each of `cuts` names the first check of a further slice. */
function slicesOf(name: string, ...cuts: readonly string[]): readonly Group[] {
  const group = groupNamed(name);
  const titles = slowTitlesOf(group);
  const starts = [0, ...cuts.map((words) => titles.indexOf(find(words)[0]))];
  assert.ok(
    !starts.includes(-1),
    `a slice of ${name} starts outside of its remaining checks: update schedule.ts`,
  );
  return starts.map((start, at) => ({
    ...group,
    checks: pick(...titles.slice(start, starts[at + 1])),
  }));
}

/** One slice per turn, of about equal CPU time. The long suites have the remaining turns. A new check joins the slice of the check before it. */
export const SLICES: readonly Group[] = [
  ...slicesOf('busy', 'with a partition or a spool directory', 'a file and a munge key change'),
  ...slicesOf('nodes', 'verdict: a restart of a unit'),
  ...slicesOf('signs', 'logins are checked on a kernel with audit'),
  ...slicesOf('sessions'),
  ...slicesOf('rollouts', 'the hooks let a rollout repair'),
  ...slicesOf('updates'),
  ...slicesOf('site'),
];

/** This turn has a cheap slice, so it also builds an image with the guide's own command. */
export const IMAGE_TURN = 6;

/** A check's own file is the one that has its whole title. `changed` has paths from the root of the repository. */
export function groupsOfRun(turn: number | undefined, changed: readonly string[]): readonly Group[] {
  const slice = turn === undefined ? undefined : SLICES[turn];
  const sources = changed
    .filter((file) => file.startsWith('tests/cluster/') && existsSync(join(root, file)))
    .map((file) => readFileSync(join(root, file), 'utf8'));
  const isTaken = (title: string): boolean =>
    title in (slice?.checks ?? {}) || sources.some((source) => source.includes(title));
  const slow = GROUPS.map((group) => ({
    ...group,
    name: group.name === slice?.name ? 'turn' : `changed-${group.name}`,
    checks: pick(...slowTitlesOf(group).filter(isTaken)),
  }));
  return [...ESSENTIAL, ...slow.filter(({ checks }) => Object.keys(checks).length > 0)];
}
