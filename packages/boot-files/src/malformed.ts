/** Finds values that no program on a node can use. Unlike items that are only left out, they are mistakes. */
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import { problemOfService } from './kinds/services.ts';
import { problemOfInterface } from './network/attributes.ts';

/** Returns the field, what is wrong, and an example. Returns undefined if the item is well-formed. */
export function problemOfItem(kind: DeltaKind, { action, value }: DeltaItem): string | undefined {
  if (value === null || action === 'Remove' || action === 'Unset') return undefined;
  if (kind === 'services') return problemOfService(value);
  return kind === 'network' ? problemOfInterface(value) : undefined;
}
