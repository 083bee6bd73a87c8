/** A plan equals the later difference on the nodes. */
import { FILES, NODES } from '../names.ts';
import { demand, type Ledger } from './ledger.ts';
import { changedKeys, type Views } from './views.ts';

interface Item {
  readonly kind: string;
  readonly key: string;
  readonly value: string | null;
  readonly previous: string | null;
  readonly diff?: readonly string[];
  /** The declaration changes, and the value in effect stays. */
  readonly same_value?: boolean;
}

export interface Effect {
  readonly parts: readonly { readonly nodes?: string; readonly items: readonly Item[] }[];
  readonly omitted?: readonly unknown[];
}

/** The numbers of the nodes have one digit, so a host list is nearly a regular expression. */
const lists = (hosts: string, node: string): boolean =>
  hosts.split(/,(?=[a-z])/u).some((each) => new RegExp(`^${each}$`, 'u').test(node));

const linesOf = (text = ''): readonly string[] => text.split('\n').filter(Boolean);
const isCompared = (key: string): boolean =>
  ['kernel ', 'network ', `files ${FILES}/`].some((start) => key.startsWith(start));

function isTrue(
  { diff, kind, previous, same_value, value }: Item,
  before: string | undefined,
  after: string | undefined,
): boolean {
  if (same_value === true && diff === undefined && kind !== 'files') return before === after;
  if (kind === 'kernel') return previous === (before ?? null) && value === (after ?? null);
  // A template can have the same output as the one that it replaces, and a secret shows no lines.
  if (diff === undefined) return before !== after || kind === 'files' || value === previous;
  const marked = (sign: string): readonly string[] =>
    diff.flatMap((line) => (line.startsWith(sign) ? linesOf(line.slice(1)) : []));
  return (
    [...linesOf(before), ...marked('+')].sort().join('\n') ===
    [...linesOf(after), ...marked('-')].sort().join('\n')
  );
}

export function checkPlan(ledger: Ledger, effect: Effect, before: Views): void {
  for (const node of NODES) {
    const [old, now] = [before.get(node), ledger.present.get(node)];
    if (old?.size === 0 || now?.size === 0) continue;
    const items = effect.parts.flatMap((part) => (lists(part.nodes ?? '', node) ? part.items : []));
    const planned = new Map(items.map((item) => [`${item.kind} ${item.key}`, item]));
    const change = (key: string): string =>
      `${node}: ${key} from ${JSON.stringify(old?.get(key))} to ${JSON.stringify(now?.get(key))}`;
    for (const key of changedKeys(old, now).filter(isCompared))
      demand(planned.has(key), `a plan lacks a change: ${change(key)}`);
    for (const [key, item] of planned)
      if (isCompared(key) && (old?.get(key)?.text.length ?? 0) + (now?.get(key)?.text.length ?? 0) < 10_000)
        demand(
          isTrue(item, old?.get(key)?.text, now?.get(key)?.text),
          `a plan has another change: ${change(key)}, not ${JSON.stringify(item)}`,
        );
  }
  ledger.count('plans');
}
