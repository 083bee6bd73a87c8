/**
 * Tells apart the nodes that take different branches of a template, or get different values from their groups. A node's own value
 * does not count if it is only printed, because each node would then need a test job.
 */

export interface BranchInputs {
  /** The names of the node, its virtual cluster and its groups. */
  readonly names: readonly string[];
  /** Returns the stored text of a variable. */
  readonly variable: (name: string) => string;
  /** Returns true if a variable is declared for the node itself. */
  readonly isOwn: (name: string) => boolean;
}

const TAG = /\{%.*?%\}/gsu;
const OUTPUT = /\{\{.*?\}\}/gsu;
/** After a dot or in quotes, it is a variable of other nodes. */
const VARIABLE = /(?:(?<![\w."'])|\bnode\.)variables\.(\w+)((?:\.\w+)*)/gu;

function fieldOf(text: string, path: string): unknown {
  if (path === '') return text;
  try {
    return path
      .split('.')
      .slice(1)
      .reduce<unknown>((value, name) => Reflect.get(Object(value) as object, name), JSON.parse(text));
  } catch {
    // The variable is missing, or is no table.
    return text;
  }
}

/** Returns what a template reads about a node. */
export function branchesOf(template: string, { isOwn, names, variable }: BranchInputs): readonly unknown[] {
  const valuesIn = (text: string, counts: (name: string) => boolean): readonly unknown[] =>
    [...text.matchAll(VARIABLE)]
      .filter(([, name = '']) => counts(name))
      .map(([, name = '', path = '']) => fieldOf(variable(name), path));
  const branches = (template.match(TAG) ?? []).flatMap((tag) => {
    const words = new Set(/\b(?:node|vcluster)\./u.test(tag) ? tag.match(/[\w-]+/gu) : []);
    return [...valuesIn(tag, () => true), ...names.filter((name) => words.has(name))];
  });
  return [...branches, ...valuesIn(template.match(OUTPUT)?.join(' ') ?? '', (name) => !isOwn(name))];
}
