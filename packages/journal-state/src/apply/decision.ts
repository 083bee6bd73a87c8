/** The command `DecideApproval`. A request with options becomes a rollout or a commit, whichever the leader has planned now. */
import { JournalStateError } from '../errors.ts';
import { Moment } from '../moment/moment.ts';
import { parseChange } from '../parse/change.ts';
import { entrySeq, refuse } from '../parse/fields.ts';
import { temporaryPartOf } from '../parse/change-parts.ts';
import { nodesIn } from '../parse/scope.ts';
import { stagedRollbackSteps, stagedUndoSteps, undoAsValues } from './staged-rollback.ts';
import type { RolloutPlan } from '../rollout-types.ts';
import { checkMovedAgainstRollouts } from '../rollouts/guards.ts';
import { rollbackReference } from '../rollouts/rollback-reference.ts';
import { toEnd } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { EntrySeq } from '../types.ts';
import { appendPolicy, appendSpecial, type Appended } from './append.ts';
import { decisionEntry, type DecideApproval } from './approval.ts';
import { checkApprovedMove } from './assignment.ts';
import { checkChange, entryOfChange, type ChangeToCommit } from './change.ts';
import { withEmergencyTtl } from './emergency-ttl.ts';
import { checkEntry } from './entry.ts';
import { merged, withContents, type Merged } from './merged.ts';
import { wholeEntry } from './modify.ts';
import { NO_VCLUSTERS } from './outcome.ts';
import { rolloutOfEntry } from './rollout.ts';

/**
 * Approves, rejects or ends a pending approval by appending one entry. @throws JournalStateError with the code of the
 * broken rule. Then nothing has changed
 */
export function decideApproval(tables: Tables, command: DecideApproval): Appended {
  const decided = checkDecision(tables, command);
  if (typeof decided === 'number') return { sequence: decided, changes: { staleOverlays: NO_VCLUSTERS } };
  const { entry, extras } = decided;
  const { policy, proposal } = extras;
  if (entry.entry_type === 'PolicyUpdate' && policy !== undefined)
    return appendPolicy(tables, entry, policy, extras);
  const ending = proposal === undefined ? withEmergencyTtl(tables, entry) : entry;
  const appended = withContents(tables, decided, () => appendSpecial(tables, ending, extras));
  return proposal === undefined ? appended : { ...appended, pending: true };
}

/**
 * Returns the entry that follows from a decision, after checking it against the present state. @throws
 * JournalStateError with the code of the broken rule
 */
export function checkDecision(tables: Tables, command: DecideApproval): Merged | EntrySeq {
  const decided = decisionEntry(tables, command);
  if (typeof decided === 'number') return decided;
  const { entry, extras } = decided;
  const { assignment, change, decision, proposal, rollout } = extras;
  const isPlannedNow =
    command.decision === 'approved' &&
    proposal === undefined &&
    tables.entries.get(command.pending).proposal?.options !== undefined;
  const plan = isPlannedNow ? command.rollout : rollout?.step === 'start' ? rollout.plan : undefined;
  if (change !== undefined) checkChange(tables, entry.author, change, plan, command.pending);
  else {
    if (assignment !== undefined && plan === undefined)
      checkMovedAgainstRollouts(tables, nodesIn(entry.scope), assignment.to);
    checkEntry(tables, entry, (assignment ?? plan) !== undefined);
    if (assignment !== undefined)
      for (const id of nodesIn(entry.scope)) checkApprovedMove(tables, id, assignment, command.pending);
  }
  const result = merged(tables, entry, extras, command.pending);
  if (!isPlannedNow || (plan ?? rollout) === undefined)
    return change === undefined ? { ...result, entry: wholeEntry(tables, result.entry) } : result;
  if (plan === undefined) return asCommit(result);
  if (rollout !== undefined)
    return { ...result, extras: { ...result.extras, rollout: { plan, step: 'start' } } };
  const start = startOf(tables, result, plan);
  checkChange(tables, entry.author, start.change, plan, command.pending);
  const started = entryOfChange({ ...start, change: parseChange(start.change) });
  return { ...result, ...started, extras: { ...started.extras, ...(decision && { decision }) } };
}

/** Turns the start of a rollout into a commit. Outside of a rollout, only an ordinary entry can have a TTL. */
function asCommit({ entry, extras: { rollout: _, ...extras }, ...others }: Merged): Merged {
  const commit = { ...entry, entry_type: 'Commit' } as const;
  if (entry.ttl_seconds === null) return { ...others, entry: commit, extras };
  const { scope, state_delta } = temporaryPartOf({ ...entry, ...extras });
  const { change: _change, ...ordinary } = extras;
  return { ...others, entry: { ...commit, scope, state_delta }, extras: ordinary };
}

/** Turns a commit into the start of a rollout. */
function startOf(tables: Tables, { entry, extras }: Merged, rollout: RolloutPlan): ChangeToCommit {
  const { author, intent, message, parent, policy_ref, scope } = entry;
  const { assignment } = extras;
  if (assignment?.removed === true) refuse('rollout', 'left out for a removal', rollout);
  const change = assignment
    ? parseChange({ moves: [{ ...assignment, nodes: nodesIn(scope) }] })
    : extras.change;
  if (change !== undefined) {
    const start = undoAsValues({
      author,
      change: { ...change, ...(intent && { intent }) },
      ...(message !== undefined && { message }),
      ...(policy_ref !== null && { policy_ref }),
      rollout,
      type: 'CommitChange',
    });
    return change.undoes === undefined
      ? start
      : { ...start, change: toEnd(stagedUndoSteps(tables, start.change, change.undoes - 1)) };
  }
  if (entry.entry_type !== 'Rollback') return rolloutOfEntry(tables, entry, rollout);
  const after = new Moment(tables, undefined, { ...entry, sequence: entrySeq(tables.entries.length) });
  const start = toEnd(stagedRollbackSteps(new Moment(tables), after, entry, rollout));
  if (typeof start === 'string') throw new JournalStateError('previousChanged', start);
  return { ...start, policy_ref: rollbackReference(parent ?? -1) };
}
