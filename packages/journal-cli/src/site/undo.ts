/** Undoes one entry in all of its scopes, and rolls a rollback out. A rollout commits the earlier values as a new change. */
import {
  canonicalJson,
  deltaSize,
  formatScope,
  nodesIn,
  partsOf,
  type Change,
  type EntrySeq,
  type NewConfigEntry,
  type Scope,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { deltaFrom, itemsIn, type Plan } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { commitEntry } from '../input/new-entry.ts';
import { changeEach } from '../input/each-node.ts';
import { effectOf } from '../output/effect.ts';
import {
  checkedPreview,
  DRY_RUN,
  effectOfPlan,
  NEEDS_APPROVAL,
  previewOfPlan,
  printPreview,
} from '../output/preview.ts';
import { warnAboutPlan } from './addresses.ts';
import { carryOut, reasonIn, type WayFlags } from './carry-out.ts';
import { changeStep, checkSteps, stepsOf } from './commit-plan.ts';
import { levelOf } from './present.ts';

/** `inverse`: the plan as the journal has calculated it. */
async function goBack(
  context: CliContext,
  journal: JournalClient,
  flags: WayFlags,
  plan: Plan,
  inverse?: Change,
): Promise<void> {
  await warnAboutPlan(context, journal, plan);
  const steps = inverse
    ? [changeStep(journal, inverse, reasonIn(flags))]
    : stepsOf(journal, plan, reasonIn(flags), await levelOf(journal));
  await carryOut(context, journal, flags, {
    steps: () => steps,
    plan: async () => {
      const isWaiting = await checkSteps(steps);
      const effect = await (inverse
        ? effectOf(journal, { changes: [inverse] })
        : effectOfPlan(journal, plan));
      printPreview(context, flags, previewOfPlan(context, plan, effect, []));
      context.out.note(isWaiting ? `${DRY_RUN}; ${NEEDS_APPROVAL}` : DRY_RUN);
    },
  });
}

export async function undo(
  context: CliContext,
  journal: JournalClient,
  sequence: EntrySeq,
  flags: WayFlags,
): Promise<void> {
  const change = await journal.changes.inverse(sequence);
  const plan = { ...change, parts: [...partsOf(change)] };
  if (plan.parts.length + plan.moves.length + plan.groups.length === 0)
    throw new CliError('refused', `nothing to undo: entry ${String(sequence)} has no effect that is left`);
  await (flags.rollout === undefined
    ? goBack(context, journal, flags, plan, change)
    : goBack(context, journal, { message: `undoes ${String(sequence)}`, ...flags }, plan));
}

/** Returns what a scope must declare to get the result of the rollback. It inherits a value again if that has the same result. */
async function earlierValues(
  journal: JournalClient,
  rollback: NewConfigEntry,
  scope: Scope,
  flags: WayFlags,
): Promise<StateDelta> {
  const wanted = itemsIn((await checkedPreview(journal, { ...rollback, scope })).delta);
  if (wanted.length === 0) return deltaFrom([]);
  const unset = ({ kind, item: { key } }: (typeof wanted)[number]) =>
    ({ kind, item: { action: 'Unset', key, previous: null, value: null } }) as const;
  const { author, rollout } = reasonIn(flags);
  const entry = commitEntry({ scope, delta: deltaFrom(wanted.map(unset)), author, message: undefined });
  const inherited = new Set(
    itemsIn((await checkedPreview(journal, entry, { rollout })).delta).map((each) => canonicalJson(each)),
  );
  return deltaFrom(
    wanted.map((each) => {
      const { action, key, value, spec } = each.item;
      const item = {
        action: action === 'Modify' ? 'Add' : action,
        key,
        value,
        previous: null,
        ...(spec && { spec }),
      } as const;
      return inherited.has(canonicalJson(each)) ? unset(each) : { ...each, item };
    }),
  );
}

export async function rollOutRollback(
  context: CliContext,
  journal: JournalClient,
  rollback: NewConfigEntry,
  flags: WayFlags,
): Promise<void> {
  const { scope, parent } = rollback;
  const scopes: readonly Scope[] =
    scope !== 'Global' && 'Nodes' in scope ? nodesIn(scope).map((Node) => ({ Node })) : [scope];
  const { done, failure } = await changeEach(
    scopes,
    formatScope,
    (each) => earlierValues(journal, rollback, each, flags),
    8,
  );
  if (failure !== undefined) throw failure;
  const parts = done
    .map(({ item, result }) => ({ scope: item, delta: result }))
    .filter(({ delta }) => deltaSize(delta) > 0);
  if (parts.length === 0)
    throw new CliError(
      'refused',
      `nothing to roll out: the configuration is as after entry ${String(parent)}`,
    );
  await goBack(
    context,
    journal,
    { message: `back to entry ${String(parent)}`, ...flags },
    { groups: [], moves: [], parts },
  );
}
