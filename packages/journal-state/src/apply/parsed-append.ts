/** Lets the leader parse and encode an entry once, from the request to the hash chain. */
import { parseNewEntry } from '../parse/entry.ts';
import { newEntryJson, partsOf, type EntryParts } from '../parse/entry-json.ts';
import type { JournalCommand, NewConfigEntry } from '../types.ts';
import { appendChecked } from './previous.ts';

type AppendEntry = Extract<JournalCommand, { readonly type: 'AppendEntry' }>;

/** The canonical JSON of a command, and of its entry. */
export interface AppendJson {
  readonly command: string;
  readonly entry: EntryParts;
}

/** `plain` treats `previous` as a note, `checked` as a condition. `replacing` also unsets the other keys of the scope. */
type AppendMode = 'plain' | 'checked' | 'replacing';

/**
 * A command that comes straight from the parser, so `parseCommand` returns it as it is. A follower must get an equal command from
 * its JSON, or the members' states would differ. So never change it. A copy is a plain object, which is parsed again.
 */
export class ParsedAppend implements AppendEntry {
  declare readonly check_previous?: true;
  declare readonly entry: NewConfigEntry;
  declare readonly replace?: true;
  declare readonly type: 'AppendEntry';
  #json: AppendJson | undefined;

  /** Sets the fields in canonical order. */
  private constructor(entry: NewConfigEntry, mode: AppendMode) {
    if (mode !== 'plain' && appendChecked(entry).check_previous === true) this.check_previous = true;
    this.entry = entry;
    if (mode === 'replacing') this.replace = true;
    this.type = 'AppendEntry';
  }

  /** Parses an entry, and returns its command. @throws JournalStateError like `parseNewEntry` */
  static parse(json: unknown, mode: AppendMode): AppendEntry {
    const command = new ParsedAppend(parseNewEntry(json, 'entry'), mode);
    // A mount gets its `previous` from `previous_spec`. A second parse refuses that result if it has `if_missing`.
    const isStable = command.entry.state_delta?.mounts.some(({ if_missing }) => if_missing) !== true;
    return isStable ? command : Object.assign({}, command);
  }

  /** Encodes a command in its normal form. A `ParsedAppend` keeps the result. */
  static jsonOf(command: AppendEntry): AppendJson {
    return #json in command ? (command.#json ??= encode(command)) : encode(command);
  }
}

function encode(command: AppendEntry): AppendJson {
  const entry = partsOf(command.entry);
  const field = `"entry":${newEntryJson(command.entry, entry)}`;
  // Most commands have no options.
  if (Object.keys(command).length === 2) return { command: `{${field},"type":"AppendEntry"}`, entry };
  const { check_previous, entry: _encoded, ...laterFields } = command;
  const start = check_previous === true ? '{"check_previous":true,' : '{';
  return { command: `${start}${field},${JSON.stringify(laterFields).slice(1)}`, entry };
}
