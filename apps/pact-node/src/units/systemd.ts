/** Asks the running systemd about its units. */
import { note } from '../sessions/script.ts';
import type { Host } from '../system/host.ts';
import { inBatches, type ProgramResult } from '../system/programs.ts';

/** The units that systemd stops with this one. */
export const DEPENDENTS = ['RequiredBy', 'RequisiteOf', 'BoundBy', 'ConsistsOf', 'PropagatesStopTo'] as const;
export const REQUIREMENTS = ['Requires', 'Requisite', 'BindsTo', 'PartOf', 'StopPropagatedFrom'] as const;
export const RIVALS = ['Conflicts', 'ConflictedBy'] as const;
/** The units that start this one. */
export const STARTERS = ['RequiredBy', 'BoundBy', 'UpheldBy', 'WantedBy', 'TriggeredBy'] as const;

const PROPERTIES = [
  ...DEPENDENTS,
  ...REQUIREMENTS,
  ...RIVALS,
  ...STARTERS,
  ...([
    'Id',
    'LoadState',
    'ActiveState',
    'SubState',
    'UnitFileState',
    'Job',
    'NRestarts',
    'InvocationID',
    'MainPID',
    'Result',
  ] as const),
  ...(['Type', 'RemainAfterExit', 'BusName', 'Transient', 'Triggers', 'RefuseManualStart'] as const),
  ...(['RefuseManualStop', 'KillMode'] as const),
  ...([
    'ExecStop',
    'ExecStopPost',
    'FileDescriptorStoreMax',
    'ConditionResult',
    'ConditionTimestampMonotonic',
  ] as const),
  ...([
    'InactiveExitTimestampMonotonic',
    'ActiveExitTimestampMonotonic',
    'ExecMainExitTimestampMonotonic',
  ] as const),
] as const;

type Property = (typeof PROPERTIES)[number];

/** A property that this systemd lacks is empty. `isWaiting`: it is inactive, and a socket, a timer or a path can start it. */
export type UnitFacts = Readonly<Record<Property, string>> & { readonly isWaiting?: boolean };
export type UnitLookup = (unit: string) => UnitFacts;

const NOTHING = Object.fromEntries(PROPERTIES.map((name) => [name, ''])) as Record<Property, string>;
/** Longer than systemd's own default limit for a start or a stop. */
const JOB_TIMEOUT_MS = 100_000;

export const isTemplate = (unit: string): boolean => unit.includes('@.');
export const templateOf = (unit: string): string => unit.replace(/@.*\./u, '@.');

function parseFacts(block: string): UnitFacts {
  const facts: Record<string, string> = { ...NOTHING };
  for (const [, name = '', value = ''] of block.matchAll(/^(\w+)=(.*)/gmu))
    facts[name] = (facts[name] ?? '') + value;
  return facts as Record<Property, string>;
}

async function showInto(host: Host, known: Map<string, UnitFacts>, units: readonly string[]): Promise<void> {
  const { stdout } = await host.programs.run('systemctl', [
    'show',
    `--property=${PROPERTIES.join()}`,
    '--',
    ...units,
  ]);
  const blocks = stdout.split('\n\n').filter((block) => /^Id=/mu.test(block));
  // One invalid name ends the output.
  if (blocks.length !== units.length && units.length > 1)
    for (const unit of units) await showInto(host, known, [unit]);
  else for (const [at, unit] of units.entries()) known.set(unit, parseFacts(blocks[at] ?? ''));
}

/** systemd quotes a name that has a backslash. */
export const unitsIn = (facts: UnitFacts, properties: readonly Property[]): readonly string[] =>
  properties
    .flatMap((property) => facts[property].match(/\S+/gu) ?? [])
    .map((unit) => (unit.startsWith('"') ? unit.slice(1, -1).replaceAll('\\\\', '\\') : unit));

/** Also reads the units that `follow` returns for a unit, and so on. */
export async function showUnits(
  host: Host,
  units: Iterable<string>,
  follow?: (facts: UnitFacts) => readonly string[],
): Promise<UnitLookup> {
  const known = new Map<string, UnitFacts>();
  const lookup: UnitLookup = (unit) => known.get(unit) ?? NOTHING;
  for (let next = [...units]; next.length > 0; next = next.flatMap((unit) => follow?.(lookup(unit)) ?? [])) {
    next = [...new Set(next)].filter((unit) => !known.has(unit) && !isTemplate(unit));
    for (const batch of inBatches(next)) await showInto(host, known, batch);
    for (const facts of next.map(lookup)) if (!known.has(facts.Id)) known.set(facts.Id, facts);
  }
  const idle = [...known].filter(([, facts]) => facts.ActiveState === 'inactive' && facts.TriggeredBy !== '');
  const triggers = idle
    .flatMap(([, facts]) => unitsIn(facts, ['TriggeredBy']))
    .filter((unit) => !known.has(unit));
  for (const batch of inBatches([...new Set(triggers)])) await showInto(host, known, batch);
  for (const [unit, facts] of idle)
    known.set(unit, { ...facts, isWaiting: unitsIn(facts, ['TriggeredBy']).map(lookup).some(isArmed) });
  return lookup;
}

