/** Sends the requests of a command, or their dry runs. The leader decides how each one reaches the nodes. */
import {
  isJournalClientError,
  type ChangeRequest,
  type JournalClient,
  type SubmitOptions,
  type SubmitResult,
} from '@pact-journal/journal-client';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import type { RolloutPlan } from '@pact-journal/journal-state/internal/rollouts';
import type { MissingFile } from '@pact-journal/site-config/internal/files';
import { CliError } from '../errors.ts';
import { effectOf, sentContents, type DescribedChange } from '../output/effect.ts';
import { optionsOf, type RolloutFlags } from './rollout.ts';

/** One request that appends one entry. */
export interface Step {
  readonly request: ChangeRequest;
  /** The scopes that it changes. */
  readonly where: string;
  /** Follows the sequence, if `to` and `where` could read as a range. */
  readonly target?: string;
}

export interface Requests {
  readonly steps: readonly Step[];
  /** The same change as one entry. A rollout needs that if there are several steps. */
  readonly whole?: Step | undefined;
  /** The journal needs these first. */
  readonly contents?: readonly MissingFile[] | undefined;
}

/** The result of a dry run. */
export interface DryRun {
  readonly rollout?: RolloutPlan | undefined;
  readonly isWaiting: boolean;
  /** The open rollout that already has the whole change. */
  readonly containedIn?: number | undefined;
  /** Only with `--plan`, and if the server describes the change. */
  readonly effect?: Effect | undefined;
  /** The leader needed long. It repeats that work for the real request. */
  readonly wasSlow?: boolean;
}

/** A real request usually has ten seconds for each member, which leaves room for a leader that is five times as slow by then. */
const SLOW_DRY_RUN_MS = 2_000;

/** PERMISSION_DENIED and RESOURCE_EXHAUSTED. */
const ONLY_IN_STEPS: readonly unknown[] = [7, 8];

/** Commands validate new items while they read them, to name the line. Other items come from the journal, and must stay movable. */
export const submit = (
  journal: JournalClient,
  request: ChangeRequest,
  flags: RolloutFlags,
  options: SubmitOptions = {},
): Promise<SubmitResult> =>
  journal.submit(request, { delivery: optionsOf(flags), force: true, ...options }).catch((cause: unknown) => {
    // Whether an option needs waves depends on the policies.
    if (!isJournalClientError(cause) || cause.validationCode !== 'needsWaves') throw cause;
    throw new CliError('usage', cause.message.slice(cause.message.indexOf('--')), { cause });
  });

export const describedBy = (steps: readonly Step[]): DescribedChange => ({
  changes: steps.flatMap(({ request }) => ('change' in request ? request.change : [])),
  entries: steps.flatMap(({ request }) => ('entry' in request ? request.entry : [])),
  replace: steps.some(({ request }) => 'replace' in request && request.replace === true),
});

/** Throws if the journal would refuse a step. */
export async function planRequests(
  journal: JournalClient,
  flags: RolloutFlags & { readonly dryRun?: boolean },
  { contents, steps, whole }: Requests,
): Promise<DryRun> {
  const [isShown, startedMs] = [flags.dryRun === true, performance.now()];
  const tryOut = ({ request }: Step, withEffect: boolean): Promise<SubmitResult> =>
    submit(journal, request, flags, {
      dryRun: true,
      withEffect,
      withRefusal: true,
      contents: sentContents(contents),
    });
  const checked = ({ request, where }: Step, result: SubmitResult): SubmitResult => {
    if (!result.refusal) return result;
    const isOfSeveral = steps.length > 1 || 'change' in request;
    throw new CliError(
      'refused',
      `${isOfSeveral ? `${where}: ` : ''}the journal would refuse this: ${result.refusal}`,
    );
  };
  const ofWhole = whole && (await tryOut(whole, isShown).catch(unlessOnlyInSteps));
  const results: SubmitResult[] = [];
  if (whole && ofWhole && (ofWhole.plan !== undefined || !ofWhole.refusal))
    results.push(checked(whole, ofWhole));
  else
    for (const step of steps) results.push(checked(step, await tryOut(step, isShown && steps.length === 1)));
  if (results.length > 1 && results.some(({ plan }) => plan))
    throw new CliError(
      'refused',
      'this change is too large for one rollout, or gives its nodes different interfaces: split it, use "apply" with a site, or commit it without checks with --now',
    );
  const only = results.length === 1 ? results[0] : undefined;
  return {
    rollout: only?.plan,
    wasSlow: performance.now() - startedMs > SLOW_DRY_RUN_MS,
    isWaiting: results.some(({ outcome }) => outcome === 'approval'),
    containedIn: only?.outcome === 'contained' ? only.sequence : undefined,
    effect: isShown
      ? (ofWhole?.effect ?? only?.effect ?? (await jointEffect(journal, { steps, contents }, results)))
      : undefined,
  };
}

function unlessOnlyInSteps(error: unknown): undefined {
  if (isJournalClientError(error) && ONLY_IN_STEPS.includes(error.grpcCode)) return undefined;
  throw error;
}

async function jointEffect(
  journal: JournalClient,
  { contents, steps }: Requests,
  results: readonly SubmitResult[],
): Promise<Effect | undefined> {
  if (results.length < 2 || !steps.every(({ request }) => 'entry' in request || 'change' in request))
    return undefined;
  const [effect, replaces] = [
    await effectOf(journal, describedBy(steps), contents),
    results.flatMap((each) => each.replaces),
  ];
  return effect && { ...effect, ...(replaces.length > 0 && { replaces }) };
}
