/** Looks at the units that a wave of a rollout affects. */
import { signName } from '@pact-journal/boot-files/internal/protocol';
import type { RunOutcome } from '../apply/outcome.ts';
import type { Host } from '../system/host.ts';
import {
  hasEverStarted,
  hasFailed,
  hasQuit,
  isRunning,
  isStarting,
  isTask,
  mayBeInactive,
  showUnits,
  type UnitFacts,
} from '../units/systemd.ts';
import type { WaveCheck } from './decide/model.ts';
import { OUTPUT_LENGTH_MAX } from '../hooks.ts';

/** A unit that an administrator has stopped is no problem of the change. */
const shouldRun = (unit: UnitFacts): boolean =>
  unit.UnitFileState === 'enabled' &&
  !(unit.ActiveState === 'inactive' && hasEverStarted(unit) && !hasQuit(unit));

/** systemd logs such lines for each process of a job that outlives slurmd. They would hide the cause. */
const ABOUT_LEFTOVERS =
  /remains running after unit stopped|Found left-over process|usually indicates unclean termination/u;
const LOG_LINES_SHOWN = 8;

async function endOfLog(host: Host, unit: string): Promise<string> {
  const options = ['--quiet', '--output=cat', '--lines=500', `--unit=${unit}`];
  const { stdout, output } = await host.programs.run('journalctl', options);
  // If journalctl fails, its error explains why the log is missing.
  const lines = (stdout || output).trimEnd().split('\n');
  return lines
    .filter((line) => !ABOUT_LEFTOVERS.test(line))
    .slice(-LOG_LINES_SHOWN)
    .join('\n');
}

/** The affected units are those that the change has started, and the enabled ones that its items name. Adds new ones to `restarts`. */
export async function checkUnits(
  host: Host,
  { started, named }: RunOutcome['rolloutUnits'],
  restarts: Record<string, string>,
): Promise<WaveCheck | undefined> {
  const lookup = await showUnits(host, [...started, ...named]);
  let starting: WaveCheck | undefined;
  // The cause comes before the units that have stopped with it.
  const affected = [...new Set([...started, ...named.filter((name) => shouldRun(lookup(name)))])];
  for (const name of affected.sort((a, b) => Number(hasFailed(lookup(b))) - Number(hasFailed(lookup(a))))) {
    const unit = lookup(name);
    restarts[name] ??= unit.NRestarts;
    if (Number(unit.NRestarts) <= Number(restarts[name]) && !hasFailed(unit)) {
      if (isStarting(unit)) starting = { state: 'checking', text: `${name} starts` };
      if (isRunning(unit) || isStarting(unit) || isTask(unit) || mayBeInactive(unit)) continue;
    }
    const output = await endOfLog(host, name);
    const hint = `if you intend this, pass --accept-loss ${signName('unit', name)}`;
    return {
      state: 'failed',
      text: `${name} does not run\n${output.slice(hint.length - OUTPUT_LENGTH_MAX).trimEnd()}\n${hint}`,
    };
  }
  return starting;
}
