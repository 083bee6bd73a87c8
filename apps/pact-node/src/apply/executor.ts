/**
 * Runs steps. Their intent is durable before the first one runs, and each step can be repeated. So the next run finishes the work
 * of a killed one, or takes it back.
 */
import { parseItem, reasonIn, type Reason } from '@pact-journal/boot-files/internal/protocol';
import { isCheck } from '../jobs/commands.ts';
import { NotApplied } from '../kinds/kind.ts';
import { kindOf, ownsPath } from '../kinds/table.ts';
import { failedWith, messageOf } from '../messages.ts';
import { groupedBy, type Scene } from '../scene.ts';
import { addJob, removeUnusedCopies, saveRecords, type ItemRecord, type Job } from '../state/records.ts';
import { bestEffort, statOf } from '../system/files.ts';
import type { ItemFinding } from './observe.ts';
import type { PlannedStep } from './plan.ts';

export class Executor {
  readonly #scene: Scene;
  /** The keys of the jobs that this run has added, by the IDs of their items. */
  readonly #added = new Map<string, string[]>();
  #isUnsaved = false;
  /** By the IDs of the items. */
  readonly failures = new Map<string, Reason>();
  readonly tried = new Set<string>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** Lets the kinds update the records of these items. If one cannot, its item must wait. */
  async adopt(found: readonly ItemFinding[], findings: Map<string, ItemFinding>): Promise<void> {
    for (const { item, sight, obstacle } of found)
      try {
        const adoption = obstacle === undefined && (kindOf(item).adopt?.(sight) ?? false);
        if (adoption !== false && (await adoption)) this.#isUnsaved = true;
      } catch (error) {
        const reason = failedWith(messageOf(error));
        findings.set(item.id, { item, sight, obstacle: reason, difference: reason });
      }
  }

  /** Stores the inverse and the jobs of each step. A step fails if that is impossible. */
  async recordIntent(steps: readonly PlannedStep[]): Promise<void> {
    const { host, state } = this.#scene;
    try {
      await this.#keepOriginals(steps);
      this.#forgetMissingUnits(steps);
      for (const step of steps) this.#note(step);
      if (this.#isUnsaved) saveRecords(host, state);
      this.#isUnsaved = false;
    } catch {
      // An ending needs nothing new, and it can free a full disk.
      for (const step of steps)
        if (step.action !== 'restore') this.fail(step, failedWith(`cannot write to ${host.state}`));
    }
  }

  async #keepOriginals(steps: readonly PlannedStep[]): Promise<void> {
    const { host, state } = this.#scene;
    const kept = new Map<string, readonly [PlannedStep, unknown]>();
    for (const step of steps) {
      const { item, sight, difference } = step.finding;
      const kind = kindOf(item);
      try {
        for (const [subject, present] of step.inverse.originals) {
          const original =
            kind.keep === undefined || present === null
              ? present
              : await kind.keep(sight, present, difference === undefined);
          if (kind.keepTogether !== undefined && original !== null) kept.set(subject, [step, original]);
          else state.originals.set(subject, original);
          this.#isUnsaved = true;
        }
      } catch (error) {
        this.fail(step, failedWith(messageOf(error)));
      }
    }
    const byKeeper = groupedBy([...kept], ([, [{ finding }]]) => kindOf(finding.item).keepTogether);
    for (const [keepTogether, some] of byKeeper) {
      const errors = await keepTogether?.(
        host,
        some.map(([subject]) => subject),
      );
      for (const [subject, [step, original]] of some) {
        const error = errors?.get(subject);
        if (error === undefined) state.originals.set(subject, original);
        else this.fail(step, failedWith(error));
      }
    }
  }

