/** A journal in memory, and the effects of its changes. */
import { toEnd, type Proposed, type Steps } from '@pact-journal/journal-state/internal/config';
import { createHash } from 'node:crypto';
import type { Effect } from '@pact-journal/journal-state/internal/effect';
import { anIdentity, JournalFixture } from '@pact-journal/journal-state/testing';
import { proposedEffect, storedEffect, type Reader } from '../../src/effect/describe.ts';
import type { ContentToStore, Rights } from '../../src/effect/side.ts';

export const LIQUID = { syntax: 'liquid', template: true } as const;

const EVERYTHING: Rights = { readsEverything: true, readsScope: () => true, readsNode: () => true };

export const hashOf = (content: string | Uint8Array): string =>
  `sha256:${createHash('sha256').update(content).digest('hex')}`;

function* allowed(): Steps<boolean> {
  yield;
  return true;
}

export class Site extends JournalFixture {
  get reader(): Reader {
    return { state: this.journal, rights: EVERYTHING, readsRestored: allowed, isLate: () => false };
  }

  store(content: string | Uint8Array, isSecret = false): string {
    const data = Buffer.from(content).toString('base64');
    this.try({ type: 'StoreContent', author: anIdentity(), data, ...(isSecret && { secret: true }) });
    return hashOf(content);
  }

  proposed(change: Proposed, contents?: ReadonlyMap<string, ContentToStore>): Effect {
    return toEnd(proposedEffect(this.reader, [change], contents));
  }

  stored(sequence: number): Effect {
    const entry = this.journal.entry(sequence);
    if (entry === undefined) throw new Error(`there is no entry ${String(sequence)}`);
    return toEnd(storedEffect(this.reader, entry));
  }
}
