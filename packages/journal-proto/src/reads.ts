/** The metadata with which a client gets current answers. Boots and subscriptions ignore it. */
import type { Metadata } from '@grpc/grpc-js';

/** In a request: `local` or `linearizable`. Without it, a member answers at once and sends none of the other keys. */
export const MODE_KEY = 'x-pact-read';

/** In a request: `INDEX,ENTRIES`. A member with less must catch up with a majority before it answers. */
export const SEEN_KEY = 'x-pact-seen';

/** In the headers or trailers of a response: a log index that includes everything that was sent so far. */
export const POSITION_KEY = 'x-pact-position';

/** Next to the position: an ID that changes when the journal is restored. Positions and entry numbers are valid only with it. */
export const HISTORY_KEY = 'x-pact-history';

/** Next to the position: the member has no leader. */
export const NO_LEADER_KEY = 'x-pact-no-leader';

/** Next to the position: the IDs of the members that have another journal with the same name, separated by commas. */
export const OTHER_JOURNAL_KEY = 'x-pact-other-journal';

/** In the trailers of a failed call: the member could not get as current as the request requires. */
export const REFUSED_KEY = 'x-pact-not-current';

/** The highest log index, and the highest number of journal entries, that a client has seen. */
export interface Seen {
  readonly index: number;
  readonly entries: number;
}

export const formatSeen = ({ index, entries }: Seen): string => `${String(index)},${String(entries)}`;

/** Returns undefined if the text is malformed. */
export function parseSeen(text: string): Seen | undefined {
  const match = /^(\d{1,16}),(\d{1,16})$/u.exec(text);
  return match === null ? undefined : { index: Number(match[1]), entries: Number(match[2]) };
}

/** Returns undefined if the metadata has no valid position. */
export function positionIn(metadata: Metadata): number | undefined {
  const text = String(metadata.get(POSITION_KEY)[0] ?? '');
  return /^\d{1,16}$/u.test(text) ? Number(text) : undefined;
}

/** The validation code of a call whose `x-pact-follows` names a record of another history. */
export const HISTORY_CHANGED = 'historyChanged';
