/** What a journal declares now, and what a command would change. */
import { canonicalKey, formatScope } from '@pact-journal/journal-state';
import type {
  ComputeNodeId,
  Declaration,
  DeltaKind,
  NodeGroup,
  NodesMove,
  VClusterId,
} from '@pact-journal/journal-state';
import type { ChangePart, PolicyFields } from '@pact-journal/journal-state/internal/commands';

export interface Present {
  readonly declarations: readonly Declaration[];
  readonly assignments: ReadonlyMap<ComputeNodeId, VClusterId | null>;
  readonly groups: readonly NodeGroup[];
}

export const NOTHING_PRESENT: Present = { declarations: [], assignments: new Map(), groups: [] };

export interface Plan {
  readonly moves: readonly NodesMove[];
  readonly groups: readonly NodeGroup[];
  readonly parts: readonly ChangePart[];
  readonly policies?: readonly PolicyFields[];
}

export type PartScope = ChangePart['scope'];

export const scopeOfDeclaration = ({ group, scope }: Declaration): PartScope =>
  group === undefined ? scope : { Group: group };

/** Returns the same text for all spellings of a key. */
export const nameOfKey = (kind: DeltaKind, key: string): string => `${kind} ${canonicalKey(kind, key)}`;

export interface ScopeDeclarations {
  readonly scope: PartScope;
  /** By `nameOfKey`. */
  readonly declared: Map<string, Declaration>;
}

/** Returns the declarations of each scope, by the text of the scope. */
export function byScope(declarations: Iterable<Declaration>): ReadonlyMap<string, ScopeDeclarations> {
  const scopes = new Map<string, ScopeDeclarations>();
  for (const declaration of declarations) {
    const scope = scopeOfDeclaration(declaration);
    const known = scopes.get(formatScope(scope)) ?? { scope, declared: new Map() };
    known.declared.set(nameOfKey(declaration.kind, declaration.item.key), declaration);
    scopes.set(formatScope(scope), known);
  }
  return scopes;
}
