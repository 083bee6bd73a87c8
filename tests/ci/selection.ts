/** Decides which suites run, and records why each other one does not. */
import { capture, fail } from '../../scripts/lib/workspace.mjs';
import { currentTurn } from '../support/scheduled.ts';
import { SUITES } from './suites.ts';
import { plan } from './turbo.ts';

export interface SuiteSelection {
  /** The suites, and the tasks that prepare them. */
  readonly tasks: readonly string[];
  readonly leftOut: ReadonlyMap<string, string>;
}

const ALL = Object.keys(SUITES).filter((name) => SUITES[name]?.kind !== 'preparation');
export const LONG = ALL.filter((name) => SUITES[name]?.kind === 'long');

/** Selects each suite for which there is no reason to leave it out, and all that it needs. */
function select(reasonFor: (name: string) => string | undefined): SuiteSelection {
  const needed = new Set(plan(ALL.filter((name) => reasonFor(name) === undefined)).map(({ name }) => name));
  return {
    tasks: Object.keys(SUITES).filter((name) => needed.has(name)),
    leftOut: new Map(ALL.filter((name) => !needed.has(name)).map((name) => [name, reasonFor(name) ?? ''])),
  };
}

const whyNotByDefault = (name: string): string | undefined =>
  LONG.includes(name) && SUITES[name]?.turn !== currentTurn()
    ? '.ci/run --long runs it'
    : SUITES[name]?.obstacle?.();

export const selectAll = (): SuiteSelection => select(whyNotByDefault);

/** Exits with an error if a name is unknown, or if its suite cannot run here. */
export function selectNamed(names: readonly string[]): SuiteSelection {
  for (const name of names) {
    if (!ALL.includes(name)) fail(`unknown suite ${name}: use one of ${ALL.join(' ')}`, 2);
    const obstacle = SUITES[name]?.obstacle?.();
    if (obstacle !== undefined) fail(`the suite ${name} cannot run: ${obstacle}`);
  }
  return select((name) => (names.includes(name) ? undefined : 'it was not named'));
}

/**
 * Returns a function that tells why a suite need not run. A suite is affected by the files that differ from the common
 * ancestor with `base`, committed or not. Without `base`, all suites are affected.
 */
function whyUnchanged(base: string | undefined): (name: string) => string | undefined {
  const affected = plan(ALL, base === undefined ? undefined : ancestorWith(base));
  return (name) => {
    const task = affected.find((each) => each.name === name);
    if (task === undefined) return `none of its inputs has changed since ${base}`;
    return task.isCached ? 'it has already passed with the same inputs' : undefined;
  };
}

function ancestorWith(base: string): string {
  const { code, stdout } = capture('git', ['merge-base', '--end-of-options', base, 'HEAD']);
  if (code !== 0) fail(`${base} has no common ancestor with HEAD: name a branch or a commit`, 2);
  return stdout.trim();
}

export function selectChanged(base: string): SuiteSelection {
  const reasonFor = whyUnchanged(base);
  return select((name) => whyNotByDefault(name) ?? reasonFor(name));
}

/** Leaves out the suites that have passed, so the same command continues an interrupted run. */
export function selectLong(base: string | undefined): SuiteSelection {
  const reasonFor = whyUnchanged(base);
  return select((name) => (LONG.includes(name) ? reasonFor(name) : 'it is not a long suite'));
}