/** Returns a unit and all that `follow` leads to. */
export function reachedFrom(
  unit: string,
  lookup: UnitLookup,
  follow: (facts: UnitFacts) => readonly string[],
): readonly string[] {
  const reached = new Set([unit]);
  for (const each of reached) for (const next of follow(lookup(each))) reached.add(next);
  return [...reached];
}

/** Returns true if only timers and paths start the service, also by way of other units. */
export async function isOfTimer(host: Host, name: string): Promise<boolean> {
  const startersOf = (unit: UnitFacts): readonly string[] =>
    /\.(?:timer|path|socket)$|^(?:multi-user|graphical)\.target$/u.test(unit.Id)
      ? []
      : unitsIn(unit, STARTERS);
  const lookup = await showUnits(host, [name], startersOf);
  const origins = reachedFrom(name, lookup, startersOf).filter(
    (each) => startersOf(lookup(each)).length === 0,
  );
  return (
    !origins.includes(name) && origins.length > 0 && origins.every((each) => /\.(?:timer|path)$/u.test(each))
  );
}

export async function listUnits(
  host: Host,
): Promise<Readonly<Record<'running' | 'withProcess' | 'failed' | 'unloadable', readonly string[]>>> {
  const options = ['--type=service,socket,timer,path,target', '--plain', '--no-legend', '--full'];
  const { stdout } = await host.programs.run('systemctl', ['list-units', ...options]);
  const rows = [...stdout.matchAll(/^[* ]*(\S+) +(\S+ +\S+ +\S+)/gmu)];
  const having = (states: RegExp): readonly string[] =>
    rows.flatMap(([, unit = '', state = '']) => (states.test(state) ? unit : []));
  return {
    running: having(/ (?:active|reloading) /u),
    withProcess: having(/ running$/u),
    failed: having(/ failed | auto-restart/u),
    unloadable: having(/^(?:bad-setting|error) /u),
  };
}

/** Does nothing without units. */
export async function systemctl(
  host: Host,
  verb: string,
  units: readonly string[],
  ...options: readonly string[]
): Promise<ProgramResult> {
  if (units.length === 0) return { status: 0, stdout: '', output: '' };
  const result = await host.programs.run('systemctl', [...options, verb, '--', ...units], {
    timeoutMs: JOB_TIMEOUT_MS,
  });
  if (verb !== 'reset-failed') await note(host, 'unit', result.status, [verb, ...units].join(' '));
  return result;
}

export const isRunning = ({ ActiveState }: UnitFacts): boolean =>
  ActiveState === 'active' || ActiveState === 'reloading';

export const isStopped = ({ ActiveState }: UnitFacts): boolean =>
  ['inactive', 'failed', ''].includes(ActiveState);

export const hasJob = ({ Job }: UnitFacts): boolean => /^[1-9]/u.test(Job);

export const hasFailed = ({ ActiveState, SubState }: UnitFacts): boolean =>
  ActiveState === 'failed' || SubState.startsWith('auto-restart');

export const isStarting = (unit: UnitFacts): boolean =>
  hasJob(unit) || (unit.ActiveState === 'activating' && !hasFailed(unit));

export const hasEverStarted = (unit: UnitFacts): boolean => Number(unit.InactiveExitTimestampMonotonic) > 0;

/** Its program has exited successfully without a request to stop. */
export const hasQuit = ({
  ActiveState,
  ExecMainExitTimestampMonotonic: exit,
  ActiveExitTimestampMonotonic: end,
  RemainAfterExit,
}: UnitFacts): boolean =>
  ActiveState === 'inactive' && RemainAfterExit === 'no' && Number(exit) > 0 && Number(exit) <= Number(end);

export const isTask = ({ Type, RemainAfterExit }: UnitFacts): boolean =>
  Type === 'oneshot' && RemainAfterExit !== 'yes';

/** systemd has not started it the last time, because a condition did not hold. */
export const isSkipped = (unit: UnitFacts): boolean =>
  unit.ActiveState === 'inactive' &&
  ((unit.ConditionResult === 'no' && Number(unit.ConditionTimestampMonotonic) > 0) ||
    unit.Result === 'exec-condition');

/** Early in a boot, a trigger has not started yet. */
const isArmed = (trigger: UnitFacts): boolean =>
  isRunning(trigger) ||
  hasJob(trigger) ||
  isSkipped(trigger) ||
  (trigger.UnitFileState === 'enabled' && !hasEverStarted(trigger));

/** It has done its work, does not apply to this node, or starts on demand. */
export const mayBeInactive = (unit: UnitFacts): boolean =>
  unit.ActiveState === 'inactive' &&
  ((isTask(unit) && hasEverStarted(unit)) || isSkipped(unit) || unit.isWaiting === true);
