/** The program behind `.ci/run`. */
import { fail } from '../../scripts/lib/workspace.mjs';
import { currentTurn, TEST_FILE } from '../support/scheduled.ts';
import { changedSinceLanding, describeLanding, isKnown, lastLanding, recordLanding } from './landing.ts';
import { presentFingerprints, whyUnchanged, withoutPass, type Fingerprints } from './present-code.ts';
import {
  LONG,
  selectAll,
  selectChanged,
  selectFirstStage,
  selectLong,
  selectNamed,
  type SuiteSelection,
} from './selection.ts';
import { runStages } from './stages.ts';
import { SUITES } from './suites.ts';
import { noPassLine } from './summary.ts';

const USAGE = `usage: .ci/run                  runs the regular suites and a share of the slow tests; this decides whether a change lands
       .ci/run --first-stage    runs only the first stage; a whole run stops there if it fails
       .ci/run SUITE...         runs these suites
       .ci/run --changed BASE   runs the suites whose inputs differ from the commit BASE, and have not passed yet
       .ci/run --long [BASE]    does the same for the long suites, or without BASE for all of them; repeat it to continue
       .ci/run --scheduled      runs all long suites, even those that have passed
       .ci/run --list ...       only prints the suites that would run
       .ci/run --no-pass        only prints the suites without a pass
       .ci/run --landed COMMIT  records a landing; the next change then gets the next share

Each run includes uncommitted changes, and reuses the images and the earlier release in ~/.cache/pact-journal.
.ci/landed.json selects the share of the slow tests. PACT_TEST_TURN=N selects another one.
A run also takes each slow test whose own file has changed since that landing.`;

const landing = lastLanding();

/** Tells the suites which slow tests to take. */
function chooseSlowTests(): void {
  try {
    process.env['PACT_TEST_TURN'] = String(currentTurn() ?? landing.turn);
  } catch (error) {
    fail((error as Error).message, 2);
  }
  process.env['PACT_TEST_CHANGED'] = changedSinceLanding(landing)
    .filter((file) => TEST_FILE.test(file))
    .join(',');
}

async function selectionFor(args: readonly string[], fingerprints: Fingerprints): Promise<SuiteSelection> {
  const [first, base] = args;
  if (args.length === 0) return isKnown(landing) ? selectAll() : fail(describeLanding(landing), 2);
  if (args.length === 1 && first === '--first-stage') return selectFirstStage();
  if (args.length === 1 && first === '--scheduled') return selectNamed(LONG);
  if (args.length <= 2 && first === '--long') return selectLong(await whyUnchanged(base, fingerprints));
  if (args.length === 2 && first === '--changed')
    return selectChanged(await whyUnchanged(base, fingerprints));
  if (args.some((arg) => arg.startsWith('-'))) fail(`unknown arguments\n${USAGE}`, 2);
  return selectNamed(args);
}

async function listOrRun(args: readonly string[]): Promise<void> {
  chooseSlowTests();
  const fingerprints = await presentFingerprints();
  const [first] = args;
  if (args.length === 1 && first === '--no-pass') console.log(noPassLine(withoutPass(fingerprints)));
  else if (first === '--list') {
    const { tasks } = await selectionFor(args.slice(1), fingerprints);
    for (const name of tasks) if (SUITES[name]?.kind !== 'preparation') console.log(name);
  } else {
    const selection = await selectionFor(args, fingerprints);
    const isStaged = first === undefined || first === '--first-stage' || first === '--changed';
    const notes = [`slow tests: PACT_TEST_TURN=${currentTurn()}; ${describeLanding(landing)}`];
    process.exitCode = (await runStages({ ...selection, isStaged, fingerprints, notes })) ? 0 : 1;
  }
}

const args = process.argv.slice(2);
if (args.includes('--help')) console.log(USAGE);
else if (args.length === 2 && args[0] === '--landed') recordLanding(args[1] ?? '');
else await listOrRun(args);
