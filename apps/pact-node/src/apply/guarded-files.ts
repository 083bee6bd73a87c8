/**
 * Keeps files with which Slurm would drop jobs from being put in place. A command, a signal or an administrator can make the controller
 * read its files at any time, so the guard cannot wait for a restart. It judges all files that the run changes together, because one
 * of them can be right only with another.
 */
import { SLURM_PATH } from '@pact-journal/journal-state/internal/items';
import { isSecret, kindOf, ownsPath, putBack, recordPathsOf, type FormerPath } from '../kinds/table.ts';
import { failedWith, messageOf, say } from '../messages.ts';
import type { Scene } from '../scene.ts';
import type { SlurmFileGuard, SlurmFiles } from '../slurm/guard/files.ts';
import { bestEffort, exists, statOf } from '../system/files.ts';
import { PathOutlook, type PathChange } from '../system/outlook.ts';
import { guardEnvironment } from '../units/guard-environment.ts';
import type { Executor } from './executor.ts';
import type { PlannedStep } from './plan.ts';

interface Approval {
  readonly guard: SlurmFileGuard;
  /** The files before the run, and those that the guard has accepted. */
  readonly versions: readonly [former: SlurmFiles, accepted: SlurmFiles];
}

function changesOf({ action, finding: { item, sight }, released }: PlannedStep): readonly PathChange[] {
  const { originals } = sight.scene.state;
  const kind = kindOf(item);
  const kept = released.filter((subject) => originals.has(subject)).map((subject) => originals.get(subject));
  if (action === 'restore') return bestEffort(() => kind.foreseeRestore?.(sight, kept)) ?? [];
  return (action === 'put' ? bestEffort(() => kind.foreseePut?.(sight)) : undefined) ?? [];
}

export class GuardedFiles {
  readonly #scene: Scene;
  readonly #executor: Executor;
  /** The accepted steps, and what was at their paths before the run. */
  readonly #accepted: PlannedStep[] = [];
  readonly #former = new Map<string, FormerPath>();
  #approval: Approval | undefined;

  constructor(scene: Scene, executor: Executor) {
    this.#scene = scene;
    this.#executor = executor;
  }

  /** Call this before `steps` run. It fails those that the guard refuses. `planDue` returns all steps that the run still has. */
  async check(steps: readonly PlannedStep[], planDue: () => readonly PlannedStep[]): Promise<void> {
    const { host, bundle } = this.#scene;
    const changing = steps.filter(({ action, finding }) => action !== 'accept' && ownsPath(finding.item));
    if (!host.isLive || changing.length === 0) return;
    if (!exists(host.root + SLURM_PATH) && !bundle.items.some(({ key }) => key === SLURM_PATH)) return;
    const stepOf = new Map(planDue().flatMap((step) => changesOf(step).map((change) => [change, step])));
    const present = new PathOutlook(host.root);
    const future = new PathOutlook(host.root, [...stepOf.keys()]);
    const settings = new PathOutlook(host.root, [...stepOf.keys()]).read(SLURM_PATH);
    if (settings === undefined) return;
    const { SlurmFileGuard, isSameFiles } = await import('../slurm/guard/files.ts');
    const guard = new SlurmFileGuard(host, settings.toString());
    const [before, after] = [guard.read(present), guard.read(future)];
    // A file that is no longer included must stay if the change is refused.
    for (const place of present.visited.keys()) future.visit(place);
    const involved = [...future.met.keys()].flatMap((change) => stepOf.get(change) ?? []);
    const own = changing.filter(({ finding }) =>
      involved.some((step) => step.finding.item.id === finding.item.id),
    );
    if (own.length === 0) return;
    const unreadable = await guard.judgeAccess(before, after, future.met, guardEnvironment(this.#scene));
    // This reason quotes no content, so it also suits a secret.
    if (unreadable !== undefined) return this.#refuse(own, [], unreadable);
    if (isSameFiles(before, after)) return;
    const refusal = await guard.judge(before, after, guardEnvironment(this.#scene));
    if (refusal !== undefined) return this.#refuse(own, involved, refusal);
    this.#approval = { guard, versions: [this.#approval?.versions[0] ?? before, after] };
    this.#accepted.push(...own);
    const records = own.flatMap(({ finding }) => recordPathsOf(host, finding.item));
    for (const place of [...future.met.values(), ...records])
      if (!this.#former.has(place))
        bestEffort(() =>
          this.#former.set(place, { state: present.visit(place), stat: statOf(host.root + place) }),
        );
  }

  /** Call this after all steps, before any command. If a step has failed, the others can have left files that drop jobs. */
  async checkResult(): Promise<void> {
    if (this.#approval === undefined) return;
    const { guard, versions } = this.#approval;
    const { isSameFiles } = await import('../slurm/guard/files.ts');
    const result = guard.read(new PathOutlook(this.#scene.host.root));
    if (versions.some((each) => isSameFiles(each, result))) return;
    const refusal = await guard.judge(versions[0], result, guardEnvironment(this.#scene));
    if (refusal === undefined) return;
    for (const [path, former] of this.#former)
      await putBack(this.#scene, path, former).catch((error: unknown) =>
        say(`cannot put ${path} back: ${messageOf(error)}`),
      );
    const done = this.#accepted.filter(({ finding }) => !this.#executor.failures.has(finding.item.id));
    this.#refuse(done, this.#accepted, `another file of Slurm has failed, and without it, ${refusal}`);
  }

  /** Slurm's messages can quote any of the `involved` files. */
  #refuse(steps: readonly PlannedStep[], involved: readonly PlannedStep[], refusal: string): void {
    const hasSecret = involved.some(({ finding }) => isSecret(finding.item));
    for (const step of steps)
      this.#executor.fail(step, failedWith(hasSecret ? 'Slurm could lose jobs with this file' : refusal));
  }
}
