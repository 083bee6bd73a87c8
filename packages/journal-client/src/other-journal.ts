import type { Metadata } from '@grpc/grpc-js';
import * as reads from '@pact-journal/journal-proto/internal/reads';
import type { ResolvedClientOptions } from './options.ts';

/** Calls `onOtherJournal` if the response to a write names members with another journal. */
export function noteOtherJournal(options: ResolvedClientOptions, endpoint: string, response: Metadata): void {
  const [memberIds] = response.get(reads.OTHER_JOURNAL_KEY);
  if (memberIds !== undefined) options.onOtherJournal(endpoint, String(memberIds).split(','));
}
