import { omissionOfSysctl } from '@pact-journal/journal-state/internal/items';
import { share, type JoinedFile } from '../joined.ts';
import { GENERATED_MARK, linkTo, textFile } from '../system-file.ts';
import type { Item, ItemsByKey, OmittedItem, Translation } from '../system-file.ts';
import { hasPattern, patternFiles } from './sysctl-patterns.ts';

const PATH = '/etc/sysctl.d/90-pact.conf';
/** The file with the last name wins, and many images link /etc/sysctl.conf as 99-sysctl.conf. */
const READ_LAST = linkTo('90-pact.conf', '/etc/sysctl.d/zz-pact.conf');

/** Translates sysctls. */
export function kernelFiles(items: ItemsByKey): Translation {
  const { lines, leftOut } = linesOf(items);
  return {
    files: lines.length === 0 ? [] : [textFile(PATH, lines), READ_LAST, ...patternFiles(hasPattern(lines))],
    leftOut,
  };
}

function linesOf(items: Iterable<readonly [string, Item]>): {
  readonly lines: readonly string[];
  readonly leftOut: readonly OmittedItem[];
} {
  const lines: string[] = [];
  const leftOut: OmittedItem[] = [];
  for (const [key, { value }] of items) {
    const reason = omissionOfSysctl(key, value);
    // With `-`, a parameter that this kernel does not have, or that is read-only, does not fail the whole service.
    if (reason === undefined) lines.push(`-${key} = ${value ?? ''}`);
    else leftOut.push({ kind: 'kernel', key, reason });
  }
  return { lines, leftOut };
}

export interface FilledSysctls extends Translation {
  readonly joined: readonly JoinedFile[];
}

const MARK = Buffer.from(`${GENERATED_MARK}\n`);

/** The same file as from `kernelFiles`, with gaps for the keys whose values differ between nodes. */
export interface SysctlTemplate {
  /** The text before each gap, and after the last one. */
  readonly pieces: readonly Uint8Array[];
  readonly gaps: readonly string[];
  readonly leftOut: readonly OmittedItem[];
  readonly hasPatterns: boolean;
  readonly sizeBytes: number;
}

export function sysctlTemplate(items: ItemsByKey, own: ItemsByKey): SysctlTemplate {
  const gaps: string[] = [];
  const stretches: (readonly [string, Item])[][] = [[]];
  for (const entry of items) {
    if (own.has(entry[0])) {
      gaps.push(entry[0]);
      stretches.push([]);
    } else stretches.at(-1)?.push(entry);
  }
  const translated = stretches.map(linesOf);
  const pieces = translated.map(({ lines }) => share(bytesOf(lines)));
  const sizeBytes = pieces.reduce((size, { length }) => size + length, 0);
  const hasPatterns = translated.some(({ lines }) => hasPattern(lines));
  return { pieces, gaps, hasPatterns, leftOut: translated.flatMap(({ leftOut }) => leftOut), sizeBytes };
}

export function fillSysctls(template: SysctlTemplate, own: ItemsByKey | undefined): FilledSysctls {
  const leftOut = [...template.leftOut];
  let { hasPatterns } = template;
  // The copy of a template in another process has lost its marks.
  const pieces = template.pieces.map(share).flatMap((piece, at) => {
    const key = template.gaps[at];
    if (key === undefined) return [piece];
    const gap = linesOf([[key, own?.get(key) ?? { value: null }]]);
    leftOut.push(...gap.leftOut);
    hasPatterns ||= hasPattern(gap.lines);
    return [piece, bytesOf(gap.lines)];
  });
  if (pieces.every(({ length }) => length === 0)) return { joined: [], files: [], leftOut };
  return {
    joined: [{ path: PATH, mode: 0o644, pieces: [MARK, ...pieces] }],
    files: [READ_LAST, ...patternFiles(hasPatterns)],
    leftOut,
  };
}

const bytesOf = (lines: readonly string[]): Uint8Array =>
  Buffer.from(lines.map((line) => `${line}\n`).join(''));
