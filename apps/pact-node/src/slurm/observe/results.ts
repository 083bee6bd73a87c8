/** Collects the results of one run of the hook `observe`. */
import { attempt, SlurmError } from '../client.ts';

export type CheckResult = 'works' | 'broken' | 'unknown';

/** The controller has reached `MaxJobCount`, which any user can cause. A limit on processes gives the same error, but in other words. */
export const QUEUE_IS_FULL =
  /(?:allocation failure|job submission failed): Resource temporarily unavailable|temporarily unable to accept job/u;

export class CheckResults {
  readonly lines: string[] = [];
  /** `CHECK NODE` for each check that works. */
  readonly working: string[] = [];
  /** The same for each check that is broken. */
  readonly broken: string[] = [];
  readonly #workedBefore: readonly string[];

  constructor(workedBefore: readonly string[] = []) {
    this.#workedBefore = workedBefore;
  }

  /** The node `*` stands for the whole sample. */
  add(found: CheckResult, check: string, node: string, reason = ''): void {
    const result = found === 'broken' && QUEUE_IS_FULL.test(reason) ? 'unknown' : found;
    this.lines.push([result, check, node, reason.replaceAll(/\s+/gu, ' ').slice(-280)].join(' ').trimEnd());
    if (result === 'works') this.working.push(`${check} ${node}`);
    if (result === 'broken') this.broken.push(`${check} ${node}`);
  }

  hasWorked(check: string, node: string): boolean {
    return this.#workedBefore.includes(`${check} ${node}`);
  }

  /** Reports whether `work` succeeds, and returns its result if it does. */
  async check<Result>(check: string, node: string, work: Promise<Result>): Promise<Result | undefined> {
    const result = await attempt(work);
    if (result instanceof SlurmError) {
      this.add('broken', check, node, result.message);
      return undefined;
    }
    this.add('works', check, node);
    return result;
  }

  /** For something that not every node has: a failure counts only if the check worked before the change. */
  addOptional(check: string, node: string, failure: string | undefined): void {
    if (failure === undefined) this.add('works', check, node);
    else if (this.hasWorked(check, node)) this.add('broken', check, node, failure);
  }
}
