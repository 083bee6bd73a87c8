/** Lists where a change declares contents, so that `Secrecy` can find the secrets that they replace. */
import type { ChangePart } from '../parse/change-parts.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { type LayerScope, scopeKey } from '../parse/scope.ts';
import type { Change } from '../types.ts';

/** @internal */
export interface FileTarget {
  readonly path: string;
  readonly hash: string;
  /** The declaring scope, such as `node/n1`, and then those that the same change makes it override. Empty if it is unknown. */
  readonly scopes: readonly string[];
}

/** @internal */
export interface FilePlan extends Partial<Pick<Change, 'groups' | 'moves'>> {
  readonly parts: readonly ChangePart[];
}

/** Returns one target per scope and wanted file. @internal */
export function fileTargets(plan: FilePlan, isWanted: (path: string, hash: string) => boolean): FileTarget[] {
  const targets: FileTarget[] = [];
  let joined: ReadonlyMap<string, ReadonlySet<string>> | undefined;
  for (const { scope, delta } of plan.parts)
    for (const { action, key, value: hash } of delta.files) {
      if (hash === null || (action !== 'Add' && action !== 'Modify')) continue;
      const path = canonicalKey('files', key);
      if (!isWanted(path, hash)) continue;
      joined ??= joinedScopes(plan);
      const own = scopeKey(scope);
      targets.push({ path, hash, scopes: [own, ...(joined.get(own) ?? [])] });
    }
  return targets;
}

/** Maps nodes and groups to the scopes that they begin to override. */
function joinedScopes({ groups = [], moves = [] }: FilePlan): ReadonlyMap<string, ReadonlySet<string>> {
  const joined = new Map<string, Set<string>>();
  const join = (scope: LayerScope, other: LayerScope): void => {
    joined.set(scopeKey(scope), (joined.get(scopeKey(scope)) ?? new Set<string>()).add(scopeKey(other)));
  };
  const moved = new Map<string, LayerScope>();
  for (const { nodes, to } of moves)
    if (to !== null) for (const Node of nodes) moved.set(Node, { VCluster: to });
  for (const [Node, vcluster] of moved) join({ Node }, vcluster);
  for (const { name: Group, nodes } of groups)
    for (const Node of nodes ?? []) {
      join({ Node }, { Group });
      join({ Group }, moved.get(Node) ?? { Node });
    }
  return joined;
}

/** The opposite of `scopeKey`. Any other text is the global scope. */
export function scopeOfKey(key: string): LayerScope {
  const name = key.slice(key.indexOf('/') + 1);
  if (key.startsWith('node/')) return { Node: name };
  if (key.startsWith('group/')) return { Group: name };
  return key.startsWith('vcluster/') ? { VCluster: name } : 'Global';
}
