/** Asks the server what a change does, and prints it as text or as Markdown. */
import type { JournalClient } from '@pact-journal/journal-client';
import {
  effectWords,
  wantedContents,
  type StoredItem,
  type Effect,
  type EffectLine,
  type Wording,
} from '@pact-journal/journal-state/internal/effect';
import type { MissingFile } from '@pact-journal/site-config/internal/files';
import { markSpaces, visibleText } from '@pact-journal/site-config/internal/text';
import type { CliContext } from '../context.ts';
import { isRecord } from '../errors.ts';
import type { Output } from './output.ts';

export type DescribedChange = Omit<Parameters<JournalClient['changes']['effect']>[0], 'contents'>;

/** The contents in one request. The server names the files whose content is missing. */
const SENT_BYTES_MAX = 8 * 1024 * 1024;
/** PERMISSION_DENIED and RESOURCE_EXHAUSTED: some people can commit what they cannot read, and a plan can exceed a request. */
const NOT_DESCRIBED: readonly unknown[] = [7, 8];

export const WHOLE: Wording = { mark: markSpaces };
export const SHORT: Wording = { ...WHOLE, limits: { items: 20, lines: 100, hint: '--full' } };

/** Returns the contents for a request. It never includes a secret. */
export function sentContents(
  files: readonly MissingFile[] = [],
): NonNullable<Parameters<JournalClient['changes']['effect']>[0]['contents']> {
  let room = SENT_BYTES_MAX;
  return files
    .toSorted((a, b) => a.content.length - b.content.length)
    .map(({ hash, content, secret = false }) => {
      const isSent = !secret && (room -= content.length) >= 0;
      return { hash, secret, content: isSent ? Buffer.from(content) : undefined };
    });
}

/** Returns undefined if the change is too large, or the caller cannot read it. */
export async function effectOf(
  journal: JournalClient,
  subject: DescribedChange,
  files?: readonly MissingFile[],
): Promise<Effect | undefined> {
  try {
    return await journal.changes.effect({ ...subject, contents: sentContents(files) });
  } catch (error) {
    if (isRecord(error) && NOT_DESCRIBED.includes(error['grpcCode'])) return undefined;
    throw error;
  }
}

/** Prints what the policy makes of the declared packages. The change can be committed already, so this never fails. */
export async function notePackagePolicy(
  { globals, out }: CliContext,
  journal: JournalClient,
  subject: DescribedChange,
): Promise<void> {
  const effect = globals.json ? undefined : await effectOf(journal, subject).catch(() => undefined);
  for (const { topic, text, nodes } of effect?.notes ?? [])
    if (topic === 'policy') out.note(nodes === '' ? text : `${nodes}: ${text}`);
}

/** Returns the wording with the values of the variables and the fields of the accounts among the items. */
export async function wordingFor(
  out: Output,
  items: readonly StoredItem[],
  wording = WHOLE,
): Promise<Wording> {
  await out.contents.load(wantedContents(items));
  return { ...wording, contents: out.contents.texts };
}

export const itemsOfEffect = (effect: Effect | undefined): Effect['parts'][number]['items'] =>
  effect?.parts.flatMap(({ items }) => items) ?? [];

/** `indent` is in levels. */
export function printLines(out: Output, lines: readonly EffectLine[], indent = 0): void {
  const { bold, dim, green, red, yellow } = out.colors;
  const styles = { added: green, changed: yellow, kind: bold, plain: String, quiet: dim, removed: red };
  for (const { depth, style, text } of lines) out.line('  '.repeat(indent + depth) + styles[style](text));
}

/** Returns false if there was nothing to print. */
export async function printEffect(
  out: Output,
  effect: Effect,
  wording = WHOLE,
  indent = 0,
): Promise<boolean> {
  const sections = effectWords(effect, await wordingFor(out, itemsOfEffect(effect), wording));
  for (const { title, lines } of sections) {
    if (title !== undefined) out.line(`${'  '.repeat(indent)}${title}:`);
    printLines(out, lines, indent);
  }
  return sections.length > 0;
}

/** Text from users appears only in code, behind more backticks than it contains. So it cannot become a link, a mention or HTML. */
export async function printMarkdown(
  out: Output,
  effect: Effect | undefined,
  notes: readonly string[],
): Promise<void> {
  const sections = [
    ...(effect === undefined ? [] : effectWords(effect, await wordingFor(out, itemsOfEffect(effect)))),
    ...(notes.length === 0
      ? []
      : [{ lines: notes.map((text) => ({ depth: 0, style: 'plain', text }) as const) }]),
  ];
  out.raw('### Planned change\n');
  for (const section of sections) {
    const title = 'title' in section ? visibleText(section.title) : undefined;
    if (title !== undefined) out.raw(`\n${ticksFor(title, 1)} ${title} ${ticksFor(title, 1)}\n`);
    const text = section.lines.map((line) => out.printable(diffLine(line))).join('\n');
    out.raw(`\n${ticksFor(text, 3)}diff\n${text}\n${ticksFor(text, 3)}\n`);
  }
}

/** The first column decides the color. */
function diffLine({ depth, style, text }: EffectLine): string {
  if (depth === 2) return /^[-+]/u.test(text) ? `${text.charAt(0)}   ${text.slice(1)}` : `   ${text}`;
  return style === 'changed' ? `! ${text.replace(/^~ /u, '')}` : text;
}

function ticksFor(text: string, least: number): string {
  let count = least;
  for (const [run] of text.matchAll(/`+/gu)) count = Math.max(count, run.length + 1);
  return '`'.repeat(count);
}
