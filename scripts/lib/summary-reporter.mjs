import { stripVTControlCharacters } from 'node:util';

/** The length of the list of the most expensive files. */
const EXPENSIVE_FILES = 20;

/**
 * Ends a test run with its most expensive files, a line for each test that was skipped or failed, with the reason, and
 * then `N passed, N failed`.
 */
export default class SummaryReporter {
  onTestRunEnd(modules, unhandledErrors) {
    let passed = 0;
    const failures = unhandledErrors.map((error) => `failed: ${firstLine(error)}`);
    const skipped = [];
    for (const module of modules) {
      // A file that does not load, or whose set-up fails, is a failure even if none of its tests ran.
      for (const error of [module, ...module.children.allSuites()].flatMap((suite) => suite.errors()))
        failures.push(`failed: ${module.relativeModuleId}: ${firstLine(error)}`);
      for (const test of module.children.allTests()) {
        const { state, note, errors } = test.result();
        // A retry hides the failure that a test is for.
        if (test.options.retry)
          failures.push(`failed: ${module.relativeModuleId}: ${test.fullName}: remove its retry`);
        else if (state === 'passed') passed += 1;
        else if (state === 'failed')
          failures.push(`failed: ${module.relativeModuleId}: ${test.fullName}: ${firstLine(errors[0])}`);
        else
          skipped.push(
            `skipped: ${module.relativeModuleId}: ${test.fullName} (${note ?? 'no reason given'})`,
          );
      }
    }
    const times =
      modules.length > 1 ? modules.flatMap(timeOf).sort((a, b) => parseFloat(b) - parseFloat(a)) : [];
    // After what other reporters print.
    process.once('exit', () => {
      for (const line of [...times.slice(0, EXPENSIVE_FILES), ...skipped, ...failures]) console.log(line);
      console.log(`${passed} passed, ${failures.length} failed`);
      if (failures.length > 0) process.exitCode ||= 1;
    });
  }
}

function timeOf(module) {
  const { cpuSeconds } = module.meta();
  const { collectDuration, duration } = module.diagnostic();
  if (cpuSeconds === undefined) return [];
  const column = (seconds) => `${seconds.toFixed(1).padStart(7)} s`;
  const wallSeconds = (collectDuration + duration) / 1000;
  return [`${column(cpuSeconds)} CPU ${column(wallSeconds)} wall  ${module.relativeModuleId}`];
}

function firstLine(error) {
  return stripVTControlCharacters(String(error?.message ?? error)).split('\n', 1)[0];
}
