import { findRequest, isSameCommand, requestOf } from '../apply/requests.ts';
import { withStoredSpellings } from '../apply/spelling.ts';
import type { Tables } from '../tables/tables.ts';
import type { CommandEnvelope, NewConfigEntry } from '../types.ts';

/** What a leader needs to write commands for older members. @internal */
export class LevelQueries {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The newest version of the rules that the journal has applied. Versions 1 and 2 count as 3. */
  get applied(): number {
    return this.#tables.featureLevel;
  }

  /** Returns the entry with each key as the journal has stored it, such as `sshd` for `sshd.service`. */
  withStoredSpellings(entry: NewConfigEntry): NewConfigEntry {
    return withStoredSpellings(this.#tables, entry);
  }

  /** Returns true if the request ID is stored, and does not belong to a different command. */
  isRepeat(envelope: CommandEnvelope): boolean {
    const request = requestOf({ ...envelope }, envelope.command);
    const first = request && findRequest(this.#tables, request, envelope.command);
    return request !== undefined && first !== undefined && isSameCommand(request, first);
  }
}
