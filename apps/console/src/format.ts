/** Formats values for people. */
import { foldNames } from '../../../packages/journal-state/src/parse/fold-names.ts';
import { hostListOf, nodeSetOf } from '../../../packages/journal-state/src/parse/node-set.ts';
import type { EntryScope } from './answers.ts';

export const count = (value: number): string => value.toLocaleString('en');

/** Formats `1 key` and `1,234 keys`. */
export const counted = (value: number, plural: string): string =>
  `${count(value)} ${value === 1 ? plural.replace(/ies$/u, 'y').replace(/s$/u, '') : plural}`;

const FIRST_WORDS = /^.{0,120}/u;

/** Returns as much of a message's first line as a list has room for. */
export function firstWords(text: string): string {
  const [start = ''] = FIRST_WORDS.exec(text) ?? [];
  return start.length < text.trimEnd().length ? `${start}…` : start;
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function bytes(value: number): string {
  const power = value < 1 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log2(value) / 10));
  const scaled = value / 1024 ** power;
  return `${scaled >= 10 || power === 0 ? scaled.toFixed(0) : scaled.toFixed(1)} ${UNITS[power] ?? ''}`;
}

export function duration(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${ms.toFixed(0)} ms`;
  if (ms < 120_000) return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  if (ms < 7_200_000) return `${(ms / 60_000).toFixed(0)} min`;
  if (ms < 172_800_000) return `${(ms / 3_600_000).toFixed(0)} h`;
  return `${(ms / 86_400_000).toFixed(0)} days`;
}

/** For example `3 min ago`. */
export function ago(time: string): string {
  const ms = Date.now() - Date.parse(time);
  return ms < 1_000 ? 'now' : `${duration(ms)} ago`;
}

/** Local time to the second, in the order of ISO 8601. */
export function clock(time: string): string {
  return new Date(time).toLocaleString('sv').slice(0, 19);
}

export function scopeName(scope: EntryScope): string {
  if (scope === 'Global') return 'global';
  if ('VCluster' in scope) return scope.VCluster;
  const list = 'Node' in scope ? (hostListOf(scope) ?? scope.Node) : foldNames(scope.Nodes);
  const size = 'Node' in scope ? (nodeSetOf(scope)?.size ?? 1) : scope.Nodes.length;
  return size > 1 && list.length > 40 ? counted(size, 'nodes') : list;
}

export function scopeKind(scope: Exclude<EntryScope, 'Global'>): string {
  return 'VCluster' in scope ? 'virtual cluster' : 'node';
}
