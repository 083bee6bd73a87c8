/** One run: observe, plan, execute, and observe again, until no step is left. The caller holds the lock. */
import { isDeepStrictEqual } from 'node:util';
import { isOfKind, parseItem, textOf, type BundleItem } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import { withDerived } from '../bundle/derived.ts';
import { isUsersJob, waits } from '../jobs/commands.ts';
import { STAGES } from '../kinds/kind.ts';
import { declaredDirectories, directoryJudge, kindOf, KINDS_BY_STAGE, ownsPath } from '../kinds/table.ts';
import { ExitError, messageOf, print } from '../messages.ts';
import type { AskJournal, Scene } from '../scene.ts';
import { noteDrift, noteRepairs } from '../sessions/drift.ts';
import { loadDirectories, saveDirectories } from '../state/directories.ts';
import { readFirstFormat } from '../state/first-format.ts';
import { InEffect } from '../state/in-effect.ts';
import { isCommand, loadRecords, type Job, type Origin } from '../state/records.ts';
import { beginFileAccess } from '../system/access/lookup.ts';
import type { Host } from '../system/host.ts';
import { isOwnUnit, UnitMemory } from '../units/memory.ts';
import { startSkipped } from '../units/skipped.ts';
import { reloadSshd, runUnitJobs } from '../units/starting.ts';
import { prepareUnits } from '../units/stopping.ts';
import { CommandJobs } from './command-jobs.ts';
import { arrange, derive, deriveFromResult, recallRecords } from './derive.ts';
import { Executor } from './executor.ts';
import { GuardedFiles } from './guarded-files.ts';
import { observe, type ItemFinding } from './observe.ts';
import type { RunOutcome } from './outcome.ts';
import { plan, planDue, type PlannedStep, type Situation } from './plan.ts';
import { runSystemJobs } from './system-jobs.ts';
import { isPretended, withoutPretended } from './test-node.ts';
import { deferredDifferences, isFrozen, updateDeferrals, withoutDeferred } from './upgrade.ts';
import { outcomeOf } from './verdict.ts';
import { beforeSteps, withSigns } from './vital-signs.ts';

export interface ConvergeOptions {
  /** `look` changes nothing, `follow` applies changed declarations, and `correct` also undoes manual changes. */
  readonly task: 'look' | 'follow' | 'correct';
  readonly undoes?: number | undefined;
  readonly isRescue?: boolean;
  /** The administrator accepts the loss of these vital signs. */
  readonly accepts?: readonly string[] | undefined;
  readonly askJournal?: AskJournal | undefined;
}

const ROUNDS_MAX = 4;

async function afterSteps(host: Host): Promise<void> {
  for (const kind of KINDS_BY_STAGE) await kind.afterSteps?.(host);
}

const leftOutOf = ({ items }: Bundle): readonly BundleItem[] =>
  items.filter((item) => kindOf(item).leavesOut);

class Run {
  readonly #options: ConvergeOptions;
  readonly #scene: Scene;
  readonly #memory: UnitMemory;
  readonly #executor: Executor;
  readonly #guarded: GuardedFiles;
  readonly #commands: CommandJobs;
  readonly #declaredIds: ReadonlySet<string>;
  readonly #findings = new Map<string, ItemFinding>();
  /** The IDs of the items that were as declared when the run began. */
  readonly #wereRight = new Set<string>();
  /** The first step of each item that changes the node. */
  readonly #changes = new Map<string, PlannedStep>();
  readonly #preparedJobs = new Set<string>();
  #ended: readonly BundleItem[];
  /** Sums up the changes. */
  #origin: Origin;

