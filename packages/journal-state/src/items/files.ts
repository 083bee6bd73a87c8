/** The rules for a declared file, and for the contents of the paths that nodes parse. */
import { TOO_DEEP, tooDeepAt } from '../nesting.ts';
import type { DeltaItem, FileSpec } from '../types.ts';
import type { EffectiveItem } from '../view.ts';
import { accountAt, isPasswordHash, PASSWORDS, problemOfAccountFile } from './accounts.ts';
import { isSystemFolder } from './paths.ts';
import { problemOfSlurmSettings, SLURM_PATH } from './slurm.ts';
import { problemOfSysusers, SYSUSERS_PATH } from './sysusers.ts';
import { textIn } from './text.ts';
import { parseUpdates, UPDATES_PATH } from './updates.ts';

export const fileSpecOf = ({ spec }: Pick<EffectiveItem, 'value' | 'spec'>): FileSpec =>
  spec !== undefined && !('fs_type' in spec) ? spec : {};

/** Other agents record other hashes than the journal's own. A capture has none for a file that it cannot read. */
const ANY_HASH = /^(?:(?:sha|md|blake|xxh|crc)[\w-]*:\S*|[\da-f]*)$/iu;

/** The message does not quote the value, which can be the text of a secret. */
export function mistakeInFile(item: DeltaItem): string | undefined {
  const { key, value } = item;
  const { after = '', before = '', purge, replaces = [] } = fileSpecOf(item);
  if (!key.startsWith('/')) return 'expected an absolute path, such as /etc/motd';
  if (!ANY_HASH.test(value ?? ''))
    return 'expected the hash of a content, not its text: use the hash from storeContent() in a program, --content TEXT in a command, or { content = "TEXT" } in a file';
  if (purge === true && (key === '/' || isSystemFolder(key)))
    return 'purge: the system needs the files in this folder';
  return [after, before, ...replaces].filter(Boolean).map(problemOfPattern).find(Boolean);
}

export function problemOfPattern(source: string): string | undefined {
  // JavaScript accepts these forms of grep and Python, and reads them as plain letters.
  const foreign = /\[:[a-z]+:\]|\\[AZzh]/u.exec(source.replaceAll('\\\\', ''))?.[0];
  if (foreign !== undefined)
    return `a regular expression of JavaScript has no ${foreign}: use ^, $, \\s, \\d or \\w`;
  try {
    return void new RegExp(source);
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** Returns what is wrong with a content, or undefined. */
export type ContentRule = (content: Uint8Array) => string | undefined;

/** Returns the rule for a content that is no template, or undefined if the path can have any content. */
export function contentRuleOf(path: string): ContentRule | undefined {
  if (path === UPDATES_PATH) return problemOfUpdates;
  if (path === SLURM_PATH) return (content) => problemOfSlurmSettings(textIn(content));
  if (path.startsWith(PASSWORDS)) return problemOfPassword;
  if (SYSUSERS_PATH.test(path) && path.endsWith('.conf'))
    return (content) => problemOfSysusers(textIn(content));
  return accountAt(path) && ((content) => problemOfAccountFile(path, content));
}

const problemOfPassword: ContentRule = (content) =>
  isPasswordHash(textIn(content).trim())
    ? undefined
    : 'expected the hash of a password, as "openssl passwd -6" prints it';

function problemOfUpdates(content: Uint8Array): string | undefined {
  try {
    return void parseUpdates(textIn(content));
  } catch (error) {
    return `${error instanceof Error ? error.message : String(error)}: use "pact-journal updates adopt"`;
  }
}

const DATA_VALUES_MAX = 500_000;
const [COMMA, BRACKET, BRACE] = [0x2c, 0x5b, 0x7b];

/** Returns why a new variable is too large or too deep. */
export const excessOfData = (content: Uint8Array): string | undefined =>
  tooDeepAt(content) === undefined ? excessOfValues(content) : `the JSON ${TOO_DEEP}`;

/** The parser for JSON cannot pause. */
export function excessOfValues(content: Uint8Array): string | undefined {
  let count = 0;
  for (let at = 0; at < content.length && count <= DATA_VALUES_MAX; at += 1)
    if (content[at] === COMMA || content[at] === BRACKET || content[at] === BRACE) count += 1;
  if (count <= DATA_VALUES_MAX) return undefined;
  return `the JSON has more than ${String(DATA_VALUES_MAX)} commas and opening brackets: split it into several variables`;
}

export function problemOfJson(content: Uint8Array): string | undefined {
  const excess = excessOfData(content);
  if (excess !== undefined) return excess;
  try {
    return void JSON.parse(textIn(content).trim());
  } catch {
    return 'expected JSON, such as ["a", "b"]';
  }
}
