/**
 * Completes changes of network interfaces. Their value is a list of attributes such as `mtu=9000 ip=10.0.0.1/22`. A Modify
 * changes only the attributes that it names.
 */
import {
  deltaSize,
  formatScope,
  scopesIn,
  type DeltaItem,
  type EntryScope,
  type GroupScope,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { ChangePart } from '@pact-journal/journal-state/internal/commands';
import { inherits, isAttributes } from '@pact-journal/journal-state/internal/config';
import {
  byScope,
  Draft,
  hasRange,
  mergedInterface,
  nameOfKey,
  spreadRanges,
  storedInterface,
  type PartScope,
  type Present,
} from '@pact-journal/site-config/internal/plan';

const naturally = new Intl.Collator('en', { numeric: true }).compare;

const namesAttributes = ({ action, value }: DeltaItem): boolean =>
  action === 'Modify' && value !== null && isAttributes(value);

/**
 * Returns the delta of each scope. Nodes take the addresses of a range in the order of their numbers. A scope
 * without this interface gets the other attributes from the wider scopes, instead of a copy of them.
 */
export function withWholeInterfaces(
  present: Present,
  scope: EntryScope | GroupScope,
  delta: StateDelta,
): readonly ChangePart[] {
  const scopes: readonly PartScope[] = scope !== 'Global' && 'Group' in scope ? [scope] : scopesIn(scope);
  if (!delta.network.some((item) => namesAttributes(item) || hasRange(item)))
    return scopes.map((each) => ({ scope: each, delta }));
  const declarations = present.declarations.filter(({ kind }) => kind === 'network');
  const [draft, declaring] = [new Draft({ ...present, declarations }, new Map()), byScope(declarations)];
  const items = delta.network.map((item) => spreadRanges(item, scopes.length, ''));
  return scopes
    .toSorted((a, b) => naturally(formatScope(a), formatScope(b)))
    .map((each, at) => {
      const network = items.map((itemAt): DeltaItem => {
        const item = itemAt(at);
        if (!namesAttributes(item)) return item;
        const own = declaring.get(formatScope(each))?.declared.get(nameOfKey('network', item.key))?.item;
        const inEffect =
          (each !== 'Global' && 'Group' in each ? undefined : draft.effectiveItem(each, 'network', item.key))
            ?.value ?? null;
        const isPartial =
          each !== 'Global' && (own === undefined || inherits(own.value) || inherits(item.value));
        const value = storedInterface(
          mergedInterface(isPartial || own !== undefined ? own?.value : inEffect, item.value ?? ''),
          isPartial,
        );
        // The journal refuses the change if `previous` has changed meanwhile.
        return { ...item, value, previous: item.previous ?? inEffect };
      });
      return { scope: each, delta: { ...delta, network } };
    });
}

/** Returns the attributes that a change of one interface names. */
export function namedAttributes(delta: StateDelta): readonly string[] | undefined {
  const [item] = delta.network;
  return item && deltaSize(delta) === 1 && namesAttributes(item)
    ? [...new Set(item.value?.match(/(?<!\S)[\w.-]+(?==)/gu))]
    : undefined;
}
