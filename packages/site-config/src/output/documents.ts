/** Writes configuration in the formats that `input/formats.ts` reads. */
import { CHECK_OPTION } from '@pact-journal/boot-files/internal/translation';
import type { DeltaItem, DeltaKind, StateDelta } from '@pact-journal/journal-state';
import { stringify } from 'smol-toml';
import { Document, visit } from 'yaml';
import { visibleJson } from './visible.ts';
import { sameItem } from '../input/configuration.ts';
import { deltaOfDocument } from '../input/delta-input.ts';
import { parseFormat, type Format } from '../input/formats.ts';

/** Formats with a table per kind. */
export type DocumentFormat = Exclude<Format, 'sysctl' | 'fstab'>;

/** The only kind that each of the other formats contains. */
export const LINE_FORMATS = { sysctl: 'kernel', fstab: 'mounts' } as const satisfies Record<
  Exclude<Format, DocumentFormat>,
  DeltaKind
>;

/** Writes a document. Control characters in its texts are escaped, so it is safe for a terminal. */
export function writeDocument(document: Readonly<Record<string, unknown>>, format: DocumentFormat): string {
  switch (format) {
    case 'json':
      return visibleJson(`${JSON.stringify(document, null, 2)}\n`);
    case 'toml':
      return visibleJson(`${stringify(document).trimEnd()}\n`);
    case 'yaml':
      return visibleJson(writeYaml(document));
  }
}

function writeYaml(value: object): string {
  const document = new Document(value);
  visit(document, {
    Scalar: (_key, node) => {
      // Only quoted text can contain escape sequences.
      if (typeof node.value === 'string' && visibleJson(node.value) !== node.value)
        node.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0 });
}

export interface WrittenLines {
  readonly text: string;
  /** Keys of the format's kind that it cannot contain, for example those with line breaks. */
  readonly omitted: readonly string[];
}

/** Writes one line per item. */
export function writeLines(delta: StateDelta, format: keyof typeof LINE_FORMATS): WrittenLines {
  const kind = LINE_FORMATS[format];
  const lines: string[] = [];
  const omitted: string[] = [];
  for (const declared of delta[kind]) {
    const item = format === 'fstab' ? withSwapKey(withReadOnlyOption(declared)) : declared;
    const line = format === 'sysctl' ? `${item.key} = ${item.value ?? ''}` : fstabLine(item);
    if (isReadBack(item, line, format)) lines.push(line);
    else omitted.push(declared.key);
  }
  return { text: lines.map((line) => `${line}\n`).join(''), omitted };
}

function isReadBack(item: DeltaItem, line: string, format: keyof typeof LINE_FORMATS): boolean {
  if (visibleJson(line) !== line || line.includes('\n')) return false;
  try {
    const read = deltaOfDocument(parseFormat({ name: format, text: line }, format, 'a line'), format);
    return read[LINE_FORMATS[format]].some((again) => again.key === item.key && sameItem(item, again));
  } catch {
    return false;
  }
}

/** In fstab(5), only the option `ro` makes a mount read-only. */
function withReadOnlyOption(item: DeltaItem): DeltaItem {
  if (item.spec === undefined || !('source' in item.spec)) return item;
  const options = item.spec.options.split(',').filter((option) => option !== '');
  const isNamed = options.includes('ro');
  if (!isNamed && (!item.spec.read_only || options.includes('rw'))) return item;
  const all = isNamed ? item.spec.options : ['ro', ...options].join(',');
  return { ...item, spec: { ...item.spec, options: all, read_only: true } };
}

/** In fstab(5), swap has no other name than its source. */
const withSwapKey = (item: DeltaItem): DeltaItem =>
  item.spec !== undefined && 'source' in item.spec && item.spec.fs_type === 'swap'
    ? { ...item, key: item.spec.source }
    : item;

/** Omits empty options, because `defaults` would be another value. fstab(5) allows this. */
function fstabLine({ key, value, spec }: DeltaItem): string {
  const { fs_type = '', options = '' } = spec !== undefined && 'source' in spec ? spec : {};
  const isChecked = options.endsWith(`,${CHECK_OPTION}`) && key !== '/' && fs_type !== 'swap';
  const rest = isChecked ? [options.slice(0, options.lastIndexOf(',')), '0', '2'] : [options];
  return [value ?? '', fs_type === 'swap' ? 'none' : key, fs_type, ...rest]
    .filter((field, at) => field !== '' || at < 3)
    .map((field) => field.replace(/[\s\\#]/gu, escapeOctal))
    .join(' ');
}

const escapeOctal = (character: string): string =>
  `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
