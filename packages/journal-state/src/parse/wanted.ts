/** Parses the record of everything that a site declares. */
import type { Change } from '../types.ts';
import { parseChange } from './change.ts';
import { refuse } from './fields.ts';

/** UTF-8 bytes. The record fits into an entry even if each character needs an escape. */
export const WANTED_SIZE_BYTES_MAX: number = 1.5 * 1024 * 1024;

/** Returns the site as one change, or undefined if it was too large. @throws JournalStateError */
export function wantedIn(text = '', path = 'wanted'): Change | undefined {
  if (text === '') return undefined;
  if (text === '{}') return { groups: [], moves: [], values: [] };
  try {
    return parseChange(JSON.parse(text), path);
  } catch (error) {
    if (error instanceof SyntaxError) refuse(path, 'a change as JSON', text);
    throw error;
  }
}
