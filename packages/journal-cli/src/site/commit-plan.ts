/** Turns a plan into requests: one entry, or several if the plan is too large. */
import type { Change, Identity, NewConfigEntry } from '@pact-journal/journal-state';
import { changeWords, type Intent } from '@pact-journal/journal-state/internal/commands';
import { changesOf, type Plan } from '@pact-journal/site-config/internal/plan';
import { commitEntry } from '../input/new-entry.ts';
import { describeScope } from '../output/render.ts';
import { fitsEntry } from '../input/entry-sized.ts';
import type { Step } from './requests.ts';

export interface CommitReason {
  readonly author: Identity;
  readonly message?: string | undefined;
  /** The ID of a site. */
  readonly policyRef?: string | undefined;
  readonly intent?: Intent | undefined;
}

/** Returns one step, unless the plan is too large for an entry. In an emergency, an ordinary entry would get a TTL. */
export function stepsOf(plan: Plan, reason: CommitReason, isInEmergency = false): readonly Step[] {
  return changesOf(plan).map(
    (change) => (isInEmergency ? undefined : ordinaryStep(change, reason)) ?? changeStep(change, reason),
  );
}

/** Returns the plan as one step, or undefined if it is empty or too large for that. */
export function wholeStep(plan: Plan, reason: CommitReason): Step | undefined {
  const [only, other] = changesOf(plan);
  return only && !other ? changeStep(only, reason) : undefined;
}

export function changeStep(bare: Change, { intent, ...reason }: CommitReason): Step {
  const change = { ...bare, ...(intent && { intent }) };
  const { text, isCount } = changeWords(change);
  return { where: text, ...(isCount && { target: `(${text})` }), request: { ...reason, change } };
}

/** Returns the change as an ordinary entry, or undefined if it has more than the values of one scope. */
function ordinaryStep(
  change: Change,
  { author, intent, message, policyRef }: CommitReason,
): Step | undefined {
  const [only, ...others] = change.values;
  if (only === undefined || only.node_values !== undefined || change.policies !== undefined) return undefined;
  if (change.groups.length + change.moves.length + others.length > 0 || !fitsEntry(change)) return undefined;
  const { scope, state_delta: delta } = only;
  if (scope !== 'Global' && 'Group' in scope) return undefined;
  return entryStep({
    ...commitEntry({ scope, delta, author, message }),
    ...(intent && { intent }),
    policy_ref: policyRef ?? null,
  });
}

export const entryStep = (entry: NewConfigEntry, replace = false): Step => ({
  where: describeScope(entry.scope),
  request: { entry, replace },
});
