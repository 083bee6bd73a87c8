/** Finds values that no program on a node can use. Unlike items that are only left out, they are mistakes. */
import { inheritedValue, isAttributes, type DeltaItem, type DeltaKind } from '@pact-journal/journal-state';
import { problemOfInterface } from './kinds/network.ts';
import { problemOfService } from './kinds/services.ts';

/** Returns the field, what is wrong, and an example. Returns undefined if the item is well-formed. */
export function problemOfItem(kind: DeltaKind, { action, key, value }: DeltaItem): string | undefined {
  if (value === null || action === 'Remove' || action === 'Unset') return undefined;
  if (kind === 'services') return problemOfService(value);
  return kind === 'network'
    ? problemOfInterface(key, isAttributes(value) ? inheritedValue(value, null) : value)
    : undefined;
}
