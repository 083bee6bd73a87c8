/** Prints the history of one key: each change with its former value or its diff, and the manual changes on a node. */
import { isDeepStrictEqual } from 'node:util';
import { lineDiff } from '@pact-journal/boot-files/internal/diff';
import { isJournalClientError, type JournalClient } from '@pact-journal/journal-client';
import {
  emptyDelta,
  formatScope,
  nodesIn,
  scopesIn,
  type ConfigEntry,
  type DeltaItem,
  type NamedKey,
  type Scope,
} from '@pact-journal/journal-state';
import { formatChange } from '@pact-journal/journal-state/internal/commands';
import { changeLines, type ItemEffect } from '@pact-journal/journal-state/internal/effect';
import {
  activityOf,
  timelineOf,
  type TimelineRow,
  type ValueInEffect,
} from '@pact-journal/journal-state/internal/history';
import { all } from '../site/present.ts';
import { printLines, wordingFor } from './effect.ts';
import type { Output } from './output.ts';
import { printEntryLine } from './render.ts';
import { printRow } from './timeline.ts';

interface FollowedKey extends NamedKey {
  readonly scope: Scope | undefined;
  readonly limit: number | undefined;
}

type KeyEntry = ConfigEntry & {
  readonly in_effect?: ValueInEffect | null;
  /** Set if only the output of a template has changed. */
  readonly output?: Pick<ItemEffect, 'diff' | 'left_out' | 'note'>;
};

const NOTHING = new Uint8Array();

/** Some roles cannot read this. Any other error would leave a gap in the history. */
function noneIfRefused(error: unknown): readonly never[] {
  if (isJournalClientError(error, 'refused')) return [];
  throw error;
}

/** Returns false if there was nothing to print. */
export async function printHistory(
  out: Output,
  journal: JournalClient,
  followed: FollowedKey,
  entries: AsyncIterable<KeyEntry>,
): Promise<boolean> {
  const { kind, limit } = followed;
  const manual = [...(await manualChanges(out, journal, followed))];
  const isOfNode = nodesIn(followed.scope ?? 'Global').length > 0;
  const ofGroups = new Map<string, DeltaItem>();
  let [isEmpty, hasOnlySource] = [true, false];
  for await (const entry of entries) {
    const earlier = manual.splice(0, manual.findLastIndex(({ time }) => time < entry.timestamp) + 1);
    if (!isEmpty || limit === undefined) for (const row of earlier) printRow(out, row);
    isEmpty = false;
    const [stored] = entry.state_delta?.[kind] ?? [];
    if (stored === undefined) continue;
    const item =
      entry.in_effect === undefined ? await withPrevious(journal, followed, entry, stored, ofGroups) : stored;
    await out.names.load(journal, entry.sequence);
    const [added, modified] = [Number(item.action === 'Add'), Number(item.action === 'Modify')];
    printEntryLine(out, { ...entry, counts: { added, modified, removed: 1 - added - modified } });
    const change = { ...item, kind, ...(kind === 'files' && (entry.output ?? (await diffOf(out, item)))) };
    hasOnlySource ||= 'template' in (item.spec ?? {}) && !(isOfNode && entry.in_effect !== undefined);
    const lines = changeLines(change, await wordingFor(out, [change]));
    printLines(
      out,
      lines.map((line, at) => (at === 0 ? { ...line, text: line.text + originOf(entry) } : line)),
      3,
    );
    out.contents.clear();
  }
  for (const row of manual) printRow(out, row);
  if (hasOnlySource)
    out.note('this is a template: to see the changes of its output too, pass --node NAME without --own');
  return !isEmpty || manual.length > 0;
}

/** What was written to a scope does not say which value it has replaced. */
async function withPrevious(
  journal: JournalClient,
  { kind, key }: NamedKey,
  entry: ConfigEntry,
  item: DeltaItem,
  ofGroups: Map<string, DeltaItem>,
): Promise<DeltaItem> {
  if (entry.change !== undefined) {
    const former = ofGroups.get(formatChange(entry.change));
    ofGroups.set(formatChange(entry.change), item);
    return item.action === 'Unset' || former === undefined
      ? item
      : { ...item, previous: former.value, ...(former.spec && { previous_spec: former.spec }) };
  }
  const [scope] = scopesIn(entry.scope);
  if (item.action === 'Unset' || scope === undefined) return item;
  const [found] = await all(
    journal.search.values({ kind, key, scope, to_sequence: entry.sequence, limit: 1 }),
  ).catch(noneIfRefused);
  const [effect] = found?.sequence === entry.sequence ? (found.state_delta?.[kind] ?? []) : [];
  return effect?.value === item.value ? effect : item;
}

async function diffOf(
  out: Output,
  { action, previous, value }: DeltaItem,
): Promise<Pick<ItemEffect, 'diff' | 'note'>> {
  if (previous === value || (action === 'Modify' && (previous === null || value === null))) return {};
  const known = await out.contents.load([previous ?? [], value ?? []].flat());
  const [from, to] = [previous, value].map((hash) => (hash === null ? NOTHING : known.get(hash)?.content));
  if (from !== undefined && to !== undefined) return lineDiff(from, to);
  const isSecret = [...known.values()].some(({ secret }) => secret === true);
  return {
    note: isSecret
      ? 'secret, so the content is not shown'
      : 'the content is secret, or the journal does not have it',
  };
}

/** Returns the node's reports that the key differs, and its records of that. Some roles cannot read them. */
async function manualChanges(
  out: Output,
  journal: JournalClient,
  { kind, key, scope }: FollowedKey,
): Promise<readonly TimelineRow[]> {
  if (scope === undefined || scope === 'Global' || !('Node' in scope)) return [];
  const name = `${kind} ${key}`;
  const [reports, records] = await Promise.all([
    all(journal.entries({ scope, entry_types: ['DriftDetected'] })).catch(noneIfRefused),
    all(journal.search.operations({ scopes: [scope], text: name })).catch(noneIfRefused),
  ]);
  const itemsIn = (report: ConfigEntry | undefined): readonly DeltaItem[] =>
    report?.state_delta?.[kind].filter((item) => item.key === key) ?? [];
  // A report repeats the differences that last. A node sends the very same report again only if it had none in between.
  const isRepeated = (report: ConfigEntry, former: ConfigEntry | undefined): boolean =>
    isDeepStrictEqual(itemsIn(report), itemsIn(former)) &&
    !isDeepStrictEqual(report.state_delta, former?.state_delta);
  const ofKey = reports
    .filter((report, at) => itemsIn(report).length > 0 && !isRepeated(report, reports[at - 1]))
    .map((report) => ({ ...report, state_delta: { ...emptyDelta(), [kind]: itemsIn(report) } }));
  const own = records.filter((record) =>
    activityOf(record) === 'drift'
      ? record.detail.startsWith(`${name} (`)
      : activityOf(record) === 'repair' && `${record.detail},`.includes(` ${name},`),
  );
  await out.names.load(journal);
  return timelineOf(ofKey, own, { nameOf: out.names.of, nodes: [scope.Node] });
}

/** Says where a value comes from, unless the entry has set it. */
function originOf({ in_effect, sequence }: KeyEntry): string {
  if (in_effect === undefined || in_effect === null || in_effect.set_by === sequence) return '';
  return ` from ${formatScope(in_effect.scope)}, entry ${String(in_effect.set_by)}`;
}