  constructor(scene: Scene, options: ConvergeOptions) {
    const { host, bundle, state } = scene;
    this.#options = options;
    this.#scene = scene;
    this.#memory = new UnitMemory(host);
    this.#executor = new Executor(scene);
    this.#guarded = new GuardedFiles(scene, this.#executor);
    this.#commands = new CommandJobs(scene);
    this.#origin = { since: -1, undoes: options.undoes };
    this.#declaredIds = new Set(bundle.items.map(({ id }) => id));
    const omitted = new Set(leftOutOf(bundle).map(({ name }) => name));
    const ended: BundleItem[] = [];
    state.records.forEach(({ line, coveredBy }, id) => {
      if (!this.#declaredIds.has(id) && coveredBy === undefined && !isFrozen(scene, id))
        ended.push(parseItem(line));
    });
    // A partial bundle lacks the secrets, which must stay.
    this.#ended = bundle.header.isPartial
      ? []
      : [
          ...ended,
          ...KINDS_BY_STAGE.flatMap((kind) => kind.leftOver?.(scene, options.task !== 'look') ?? []),
        ].filter((item) => !omitted.has(item.name) || kindOf(item).staysIfLeftOut?.(item) !== true);
  }

  async #observe(isWanted: (item: BundleItem) => boolean): Promise<void> {
    const { before, owed } = this.#memory;
    const isBusy = before.size > 0 && this.#options.task !== 'look';
    const scene = {
      ...this.#scene,
      pausedUnits: new Set(isBusy ? [...owed.keys()].filter((unit) => before.has(unit)) : []),
    };
    const found = await observe(scene, [...scene.bundle.items, ...this.#ended].filter(isWanted));
    for (const finding of found) this.#findings.set(finding.item.id, finding);
    if (this.#options.task !== 'look') await this.#executor.adopt(found, this.#findings);
  }

  #isStillRight(item: BundleItem): boolean {
    const finding = this.#findings.get(item.id);
    if (finding === undefined || (finding.difference ?? finding.obstacle) !== undefined) return false;
    return kindOf(item).isAsSeen?.(finding.sight) === true;
  }

  #findingsOf(items: readonly BundleItem[]): readonly ItemFinding[] {
    return items.map(({ id }) => this.#findings.get(id)).filter((finding) => finding !== undefined);
  }

  #situation(declared: readonly ItemFinding[]): Situation {
    const { bundle, state } = this.#scene;
    return {
      ...state,
      header: bundle.header,
      undoes: this.#options.undoes,
      repairsFrom: this.#origin.undoes,
      acceptedLosses: this.#scene.acceptedLosses ?? [],
      corrects: this.#options.task === 'correct',
      declared,
      ended: this.#findingsOf(this.#ended),
      wereRight: this.#wereRight,
      tried: this.#executor.tried,
    };
  }

  #noteOrigin({ since, rollout, undoes }: Origin): void {
    const sum = this.#origin;
    if (since > sum.since) this.#origin = { since, rollout, undoes: undoes ?? this.#options.undoes };
    else if (since === sum.since && (rollout ?? undoes) !== undefined)
      this.#origin = {
        since,
        rollout: rollout ?? sum.rollout,
        undoes: undoes === undefined ? sum.undoes : Math.min(undoes, sum.undoes ?? undoes),
      };
  }

  async #prepareUnits(steps: readonly PlannedStep[]): Promise<void> {
    const { host, state } = this.#scene;
    const fresh = steps.filter(
      ({ action, finding: { item } }) =>
        (action === 'put' || action === 'restore') &&
        !this.#changes.has(item.id) &&
        !this.#executor.tried.has(item.id),
    );
    for (const step of fresh) this.#changes.set(step.finding.item.id, step);
    const jobs = [...state.jobs].filter(([key]) => !this.#preparedJobs.has(key));
    for (const [key] of jobs) this.#preparedJobs.add(key);
    const named = fresh.filter(({ finding }) => finding.item.name !== '');
    const retried = new Set([
      ...named.flatMap(({ finding, inverse }) =>
        inverse.record.progress === 'failed' ? finding.item.id : [],
      ),
      ...jobs.flatMap(([, { failure, itemId }]) => (failure === undefined ? [] : itemId)),
    ]);
    const causes = [
      ...named.map(({ finding, inverse }) => ({ itemId: finding.item.id, origin: inverse.record.origin })),
      ...jobs.map(([, job]) => job),
    ];
    // Only the first attempt at a way back starts the units that have failed since.
    for (const { itemId, origin } of causes)
      this.#noteOrigin(retried.has(itemId) ? { ...origin, undoes: undefined } : origin);
    if (!host.hasSystemd || causes.length === 0) return;
    const goes = ({ action, finding: { item }, released }: PlannedStep): boolean =>
      action === 'put'
        ? kindOf(item).owns === 'absence'
        : kindOf(item).owns !== 'part' && released.some((subject) => state.originals.get(subject) === null);
    const paths = new Map(
      named
        .filter(
          ({ finding: { item } }) => isOfKind(item.name, 'files') && ownsPath(item) && !retried.has(item.id),
        )
        .map((step) => [step.finding.item.key, goes(step)]),
    );
    await prepareUnits(this.#scene, this.#memory, {
      origin: this.#origin,
      jobs: jobs.map(([, job]) => job).filter((job) => !isCommand(job)),
      paths,
      retried,
    });
  }

  async #runStage(stage: number, steps: readonly PlannedStep[]): Promise<void> {
    const { tried } = this.#executor;
    const { records } = this.#scene.state;
    await this.#guarded.check(steps, () =>
      planDue(this.#situation(this.#findingsOf(this.#scene.bundle.items))),
    );
    await this.#executor.run(steps);
    if (stage === STAGES.endings) for (const kind of KINDS_BY_STAGE) kind.afterEndings?.(this.#scene);
    this.#ended = this.#ended.filter(({ id }) => records.has(id));
    const changed = steps
      .filter(({ action, finding }) => action !== 'accept' && finding.item.name !== '')
      .map(({ finding }) => finding.item);
    if (stage === STAGES.last || (changed.length === 0 && stage !== STAGES.endings)) return;
    const isWide = changed.some((item) => kindOf(item).affectsAll);
    const moved = changed
      .filter((item) => stage === STAGES.endings || kindOf(item).redirects !== undefined)
      .map(({ key }) => key);
    const isMoved = (path: string): boolean =>
      moved.length > 100 || moved.some((other) => path.startsWith(other) || other.startsWith(path));
    // A path can wait for a mount whose declaration names its directory through a link.
    const awaitsMount = ({ id }: BundleItem): boolean => {
      const obstacle = this.#findings.get(id)?.obstacle;
      return stage === STAGES.system && typeof obstacle === 'object' && obstacle.code === 'awaitsMount';
    };
    const isStale = (item: BundleItem): boolean =>
      ownsPath(item) ? isMoved(item.key) || awaitsMount(item) : kindOf(item).stage >= stage;
    await this.#observe((item) => !tried.has(item.id) && (isWide || isStale(item)));
  }

  /** Returns true if the records have changed. */
  async #execute(): Promise<boolean> {
    const { tried } = this.#executor;
    for (;;) {
      const declared = this.#findingsOf(this.#scene.bundle.items);
      const steps = plan(this.#situation(declared));
      await beforeSteps(this.#scene, steps, declared, this.#options.undoes);
      await this.#executor.recordIntent(steps);
      await this.#prepareUnits(steps);
      const ready = steps.filter(({ action, finding }) => action !== 'wait' && !tried.has(finding.item.id));
      const stage = ready[0]?.stage;
      if (stage === undefined) return tried.size > 0;
      const isPut = ({ itemId }: Job): boolean => tried.has(itemId) && this.#declaredIds.has(itemId);
      if (stage === STAGES.packages) {
        await reloadSshd(this.#scene, isPut);
        await this.#commands.run((job) => isPut(job) && !waits(job));
      }
      // systemd-sysusers can add owners that no item has.
      if (
        stage >= STAGES.paths &&
        (await runSystemJobs(this.#scene, (job) => isUsersJob(job) && isPut(job)))
      ) {
        await this.#observe(({ id }) => !tried.has(id));
        continue;
      }
      // A mount needs its unit.
      if (stage === STAGES.system)
        await runSystemJobs(
          this.#scene,
          ({ verb, itemId }) => verb === 'system' && !ready.some(({ finding }) => finding.item.id === itemId),
        );
      await this.#runStage(
        stage,
        ready.filter((step) => step.stage === stage),
      );
    }
  }

  /** Returns true if commands or units can have changed the node. */
  async #runJobs(): Promise<boolean> {
    const {
      host,
      state: { jobs },
    } = this.#scene;
    await runSystemJobs(this.#scene, () => true);
    const hasRunCommands = await this.#commands.run((job) => !waits(job));
    const ofUnits = new Map([...jobs].filter(([, job]) => !isCommand(job)));
    if (!host.hasSystemd) for (const key of ofUnits.keys()) jobs.delete(key);
    if (!host.hasSystemd || ofUnits.size + this.#memory.before.size === 0) return hasRunCommands;
    const hasWork = hasRunCommands || ofUnits.size + this.#memory.owed.size > 0;
    const failures = await runUnitJobs(this.#scene, this.#memory, [...ofUnits.values()], this.#origin);
    for (const [key, job] of ofUnits) {
      const failure = failures.get(job);
      if (failure !== undefined) jobs.set(key, { ...job, failure: textOf(failure) });
      else if (!isOwnUnit(job.target)) jobs.delete(key);
    }
    return hasWork;
  }

  /** An item that differs now is a problem of this change, unless it differed before. Returns true if a record has changed. */
  #noteHarm(): boolean {
    const { records } = this.#scene.state;
    let hasChanged = false;
    for (const { item, difference } of this.#findingsOf(this.#scene.bundle.items)) {
      const record = records.get(item.id);
      if (record?.progress !== 'done' || (difference ?? record.harmedBy) === undefined) continue;
      const cause = this.#changes.has(item.id)
        ? record.origin
        : this.#wereRight.has(item.id)
          ? this.#origin
          : record.harmedBy;
      const harmedBy = difference === undefined ? undefined : cause;
      if (harmedBy === record.harmedBy) continue;
      records.set(item.id, { ...record, harmedBy });
      hasChanged = true;
    }
    return hasChanged;
  }

  #printChanges(): void {
    const lines = [...this.#changes].flatMap(
      ([
        id,
        {
          action,
          finding: { item },
        },
      ]) => {
        if (item.name === '' || this.#executor.failures.has(id) || isPretended(item.name)) return [];
        if (action === 'restore') return kindOf(item).restore === undefined ? [] : `restored: ${item.name}`;
        return this.#findings.get(id)?.difference === undefined ? `applied: ${item.name}` : [];
      },
    );
    if (lines.length > 0) print([...new Set(lines)].join('\n'));
  }

  /** If `isOutdated` returns true after the steps, the jobs are left to the next run. */
  async finish(isOutdated: () => Promise<boolean>): Promise<RunOutcome> {
    const { host, bundle, state } = this.#scene;
    const isLook = this.#options.task === 'look';
    let isStored = true;
    await this.#observe(() => true);
    const manual = await noteDrift(this.#scene, this.#findingsOf(bundle.items));
    if (!isLook) {
      for (const { item, difference } of this.#findings.values())
        if (difference === undefined) this.#wereRight.add(item.id);
      const hasChanged = (await this.#execute()) || state.jobs.size > 0;
      await this.#guarded.checkResult();
      if (host.isLive) await afterSteps(host).catch(() => (isStored = false));
      const isComplete = !(hasChanged && (await isOutdated()));
      const hasRunUnits = isComplete && (await this.#runJobs());
      const hasWorked = [...this.#changes.values()].some(({ finding }) => finding.item.name !== '');
      const asksAgain = host.hasSystemd && !host.isBooting && (hasWorked || this.#options.task === 'correct');
      const hasStarted = asksAgain && (await startSkipped(this.#scene, this.#memory, this.#origin));
      // During a boot, the units wait for this program, so `watch` runs these commands.
      const hasWaited = isComplete && !host.isBooting && (await this.#commands.run(waits));
      // One file can change how all others look, as /etc/group does with their owners.
      const isWide = hasRunUnits || hasStarted || hasWaited || hasWorked;
      if (hasChanged || isWide)
        await this.#observe(
          (item) => !ownsPath(item) || this.#changes.has(item.id) || (isWide && !this.#isStillRight(item)),
        );
      if (this.#noteHarm() || hasChanged) isStored = this.#executor.recordResult();
      if (!host.isLive) await afterSteps(host);
      this.#printChanges();
      await noteRepairs(
        host,
        manual,
        (id) => this.#changes.has(id) && this.#findings.get(id)?.difference === undefined,
      );
    }
    const findings = { declared: this.#findingsOf(bundle.items), ended: this.#findingsOf(this.#ended) };
    const outcome = await outcomeOf(this.#scene, this.#memory, findings, this.#executor.failures);
    if (!isLook) this.#memory.save();
    return { ...outcome, isPending: outcome.isPending || !isStored };
  }
}

export async function converge(host: Host, declared: Bundle, options: ConvergeOptions): Promise<RunOutcome> {
  const canWrite = options.task !== 'look';
  const state = loadRecords(host, canWrite);
  const acceptedLosses = [...(declared.header.acceptedLosses ?? []), ...(options.accepts ?? [])];
  const moves = loadDirectories(host, acceptedLosses, directoryJudge(host, declared.items, state));
  beginFileAccess(host, () => declaredDirectories(declared, state), moves);
  const takeOver = readFirstFormat(host, state);
  try {
    if (canWrite) takeOver();
  } catch (error) {
    throw new ExitError(3, `cannot write to ${host.state}: ${messageOf(error)}`);
  }
  const inEffect = new InEffect(host, state, declared.items, canWrite);
  const scene: Omit<Scene, 'bundle'> = {
    host,
    state,
    inEffect,
    pausedUnits: new Set(),
    isRescue: options.isRescue ?? false,
    undoes: options.undoes,
    acceptedLosses,
    askJournal: options.askJournal,
  };
  const recall = async (): Promise<boolean> => canWrite && recallRecords({ ...scene, bundle: declared });
  await updateDeferrals({ ...scene, bundle: declared }, canWrite);
  await recall();
  // A service must not load a derived file that the run has outdated.
  for (let round = 1; ; round += 1) {
    const derived = await derive({ ...scene, bundle: declared });
    const late = await deriveFromResult({ ...scene, bundle: derived });
    const whole = { ...scene, bundle: withDerived(derived, late) };
    const bundle = withoutPretended(host, arrange({ ...scene, bundle: withoutDeferred(whole) }));
    const answers: boolean[] = [];
    const askAgain = async (): Promise<boolean> => {
      answers.push(
        round < ROUNDS_MAX && !isDeepStrictEqual(await deriveFromResult({ ...scene, bundle: derived }), late),
      );
      return answers.includes(true);
    };
    const outcome = await new Run({ ...scene, bundle }, options).finish(askAgain);
    const hasUncovered = [...state.records.values()].some(
      ({ coveredBy }) => coveredBy !== undefined && !state.records.has(coveredBy),
    );
    // A run without changes has not asked.
    const isOutdated = answers.length > 0 && (await askAgain());
    // The run can have mounted a file system with items from before the boot.
    // It can also have brought what a derived item lacked.
    const lacked = answers.length > 0 ? leftOutOf(derived).length : 0;
    const hasLacked = lacked > 0 && leftOutOf(await derive({ ...scene, bundle: declared })).length < lacked;
    const hasMore = round === 1 && ((await recall()) || hasUncovered || hasLacked);
    if (canWrite && (isOutdated || hasMore)) continue;
    if (canWrite) saveDirectories(host, state, moves);
    const differences = [...outcome.differences, ...(await deferredDifferences(whole))];
    return withSigns(
      { host, bundle },
      { ...outcome, differences },
      {
        canWrite,
        undoes: options.undoes,
        accepts: options.accepts ?? [],
      },
    );
  }
}
