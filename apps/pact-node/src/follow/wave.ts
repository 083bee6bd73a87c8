/** Judges the node after it has applied its wave of a rollout. Only problems of the change count. */
import { uptime } from 'node:os';
import {
  textOf,
  type BundleHeader,
  type Reason,
  type WaveReport,
} from '@pact-journal/boot-files/internal/protocol';
import type { RunOutcome } from '../apply/outcome.ts';
import { readJson, writeDurably } from '../system/files.ts';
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
import { OUTPUT_LENGTH_MAX, runHook } from './hooks.ts';

export interface WaveCheck {
  readonly state: 'checking' | 'passed' | 'failed';
  readonly text: string;
}

/** It outlasts a restart of this program. */
interface WaveMemory {
  readonly id: number;
  /** How often systemd had restarted each affected unit at the first look. */
  readonly restarts: Record<string, string>;
  /** It stays, so that the leader cannot miss it. */
  failure?: WaveCheck;
  healthySince?: number | undefined;
}

export const isUnfinished = ({ code }: Reason): boolean =>
  ['needsReboot', 'awaitsMount', 'mounting'].includes(code);

export const checkHeader = (rollout: number, { state, text }: WaveCheck): WaveReport => ({
  rollout,
  state,
  output: text,
});

/** A unit that an administrator has stopped is no problem of the change. */
const shouldRun = (unit: UnitFacts): boolean =>
  unit.UnitFileState === 'enabled' &&
  !(unit.ActiveState === 'inactive' && hasEverStarted(unit) && !hasQuit(unit));

/** The affected units are those that the change has started, and the enabled ones that its items name. */
async function checkUnits(
  host: Host,
  { started, named }: RunOutcome['rolloutUnits'],
  { restarts }: WaveMemory,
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
    const { output } = await host.programs.run('journalctl', [
      '--quiet',
      '--output=cat',
      '--lines=8',
      `--unit=${name}`,
    ]);
    return { state: 'failed', text: `${name} does not run\n${output.slice(-OUTPUT_LENGTH_MAX)}` };
  }
  return starting;
}

/** Returns undefined if the change is in effect and the node is healthy. */
async function findObstacle(
  host: Host,
  { differences, rolloutUnits }: RunOutcome,
  wave: WaveMemory,
): Promise<WaveCheck | undefined> {
  const problems = differences
    .filter(({ origin }) => origin?.rollout === wave.id)
    .map(({ name, reason }): WaveCheck => ({
      state: isUnfinished(reason) ? 'checking' : 'failed',
      text: `${name}: ${textOf(reason)}`,
    }));
  const found = [
    host.hasSystemd ? await checkUnits(host, rolloutUnits, wave) : undefined,
    ...problems,
  ].filter((each) => each !== undefined);
  if (found.length > 0) return found.find(({ state }) => state === 'failed') ?? found[0];
  const text = await runHook(host, 'health');
  return text === undefined ? undefined : { state: 'failed', text };
}

export async function checkWave(
  host: Host,
  { id, healthySeconds }: NonNullable<BundleHeader['rollout']>,
  outcome: RunOutcome,
): Promise<WaveCheck> {
  const path = `${host.run}/wave.json`;
  const stored = readJson(path) as WaveMemory | undefined;
  const wave: WaveMemory = stored?.id === id ? stored : { id, restarts: {} };
  const obstacle = wave.failure ?? (await findObstacle(host, outcome, wave));
  if (obstacle?.state === 'failed') wave.failure = obstacle;
  const healthySince = wave.healthySince ?? uptime();
  writeDurably(
    path,
    JSON.stringify({ ...wave, healthySince: obstacle === undefined ? healthySince : undefined }),
  );
  return (
    obstacle ??
    (uptime() - healthySince >= healthySeconds
      ? { state: 'passed', text: '' }
      : { state: 'checking', text: 'is healthy so far' })
  );
}
