/** Tells Loki to which change an entry belongs, and which outcome it records. Later entries do not change these fields. */
import { entrySeq, type ConfigEntry, type JournalState } from '@pact-journal/journal-state';
import { toEnd } from '@pact-journal/journal-state/internal/config';
import type { FinalState } from '@pact-journal/journal-state/internal/effect';

export interface ChangeFields {
  readonly change_id?: number | undefined;
  readonly step?: string | undefined;
  readonly outcome?: FinalState;
  /** The principal, because a name can change. */
  readonly change_author?: string;
  readonly change_message?: string;
  readonly site?: string | undefined;
}

/** Truncated lines have these fields too, so they must be short. */
const TEXT_LENGTH_MAX = 300;

const shortened = (text: string): string => text.slice(0, TEXT_LENGTH_MAX).replace(/\p{Surrogate}$/u, '');

/** Returns the step of a rollout that an entry records. A request and the final commit mean what their types say, and are no steps. */
export const stepOf = ({ proposal, rollout }: ConfigEntry): string | undefined =>
  proposal !== undefined || rollout?.step === 'complete' ? undefined : rollout?.step;

export function changeFields(state: JournalState, entry: ConfigEntry): ChangeFields {
  const { changes } = state.review;
  const [id, outcome] = [changes.idOf(entry.sequence), changes.outcomeIn(entry)];
  const fields = { change_id: id, step: stepOf(entry) };
  if (id === undefined || outcome === undefined) return fields;
  const first = (id === entry.sequence ? undefined : state.entry(entrySeq(id))) ?? entry;
  const { message, site } = toEnd(changes.summaryOf(first));
  return {
    ...fields,
    outcome,
    change_author: first.author.principal,
    change_message: shortened(message),
    site: site && shortened(site),
  };
}
