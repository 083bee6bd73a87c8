import type { AST } from 'toml-eslint-parser';

/** A key of a file, with the keys above it. The second table of an array has the name `[1]`. */
export interface LocatedKey {
  readonly path: readonly string[];
  readonly line: number;
}

/** Returns all keys in the order of the text. Rejects if the text is not TOML. */
export async function tomlKeysIn(text: string): Promise<readonly LocatedKey[]> {
  const { parseTOML } = await import('toml-eslint-parser');
  return [...tomlKeys(parseTOML(text).body[0].body, [])];
}

function* tomlKeys(
  nodes: readonly (AST.TOMLKeyValue | AST.TOMLTable)[],
  parent: readonly string[],
): Generator<LocatedKey> {
  for (const node of nodes) {
    const path = [...parent];
    for (const key of node.key.keys) {
      path.push(key.type === 'TOMLBare' ? key.name : key.value);
      yield { path: [...path], line: key.loc.start.line };
    }
    if (node.type === 'TOMLTable' && node.kind === 'array') path.push(`[${String(node.resolvedKey.at(-1))}]`);
    if (node.type === 'TOMLTable') yield* tomlKeys(node.body, path);
    else if (node.value.type === 'TOMLInlineTable') yield* tomlKeys(node.value.body, path);
    else if (node.value.type === 'TOMLArray')
      for (const each of node.value.elements)
        if (each.type === 'TOMLValue')
          yield { path: [...path, String(each.value)], line: each.loc.start.line };
  }
}
