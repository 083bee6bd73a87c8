/** Combines what two reports of a node know about its past: when it got each version, and which versions had an update. */
import { LRUCache } from 'lru-cache';
import { statusOf, type KeptInventory } from './inventory.ts';
import { fromLines, fromParts, linesIn, nameIn, type PackageLines } from './package-lines.ts';

/** The lines of `NAME VERSION` that a node first reported at this time. */
export type VersionArrival = readonly [atMs: number, lines: PackageLines];

/** Times come from the clock of the journal. */
export interface InventoryRow extends KeptInventory {
  readonly atMs: number;
  /**
   * The oldest comes first. An empty one marks the last report that lacked the lines of the next one, which corrects a member that has
   * missed that report.
   */
  readonly arrivals: readonly VersionArrival[];
}

/** Beyond this, the two oldest arrivals are joined under the later time. */
const ARRIVALS_MAX = 48;
/** Per part of a list: the room for versions that are no longer installed. */
const PAST_LENGTH_MAX = 4_096;

const NO_LINES = fromLines([]);
const hasLines = (list: PackageLines | undefined): boolean => list?.parts.some(Boolean) === true;

/** Equal nodes need the same calculations. */
const results = new LRUCache<string, readonly PackageLines[]>({ max: 200 });

function remembered(
  task: string,
  inputs: readonly PackageLines[],
  calculate: () => readonly PackageLines[],
): readonly PackageLines[] {
  const key = [task, ...inputs.map(({ id }) => id)].join();
  const result = results.get(key) ?? calculate();
  results.set(key, result);
  return result;
}

function lastFitting(lines: Iterable<string>, length: number): readonly string[] {
  let room = length;
  return [...lines]
    .reverse()
    .filter((line) => (room -= line.length + 1) >= 0)
    .reverse();
}

function union(older: PackageLines, newer: PackageLines, length = Infinity): PackageLines {
  if (older.id === newer.id) return newer;
  const joined = (part: string, at: number): string => {
    const recent = new Set(linesIn(part));
    const earlier = linesIn(older.parts[at]).filter((line) => !recent.has(line));
    return [...lastFitting(earlier, length - part.length), ...recent].join('\n');
  };
  return remembered(String(length), [older, newer], () => [fromParts(newer.parts.map(joined))])[0] ?? newer;
}

/** Keeps each installed version in the first list that has it. `keepsLast`: also the last other version of each package. */
function firstMentions(
  lists: readonly PackageLines[],
  installed: PackageLines,
  keepsLast: boolean,
): readonly PackageLines[] {
  const byPart = installed.parts.map((part, at) => {
    const wanted = new Set(linesIn(part));
    const mentions = lists.map(({ parts }) => linesIn(parts[at]));
    const others = keepsLast ? mentions.flat().filter((line) => !wanted.has(line)) : [];
    const last = new Map(others.map((line) => [nameIn(line), line]));
    for (const line of lastFitting(last.values(), PAST_LENGTH_MAX)) wanted.add(line);
    return mentions.map((lines) => lines.filter((line) => wanted.delete(line)).join('\n'));
  });
  return lists.map((_, at) => fromParts(byPart.map((parts) => parts[at] ?? '')));
}

/** Returns the arrivals of `row` without the versions that, as `other` knows, have left the node and come back since. */
function uninterrupted(row: InventoryRow, other: InventoryRow): readonly VersionArrival[] {
  return row.arrivals.map((arrival) => {
    const [atMs, lines] = arrival;
    const [nextMs = Infinity, next] = other.arrivals.find(([ms]) => ms >= atMs) ?? [];
    if (next?.id === lines.id) return arrival;
    const later = other.arrivals.filter(([ms]) => ms > nextMs).map(([, each]) => each);
    if (later.length === 0) return arrival;
    const lists = [...later, lines];
    return [atMs, remembered('rest', lists, () => firstMentions(lists, lines, false)).at(-1) ?? lines];
  });
}

/** Returns the newer report with the past of both. A member can get a report before it gets the node's earlier ones. */
export function combined(older: InventoryRow, newer: InventoryRow): InventoryRow {
  const { imageLacks, system, unknown } = statusOf(newer);
  if (statusOf(older).system !== system && unknown === undefined && statusOf(older).unknown === undefined)
    return newer;
  // A diskless node boots with the versions of its image, and a failed check can lack packages.
  const keepsLast = (imageLacks ?? unknown) !== undefined;
  const lastReport: VersionArrival = [older.atMs, NO_LINES];
  const all = [...uninterrupted(older, newer), ...uninterrupted(newer, older), lastReport].sort(
    ([a], [b]) => a - b,
  );
  const lists = all.map(([, lines]) => lines);
  const kept = hasLines(newer.installed)
    ? remembered(String(keepsLast), [newer.installed, ...lists], () =>
        firstMentions(lists, newer.installed, keepsLast),
      )
    : lists.map((list, at) => (lists.findIndex(({ id }) => id === list.id) === at ? list : undefined));
  const arrivals: VersionArrival[] = [];
  for (const [at, [atMs]] of all.entries()) {
    const lines = kept[at] ?? NO_LINES;
    if (!hasLines(lines)) continue;
    const [beforeMs] = all.findLast(([ms]) => ms < atMs) ?? [];
    if (beforeMs !== undefined && beforeMs > (arrivals.at(-1)?.[0] ?? -1))
      arrivals.push([beforeMs, NO_LINES]);
    arrivals.push([atMs, lines]);
  }
  const oldestKept = arrivals.filter(([, lines]) => hasLines(lines)).at(-ARRIVALS_MAX);
  if (oldestKept !== undefined)
    arrivals.unshift(
      arrivals.splice(0, arrivals.indexOf(oldestKept) + 1).reduce(([, a], [atMs, b]) => [atMs, union(a, b)]),
    );
  return { ...newer, arrivals, outdated: union(older.outdated, newer.outdated, PAST_LENGTH_MAX) };
}
