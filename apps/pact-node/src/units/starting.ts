/** After all files have changed: runs the jobs of units, and starts each unit that the change has stopped on its way. */
import { signName, type Reason } from '@pact-journal/boot-files/internal/protocol';
import type { Scene } from '../scene.ts';
import type { Job, Origin } from '../state/records.ts';
import { hasHook, runHook } from '../hooks.ts';
import { guardEnvironment } from './guard-environment.ts';
import type { Host } from '../system/host.ts';
import { declaredStates, isDeclaredOff, isOwnUnit, type UnitMemory } from './memory.ts';
import { canBeOwed, stopUnits } from './stopping.ts';
import {
  hasJob,
  isRunning,
  isStarting,
  isStopped,
  listUnits,
  reachedFrom,
  REQUIREMENTS,
  RIVALS,
  showUnits,
  STARTERS,
  systemctl,
  unitsIn,
  type UnitFacts,
  type UnitLookup,
} from './systemd.ts';

/** Many programs end just after their start if their configuration is wrong. */
const SETTLE_SECONDS = 0.5;

const requirementsOf = (unit: UnitFacts): readonly string[] =>
  isStopped(unit) ? unitsIn(unit, REQUIREMENTS) : [];

/** Returns those that a declaration keeps from running: they need a unit that is off or gone, or conflict with one that runs. */
export async function findBlocked(
  { host, bundle }: Pick<Scene, 'host' | 'bundle'>,
  units: readonly string[],
): Promise<readonly string[]> {
  const lookup = await showUnits(host, units, (unit) =>
    isStopped(unit) ? unitsIn(unit, [...REQUIREMENTS, ...RIVALS]) : [],
  );
  const blocks = (unit: UnitFacts, isItself: boolean): boolean =>
    isStopped(unit) &&
    (isDeclaredOff(bundle, unit.Id) ||
      unit.LoadState === 'masked' ||
      (isItself && unit.LoadState === 'not-found') ||
      unitsIn(unit, RIVALS).some((rival) => !isStopped(lookup(rival))));
  return units.filter((unit) =>
    reachedFrom(unit, lookup, requirementsOf).some((each) => blocks(lookup(each), each === unit)),
  );
}

const isSshd = (unit: string): boolean => /^sshd?\.service$/u.test(unit);

/** An sshd that a socket has started ends at a reload, because it cannot bind its port. A restart keeps its sessions. */
async function reloadVerb(host: Host, unit: UnitFacts): Promise<string> {
  const sockets = isSshd(unit.Id) ? unitsIn(unit, ['TriggeredBy']) : [];
  const hasSocket = sockets.map(await showUnits(host, sockets)).some(isRunning);
  return isRunning(unit) && !hasSocket ? 'reload-or-restart' : 'restart';
}

/** Lets sshd read its new files before the slow packages. The job stays, and reports a failure when it runs again. */
export async function reloadSshd({ host, state }: Scene, isDue: (job: Job) => boolean): Promise<void> {
  const job = [...state.jobs.values()].find(
    (each) => each.verb.startsWith('re') && isSshd(each.target) && isDue(each),
  );
  if (job === undefined || !host.hasSystemd) return;
  const unit = (await showUnits(host, [job.target]))(job.target);
  if (!isStopped(unit)) await systemctl(host, await reloadVerb(host, unit), [unit.Id], '--no-block');
}

class JobRun {
  readonly #scene: Scene;
  readonly #memory: UnitMemory;
  readonly #jobs: readonly Job[];
  readonly #before: UnitLookup;
  /** By verb and unit. */
  readonly #refused = new Set<string>();
  /** The failure of the hook `restart`, by unit. */
  readonly #vetoes = new Map<string, string>();
  readonly #tried = new Set<string>();
  /** The units that should run now. */
  readonly ran = new Map<string, Origin>();

  constructor(scene: Scene, memory: UnitMemory, jobs: readonly Job[], before: UnitLookup) {
    this.#scene = scene;
    this.#memory = memory;
    this.#jobs = jobs;
    this.#before = before;
  }