  /** A missing unit is a problem only as long as a declaration names it. */
  #forgetMissingUnits(steps: readonly PlannedStep[]): void {
    const { jobs, records } = this.#scene.state;
    const replaced = new Set(
      steps.flatMap(({ finding: { item }, inverse: { record } }) =>
        record.isEnded === true || records.get(item.id)?.line !== item.line ? item.id : [],
      ),
    );
    for (const [key, job] of jobs) {
      if (!replaced.has(job.itemId)) continue;
      if (reasonIn(job.failure ?? '').code === 'noSuchUnit') jobs.delete(key);
      else jobs.set(key, { ...job, isDeclared: false });
    }
  }

  #note({ action, finding: { item, newFolders = [] }, inverse: { record }, jobs }: PlannedStep): void {
    const { state } = this.#scene;
    const sizes = (): number => state.folders.size + state.jobs.size;
    const before = sizes();
    this.#isUnsaved ||= state.records.get(item.id) !== record;
    state.records.set(item.id, record);
    if (this.tried.has(item.id)) return;
    if (action === 'put') for (const folder of newFolders) state.folders.add(folder);
    for (const name of jobs.filter((job) => !isCheck(job))) {
      const isDeclared = record.origin.undoes === undefined && item.jobs.includes(name);
      const key = addJob(state, name, {
        itemId: item.id,
        name: item.name,
        origin: record.origin,
        isDeclared,
      });
      if (key !== undefined) this.#added.set(item.id, [...(this.#added.get(item.id) ?? []), key]);
      this.#isUnsaved ||= key !== undefined;
    }
    this.#isUnsaved ||= sizes() !== before;
  }

  /** Fails a step, which then does not run. Its jobs stay only if it has changed something. */
  fail({ finding: { item }, inverse: { record } }: PlannedStep, reason: Reason, hasChanged = false): void {
    const { records, jobs } = this.#scene.state;
    this.tried.add(item.id);
    this.failures.set(item.id, reason);
    records.set(item.id, { ...record, progress: 'failed' });
    // A unit can be stopped or changed in part.
    const stays = (job?: Job): boolean => hasChanged || (!ownsPath(item) && job?.verb !== 'start');
    for (const key of this.#added.get(item.id) ?? []) if (!stays(jobs.get(key))) jobs.delete(key);
  }

  /** Runs the steps of one stage. Call `recordIntent` first. */
  async run(steps: readonly PlannedStep[]): Promise<void> {
    const changes = steps.filter(({ action }) => action !== 'accept');
    for (const [kind, ofKind] of groupedBy(changes, ({ finding }) => kindOf(finding.item))) {
      const reasons = await kind
        .changeTogether?.(ofKind.map(({ finding }) => finding.sight))
        .catch((error: unknown) => ({ get: () => failedWith(messageOf(error)) }));
      for (const step of ofKind) {
        const reason = reasons?.get(step.finding.item.id);
        if (reason !== undefined) this.fail(step, reason);
      }
    }
    for (const step of steps) await this.#run(step);
  }

  async #run(step: PlannedStep): Promise<void> {
    const { records, originals } = this.#scene.state;
    const {
      action,
      finding: { item, sight },
      inverse: { record },
    } = step;
    const kind = kindOf(item);
    if (this.tried.has(item.id)) return;
    this.tried.add(item.id);
    try {
      if (action === 'restore')
        await kind.restore?.(
          sight,
          step.released.filter((subject) => originals.has(subject)).map((subject) => originals.get(subject)),
        );
      else if (action === 'put') await kind.put(sight);
      else if (record.isEnded !== true) kind.accept?.(sight);
    } catch (error) {
      if (error instanceof NotApplied) return this.fail(step, error.reason, error.hasChanged);
      return this.fail(step, failedWith(messageOf(error).replace(/^E[A-Z]+: (.*?), \w+(?: '[^]*)?$/u, '$1')));
    }
    const { line, origin, began, subjects, earlier, isEnded } = record;
    const printed = action === 'put' ? kind.printed?.(sight) : record.printed;
    const done: ItemRecord = {
      line,
      origin,
      began,
      subjects,
      progress: 'done',
      earlier,
      printed,
    };
    if (isEnded === true) records.delete(item.id);
    else records.set(item.id, done);
  }

  /** Stores what is done, and drops what the records no longer need. Returns false if it cannot write. */
  recordResult(): boolean {
    const { host, state } = this.#scene;
    const needed = new Set<string>();
    for (const { subjects } of state.records.values()) for (const subject of subjects) needed.add(subject);
    for (const subject of state.originals.keys()) if (!needed.has(subject)) state.originals.delete(subject);
    const isCovered = (folder: string): boolean =>
      [...state.records.values()].some(
        ({ coveredBy, line }) => coveredBy !== undefined && parseItem(line).key.startsWith(folder),
      );
    for (const folder of state.folders)
      if (bestEffort(() => statOf(host.root + folder)?.isDirectory() !== true) === true && !isCovered(folder))
        state.folders.delete(folder);
    try {
      saveRecords(host, state);
      removeUnusedCopies(host, state);
      return true;
    } catch {
      return false;
    }
  }
}
