/** Warns of the nodes that do not get an item of a site or a command, and says how to end each override. */
import { foldNames, nodesIn } from '@pact-journal/journal-state';
import { siteKey } from '@pact-journal/journal-state/internal/effect';
import type { Site } from '@pact-journal/site-config/internal/files';
import { overridesOf, type Override, type Plan, type Present } from '@pact-journal/site-config/internal/plan';
import { shellWord } from '@pact-journal/utilities/internal/text';

/** Returns one warning per item and overriding entry. `present` needs the origins of its declarations. */
export function overrideWarnings(present: Present, plan: Plan, site?: Site): readonly string[] {
  const alike = new Map<string, [Override, ...Override[]]>();
  for (const override of overridesOf(present, plan, site)) {
    const { group, item, kind, origin, scope } = override.declaration;
    const place = nodesIn(scope).length > 0 ? 'nodes' : [group, scope];
    const name = JSON.stringify([kind, item.key, origin?.sequence, override.isInPlace, place]);
    if (alike.get(name)?.push(override) === undefined) alike.set(name, [override]);
  }
  return Array.from(alike.values(), (all) =>
    warningOf(all[0], foldNames(all.flatMap(({ nodes }) => nodes).sort())),
  );
}

function warningOf({ declaration, hidesChange, isInPlace }: Override, nodes: string): string {
  const { item, kept, lasting, origin } = declaration;
  const { kind, key } = siteKey({ kind: declaration.kind, key: item.key });
  const entry = origin ? `entry ${String(origin.sequence)} by ${origin.author}` : 'another entry';
  const cause = `${entry}${kept ? ', a rollback,' : ''} overrides it${lasting ? ' until its TTL ends' : ''}`;
  const remedy = isInPlace
    ? 'apply the site with --overwrite'
    : `run "pact-journal unset ${kind} ${shellWord(key)} ${scopeFlag(declaration, nodes)}"`;
  return `${kind} ${key}: ${hidesChange ? 'this change' : 'the site'} has no effect on ${nodes}: ${cause}. To end that, ${remedy}`;
}

function scopeFlag({ group, scope }: Override['declaration'], nodes: string): string {
  if (group !== undefined) return `--group ${shellWord(group)}`;
  if (scope === 'Global') return '--global';
  return 'VCluster' in scope ? `--vcluster ${shellWord(scope.VCluster)}` : `--node ${shellWord(nodes)}`;
}
