/** Sets of nodes that stay ranges. */
import { SIZE_LIMITS } from '../limits.ts';
import type { ComputeNodeId, EntryScope, GroupScope, Scope } from '../types.ts';
import { foldNames } from './fold-names.ts';

/** Names that differ only in a number with at least `width` digits. With `width` 0, it is the single name `before`. @internal */
export interface NameRange {
  readonly before: string;
  readonly after: string;
  readonly first: number;
  readonly last: number;
  readonly width: number;
}

const nameAt = ({ before, after, width }: NameRange, number: number): string =>
  width === 0 ? before : before + String(number).padStart(width, '0') + after;

/** The nodes of a host list in the form of `foldNames`, which has at most one pair of brackets per name. @internal */
export class NodeSet implements Iterable<ComputeNodeId> {
  readonly ranges: readonly NameRange[];
  readonly size: number;

  private constructor(ranges: readonly NameRange[]) {
    this.ranges = ranges;
    this.size = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  }

  /** Returns undefined if the text is not such a list, or has more nodes than one entry can have. */
  static parse(list: string): NodeSet | undefined {
    const ranges: NameRange[] = [];
    const terms = /([^[\],]*)(?:\[([^[\]]+)\]([^[\],]*))?(,|$)/y;
    for (let isLast = false; !isLast;) {
      const [, before = '', numbers, after = '', separator] = terms.exec(list) ?? [];
      if (numbers === undefined && before === '') return undefined;
      if (numbers === undefined) ranges.push({ before, after, first: 0, last: 0, width: 0 });
      for (const range of numbers?.split(',') ?? []) {
        const [, first, last = first] = /^(\d{1,15})(?:-(\d{1,15}))?$/u.exec(range) ?? [];
        if (first === undefined || Number(last) < Number(first)) return undefined;
        ranges.push({ before, after, first: Number(first), last: Number(last), width: first.length });
      }
      isLast = separator === '';
    }
    const set = new NodeSet(ranges);
    return set.size <= SIZE_LIMITS.listedNodes ? set : undefined;
  }

  /** The time depends on the number of ranges, not of nodes. */
  has(name: ComputeNodeId): boolean {
    return this.ranges.some((range) => {
      if (!name.startsWith(range.before)) return false;
      const digits = name.slice(range.before.length, name.length - range.after.length);
      const number = range.width === 0 ? 0 : Number.parseInt(digits, 10);
      return number >= range.first && number <= range.last && nameAt(range, number) === name;
    });
  }

  hasOneOf(names: ReadonlySet<ComputeNodeId>): boolean {
    const isCheaperByName = names.size * this.ranges.length < this.size;
    for (const name of isCheaperByName ? names : this)
      if (isCheaperByName ? this.has(name) : names.has(name)) return true;
    return false;
  }

  /** Returns the longest name of each range. */
  lastNames(): readonly ComputeNodeId[] {
    return this.ranges.map((range) => nameAt(range, range.last));
  }

  *[Symbol.iterator](): Generator<ComputeNodeId, void, undefined> {
    for (const range of this.ranges)
      for (let number = range.first; number <= range.last; number += 1) yield nameAt(range, number);
  }
}

/** Returns true if the name can be a part of a host list. @internal */
export const fitsHostList = (name: string): boolean => !/[[\],]/u.test(name);

/**
 * An operation on several nodes has the scope `{"Node": "list:n[001-512]"}`. Clients compute the hash of an operation from the
 * fields that they know, so with a new field or kind of scope, clients of the previous release would report a broken chain.
 */
const LIST = 'list:';

/** Returns the nodes of an operation on several nodes, or undefined for any other scope. @internal */
export function nodeSetOf(scope: EntryScope | GroupScope): NodeSet | undefined {
  if (scope === 'Global' || !('Node' in scope) || !scope.Node.startsWith(LIST)) return undefined;
  const set = NodeSet.parse(scope.Node.slice(LIST.length));
  return set !== undefined && set.size > 1 ? set : undefined;
}

/** Returns the host list of an operation on several nodes, or undefined for any other scope. @internal */
export const hostListOf = (scope: EntryScope): string | undefined =>
  scope === 'Global' || !('Node' in scope) || nodeSetOf(scope) === undefined
    ? undefined
    : scope.Node.slice(LIST.length);

/**
 * Returns the scope of one operation on all of these nodes, as ranges: `{ Node: 'list:n[001-512]' }`. Such an operation needs
 * feature level 7. Returns undefined if there is no name, or if one of several names contains a comma or a bracket.
 */
export function operationScope(names: Iterable<ComputeNodeId>): Scope | undefined {
  const all = [...new Set(names)];
  const [first] = all;
  if (all.length < 2) return first === undefined ? undefined : { Node: first };
  return all.every(fitsHostList) ? { Node: LIST + foldNames(all) } : undefined;
}
