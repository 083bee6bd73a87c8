/** Finds values that no program on a node can use. Unlike items that are only left out, they are mistakes. */
import type { DeltaItem, DeltaKind } from '@pact-journal/journal-state';
import { problemOfSysctl } from './kinds/kernel.ts';
import { problemOfMount } from './kinds/mounts.ts';
import { problemOfPackage } from './kinds/packages.ts';
import { problemOfService } from './kinds/services.ts';
import { problemOfInterface } from './network/attributes.ts';

/** Returns the field, what is wrong, and an example. Returns undefined if the item is well-formed. */
export function problemOfItem(kind: DeltaKind, item: DeltaItem): string | undefined {
  const { action, key, value } = item;
  if (kind === 'packages' && action !== 'Unset') return problemOfPackage(key, value ?? '');
  if (value === null || action === 'Remove' || action === 'Unset') return undefined;
  if (kind === 'kernel') return problemOfSysctl(key);
  if (kind === 'mounts') return problemOfMount(item);
  if (kind === 'services') return problemOfService(value);
  return kind === 'network' ? problemOfInterface(value) : undefined;
}