  /** Returns the real names of the units that exist, each with the newest cause. */
  #units(...verbs: readonly string[]): readonly (readonly [string, Origin])[] {
    const jobs = this.#jobs
      .filter(({ verb }) => verbs.includes(verb))
      .sort((a, b) => a.origin.since - b.origin.since);
    return [...new Map(jobs.map(({ target, origin }) => [this.#before(target).Id, origin]))].filter(
      ([unit]) => unit !== '' && !this.#tried.has(unit),
    );
  }

  /** During a boot, the units wait for this program. Returns true if the command has succeeded. */
  async #launch(verb: string, causes: readonly (readonly [string, Origin])[]): Promise<boolean> {
    const units = causes.map(([unit]) => unit);
    for (const [unit, origin] of causes) {
      this.#tried.add(unit);
      this.ran.set(unit, origin);
    }
    return (
      (await systemctl(this.#scene.host, verb, units, ...(this.#scene.host.isBooting ? ['--no-block'] : [])))
        .status === 0
    );
  }

  async stop(): Promise<void> {
    const units = this.#units('stop').map(([unit]) => unit);
    await stopUnits(this.#scene.host, units, this.#before);
    const after = await showUnits(this.#scene.host, units);
    for (const unit of units) {
      this.#tried.add(unit);
      this.#memory.started.delete(unit);
      if (!isStopped(after(unit)) && after(unit).TriggeredBy + after(unit).UpheldBy === '')
        this.#refused.add(`stop ${unit}`);
    }
    // Quick commits must not use up the starts that systemd allows.
    const starting = this.#units('restart', 'reload', 'start').map(([unit]) => unit);
    await systemctl(this.#scene.host, 'reset-failed', [
      ...new Set([...units, ...starting, ...this.#memory.owed.keys()]),
    ]);
  }

  /** Lets the site keep a unit from reading new files that would cause a lasting loss. Nothing may block a boot or an automatic undo. */
  async askSite(): Promise<void> {
    const { host, acceptedLosses = [] } = this.#scene;
    if (host.isBooting || !hasHook(host, 'restart')) return;
    const isAutomatic = this.#scene.undoes !== undefined || this.#scene.isRescue;
    for (const [unit, { rollout, undoes }] of this.#units('restart', 'reload')) {
      // A rollback or a new rollout can also return to an earlier version, which jobs may no longer fit.
      const isUndo = isAutomatic && undoes !== undefined && rollout === undefined;
      if (isUndo || (isStopped(this.#before(unit)) && !this.#memory.owed.has(unit))) continue;
      if (acceptedLosses.includes(signName('unit', unit))) continue;
      const { failure } = await runHook(host, 'restart', { variables: guardEnvironment(this.#scene) }, [
        unit,
      ]);
      if (failure === undefined) continue;
      this.#vetoes.set(unit, failure.replaceAll('\n', ': '));
      this.#tried.add(unit);
    }
  }

  /** A unit that is off stays off. */
  async restart(): Promise<void> {
    const units = this.#units('restart').filter(([unit]) => !isStopped(this.#before(unit)));
    if (await this.#launch('restart', units)) return;
    const after = await showUnits(
      this.#scene.host,
      units.map(([unit]) => unit),
    );
    for (const [unit] of units)
      if (
        isRunning(after(unit)) &&
        !hasJob(after(unit)) &&
        after(unit).InvocationID === this.#before(unit).InvocationID
      )
        this.#refused.add(`restart ${unit}`);
  }

  /** Only the exit status tells that a reload has failed. A unit that has ended is reported as such. */
  async reload(): Promise<void> {
    for (const [unit, origin] of this.#units('reload')) {
      if (isStopped(this.#before(unit))) continue;
      const verb = await reloadVerb(this.#scene.host, this.#before(unit));
      if (
        !(await this.#launch(verb, [[unit, origin]])) &&
        isRunning((await showUnits(this.#scene.host, [unit]))(unit))
      )
        this.#refused.add(`reload ${unit}`);
    }
  }

  async start(): Promise<void> {
    const { owed, started, before } = this.#memory;
    // The change can be the repair.
    const repaired = this.#units('restart', 'reload').filter(([unit]) => {
      const { ActiveState, UnitFileState } = this.#before(unit);
      return ActiveState === 'failed' && (UnitFileState !== 'disabled' || started.has(unit));
    });
    // A conflict that the change has brought must not keep a paused unit from starting.
    const paused = this.#units('restart').filter(
      ([unit]) =>
        owed.has(unit) &&
        before.has(unit) &&
        unitsIn(this.#before(unit), ['Conflicts']).some((rival) => before.has(rival)),
    );
    const units = [...new Map([...repaired, ...paused, ...this.#units('start')])];
    await this.#launch(
      'start',
      units.filter(([unit]) => !['not-found', 'masked'].includes(this.#before(unit).LoadState)),
    );
  }

  async startOwed(origin: Origin): Promise<void> {
    const { owed } = this.#memory;
    const open = [...owed].filter(([unit]) => !this.#tried.has(unit));
    const blocked = await findBlocked(
      this.#scene,
      open.map(([unit]) => unit),
    );
    for (const unit of blocked) this.#memory.started.delete(unit);
    const due = open.filter(([unit]) => !blocked.includes(unit));
    const lookup = await showUnits(
      this.#scene.host,
      due.map(([unit]) => unit),
    );
    const causes = due.map(([unit, cause]) => [unit, cause.since < origin.since ? origin : cause] as const);
    // The start of a target that runs would start all that it wants.
    await this.#launch(
      'start',
      causes.filter(([unit]) => !isRunning(lookup(unit))),
    );
    for (const [unit, cause] of causes) this.ran.set(unit, cause);
  }

  failureOf({ verb, target, isDeclared, origin, failure }: Job): Reason | undefined {
    const { host, bundle } = this.#scene;
    const { Id, LoadState } = this.#before(target);
    const veto = this.#vetoes.get(Id);
    if (veto !== undefined) return { code: 'unitFailed', detail: `did not ${verb}, because ${veto}` };
    if (this.#refused.has(`${verb} ${Id}`)) return { code: 'unitFailed', detail: `did not ${verb}` };
    // A boot is no change, so a file can name units that only other nodes have.
    const isChange = !host.isBooting || origin.rollout !== undefined || failure !== undefined;
    const isMissing =
      isDeclared &&
      isChange &&
      (LoadState === 'not-found' || LoadState === '') &&
      !isDeclaredOff(bundle, target);
    return isMissing ? { code: 'noSuchUnit' } : undefined;
  }
}

/** Stops the units that ran only because an undone change wanted them. */
async function stopPulled({ host, bundle }: Scene, { pulled, owed, started }: UnitMemory): Promise<void> {
  for (let count = Infinity; pulled.size < count;) {
    count = pulled.size;
    const lookup = await showUnits(host, pulled.keys(), (unit) =>
      pulled.has(unit.Id) ? unitsIn(unit, STARTERS) : [],
    );
    const unwanted = [...pulled.keys()].filter(
      (unit) =>
        declaredStates(bundle).get(unit) !== 'enabled' &&
        unitsIn(lookup(unit), STARTERS).every((other) => isStopped(lookup(other)) && !owed.has(other)),
    );
    await stopUnits(host, unwanted, lookup);
    for (const unit of unwanted) for (const known of [pulled, owed, started]) known.delete(unit);
  }
}

/** Notes the units that systemd has started or stopped along with the named ones. */
async function noteSideEffects(
  scene: Scene,
  { before, pulled, owed }: UnitMemory,
  named: ReadonlySet<string>,
  origin: Origin,
): Promise<void> {
  const { host } = scene;
  const { running } = await listUnits(host);
  const [gained, lost] = [
    running.filter((unit) => !before.has(unit)),
    [...before.keys()].filter((unit) => !running.includes(unit)),
  ];
  const lookup = await showUnits(host, [...gained, ...lost, ...named]);
  const startersOf = (unit: UnitFacts): readonly string[] =>
    gained.includes(unit.Id) ? unitsIn(unit, STARTERS) : [];
  const wanted = gained.filter((unit) =>
    reachedFrom(unit, lookup, startersOf).some((each) => named.has(each)),
  );
  for (const unit of [...wanted, ...gained.flatMap((each) => unitsIn(lookup(each), ['Triggers']))])
    if (!named.has(unit) && !before.has(unit)) pulled.set(unit, true);
  const displaced = lost.filter(
    (unit) => !named.has(unit) && canBeOwed(lookup(unit)) && lookup(unit).LoadState === 'loaded',
  );
  for (const unit of await findBlocked(scene, displaced)) owed.set(unit, origin);
}

/** Returns the jobs that have failed, with their reasons. */
export async function runUnitJobs(
  scene: Scene,
  memory: UnitMemory,
  all: readonly Job[],
  origin: Origin,
): Promise<ReadonlyMap<Job, Reason | undefined>> {
  const { host } = scene;
  const jobs = all.filter(({ target }) => !isOwnUnit(target));
  const before = await showUnits(
    host,
    jobs.map(({ target }) => target),
  );
  const run = new JobRun(scene, memory, jobs, before);
  const named = jobs
    .filter(({ verb }) => verb === 'start' || verb === 'stop')
    .map(({ target }) => before(target).Id);
  await run.stop();
  if (origin.undoes !== undefined) await stopPulled(scene, memory);
  await run.askSite();
  await run.restart();
  await run.reload();
  await run.start();
  await run.startOwed(origin);
  const isWatched = !host.isBooting && run.ran.size > 0;
  if (isWatched) await host.clock.sleep(SETTLE_SECONDS);
  // A unit that a rollout has left broken is now a problem of its undo.
  for (const [unit, start] of memory.started)
    if (start.origin.rollout !== undefined && start.origin.since >= (origin.undoes ?? Infinity))
      memory.started.set(unit, { ...start, origin });
  const after = await showUnits(host, isWatched ? run.ran.keys() : []);
  for (const [unit, cause] of run.ran) {
    memory.owed.delete(unit);
    // An undo owes nothing to a unit that had failed before the change.
    const wasBroken =
      cause.rollout === undefined &&
      (memory.failedBefore.get(unit) ?? Infinity) <= (cause.undoes ?? -Infinity);
    const cameUp = isRunning(after(unit)) || isStarting(after(unit));
    if (isWatched)
      memory.started.set(unit, {
        origin: wasBroken ? { since: -1 } : cause,
        atSeconds: host.clock.uptime(),
        restarts: 0,
        cameUp,
      });
  }
  if (isWatched) await noteSideEffects(scene, memory, new Set([...named, ...run.ran.keys()]), origin);
  memory.before.clear();
  memory.save();
  return new Map(jobs.map((job) => [job, run.failureOf(job)]));
}
