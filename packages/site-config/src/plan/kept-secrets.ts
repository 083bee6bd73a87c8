/** Lets a site declare a secret file without its content. */
import type { DeltaItem } from '@pact-journal/journal-state';
import type { ScopeDeclarations } from './present.ts';
import type { WantedScope } from './wanted.ts';

/**
 * Replaces these hashes in `wanted` with the ones that the journal has. A new file gets the content of the other files with its source,
 * if they agree. A missing folder stands for all the files below its path.
 */
export function keepSecrets(
  wanted: ReadonlyMap<string, WantedScope>,
  declaring: ReadonlyMap<string, ScopeDeclarations>,
  hashes: ReadonlySet<string>,
): void {
  const uses = [...wanted].flatMap(([scope, { items }]) =>
    [...items].flatMap(([name, { kind, item }]) =>
      kind === 'files' && hashes.has(item.value ?? '')
        ? [{ name, item, items, declared: declaring.get(scope)?.declared }]
        : [],
    ),
  );
  const shared = new Map<string | null, DeltaItem | undefined>();
  for (const { name, item, declared } of uses) {
    const stored = declared?.get(name)?.item;
    if (stored?.value)
      shared.set(
        item.value,
        !shared.has(item.value) || shared.get(item.value)?.value === stored.value ? stored : undefined,
      );
  }
  for (const { name, item, items, declared } of uses) {
    const keep = (key: string, kept: DeltaItem): void => {
      items.set(key, { kind: 'files', item: kept });
      const present = declared?.get(key);
      // The site must neither adopt a secret that it does not have, nor end its TTL.
      if (present) declared?.set(key, { scope: present.scope, kind: 'files', item: present.item });
    };
    const own = declared?.get(name)?.item;
    const stored = own?.value ? own : shared.get(item.value);
    if (stored !== undefined) {
      keep(name, withContentOf(stored, item));
      continue;
    }
    const below = [...(declared ?? [])].filter(([key]) => key.startsWith(`${name}/`));
    if (below.length === 0) continue;
    if (own === undefined) items.delete(name);
    else keep(name, own);
    for (const [key, each] of below) if (!items.has(key)) keep(key, each.item);
  }
}

/** The syntax of a template follows from its content. */
function withContentOf({ spec = {}, value }: DeltaItem, item: DeltaItem): DeltaItem {
  const isLiquid = 'syntax' in spec && spec.syntax === 'liquid' && 'template' in (item.spec ?? {});
  return { ...item, value, ...(isLiquid && { spec: { syntax: 'liquid', ...item.spec } }) };
}
