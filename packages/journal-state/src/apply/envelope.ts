/** The form of a command in the replicated log. */
import { canonicalJson, decodeUtf8, encodeUtf8 } from '../canonical.ts';
import { JournalStateError } from '../errors.ts';
import { parseAuthorName, parseCaller, parseRequestId, parseRules } from '../parse/command.ts';
import { timestamp } from '../parse/fields.ts';
import { foldLists, unfoldLists } from '../parse/folded-lists.ts';
import { objectOf } from '../parse/object.ts';
import { RULES_FOR_LONG_HISTORIES } from '../parse/rules.ts';
import type { CommandEnvelope } from '../types.ts';
import { parseCommand } from './commands.ts';
import { rulesFor } from './features.ts';
import { ParsedAppend } from './parsed-append.ts';

const envelope = objectOf<CommandEnvelope>({
  author_name: parseAuthorName,
  caller: parseCaller,
  command: parseCommand,
  request_id: parseRequestId,
  rules: (json) => (json === undefined ? undefined : parseRules(json, 0)),
  time: timestamp,
});

/**
 * Parses an envelope. @throws JournalStateError `malformed`, `anonymousAuthor`, `ttlOutOfRange` or `tooLarge`, with the
 * field
 */
export function parseEnvelope(json: unknown): CommandEnvelope {
  return envelope(json, '');
}

/** Encodes a command for the replicated log: one line of JSON in UTF-8. From version 7 of the rules on, lists of nodes are ranges. */
export function encodeCommand(envelope: CommandEnvelope): Uint8Array {
  return encodeUtf8(writeCommand(envelope));
}

/** Returns the text of `encodeCommand`. */
export function writeCommand(envelope: CommandEnvelope): string {
  const { author_name, caller, command, request_id, rules = rulesFor(command), time } = envelope;
  const json =
    command instanceof ParsedAppend ? ParsedAppend.jsonOf(command).command : canonicalJson(command);
  const before = field('author_name', author_name) + field('caller', caller);
  const after = field('request_id', request_id) + field('rules', rules === 0 ? undefined : rules);
  const text = `{${before}"command":${json},${after}"time":${JSON.stringify(time)}}`;
  return rules < RULES_FOR_LONG_HISTORIES ? text : foldLists(text);
}

const field = (name: keyof CommandEnvelope, value: string | number | undefined): string =>
  value === undefined ? '' : `"${name}":${JSON.stringify(value)},`;

/** Decodes the JSON of `encodeCommand` without checking it. @throws JournalStateError `malformed` if it is not JSON */
export function readCommand(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(unfoldLists(decodeUtf8(bytes)));
  } catch (cause) {
    throw new JournalStateError('malformed', 'command: must be JSON in UTF-8', { cause });
  }
}

/** Decodes and checks the bytes of `encodeCommand`. @throws JournalStateError like `parseEnvelope` */
export function decodeCommand(bytes: Uint8Array): CommandEnvelope {
  const command = parseEnvelope(readCommand(bytes));
  return { ...command, rules: command.rules ?? 0 };
}
