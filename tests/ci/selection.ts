/** Decides which suites run, and records why each other one does not. */
import { fail } from '../../scripts/lib/workspace.mjs';
import { changedTests, currentTurn } from '../support/scheduled.ts';
import { FIRST_STAGE, SUITES } from './suites.ts';
import { plan } from './turbo.ts';

export interface SuiteSelection {
  /** The suites, and the tasks that prepare them. */
  readonly tasks: readonly string[];
  readonly leftOut: ReadonlyMap<string, string>;
}

/** Returns why a suite need not run, or undefined if it must. */
export type ReasonFor = (name: string) => string | undefined;

export const ALL = Object.keys(SUITES).filter((name) => SUITES[name]?.kind !== 'preparation');
export const LONG = ALL.filter((name) => SUITES[name]?.kind === 'long');

/** Selects each suite for which there is no reason to leave it out, and all that it needs. */
function select(reasonFor: ReasonFor): SuiteSelection {
  const needed = new Set(plan(ALL.filter((name) => reasonFor(name) === undefined)));
  return {
    tasks: Object.keys(SUITES).filter((name) => needed.has(name)),
    leftOut: new Map(ALL.filter((name) => !needed.has(name)).map((name) => [name, reasonFor(name) ?? ''])),
  };
}

function isDue(name: string): boolean {
  const { kind, turn, ownFiles } = SUITES[name] ?? {};
  if (kind === undefined || (turn !== undefined && turn === currentTurn())) return true;
  return changedTests().some((file) => ownFiles?.test(file));
}

/** The rule of a whole run: the regular suites, and the other ones in their turn or after a change of their tests. */
export function whyNotByDefault(name: string): string | undefined {
  if (!isDue(name)) return LONG.includes(name) ? '.ci/run --long runs it' : 'none of its tests has changed';
  const whole = SUITES[name]?.partOf;
  return whole !== undefined && isDue(whole) ? `${whole} includes it` : SUITES[name]?.obstacle?.();
}

export const selectAll = (): SuiteSelection => select(whyNotByDefault);

export const selectFirstStage = (): SuiteSelection =>
  select((name) => (FIRST_STAGE.includes(name) ? whyNotByDefault(name) : 'it is not in the first stage'));

/** Exits with an error if a name is unknown, or if its suite cannot run here. */
export function selectNamed(names: readonly string[]): SuiteSelection {
  for (const name of names) {
    if (!ALL.includes(name)) fail(`unknown suite ${name}: use one of ${ALL.join(' ')}`, 2);
    const obstacle = SUITES[name]?.obstacle?.();
    if (obstacle !== undefined) fail(`the suite ${name} cannot run: ${obstacle}`);
  }
  return select((name) => (names.includes(name) ? undefined : 'it was not named'));
}

export const selectChanged = (whyUnchanged: ReasonFor): SuiteSelection =>
  select((name) => whyNotByDefault(name) ?? whyUnchanged(name));

/** Leaves out the suites that have passed, so the same command continues an interrupted run. */
export const selectLong = (whyUnchanged: ReasonFor): SuiteSelection =>
  select((name) => (LONG.includes(name) ? whyUnchanged(name) : 'it is not a long suite'));
