/** The step `acknowledge`: a person accepts that a change is not in effect, or `apply` records a site. It changes no configuration. */
import { JournalStateError } from '../errors.ts';
import { RULES_FOR_OPEN_REMOVALS } from '../parse/rules.ts';
import type { Tables } from '../tables/tables.ts';
import { appendSpecial, type Appended } from './append.ts';
import { checkHistory } from './quota.ts';
import { NOTE, type StepRollout } from './rollout.ts';

/** Returns true if an entry is a request or the start of a rollout, and that has ended without a commit. */
export function hasFailed(tables: Tables, sequence: number): boolean {
  const { approvals, entries, rollouts } = tables;
  const [decided, record] = [approvals.decidedBy(sequence), rollouts.all.get(sequence)];
  if (decided !== undefined)
    return entries.get(decided).decision?.outcome !== 'approved' || hasFailed(tables, decided);
  return record?.end !== undefined && entries.get(record.end).rollout?.step === 'undo';
}

/**
 * The named entry must contain the whole change, because the author's rights are checked against it. From version 17 on, the leader checks
 * that there is something to acknowledge. @throws JournalStateError
 */
export function checkAcknowledgement(
  tables: Tables,
  { author, rollout: { id, wanted, revision = wanted } }: StepRollout,
): void {
  checkHistory(tables, author);
  const isValid =
    id < tables.entries.length &&
    (revision === undefined
      ? tables.rules >= RULES_FOR_OPEN_REMOVALS || hasFailed(tables, id)
      : tables.entries.get(id).policy_ref?.startsWith('site:') === true);
  if (isValid) return;
  const expected =
    revision === undefined ? 'a change that has ended without its commit' : 'a revision of a site';
  throw new JournalStateError(
    'rolloutChanged',
    `${String(id)} is not ${expected}: see "pact-journal log --changes"`,
  );
}

export function acknowledge(tables: Tables, command: StepRollout): Appended {
  checkAcknowledgement(tables, command);
  const { author, rollout } = command;
  const { id, reason, wanted, revision = wanted } = rollout;
  const message =
    revision === undefined
      ? `acknowledges change ${String(id)}${reason ? `: ${reason}` : ''}`
      : `records what the site of change ${String(id)} declares`;
  return appendSpecial(tables, { ...NOTE, author, message }, { rollout });
}
