/** Reads YAML with merge keys and null. Other values keep their spelling: YAML would read 010 as 10 and 23.10 as 23.1. */
import {
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
  type Document,
  type Node,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { NESTING_MAX, TOO_DEEP } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';
import { Unquoted } from './fields/values.ts';
import { NO_BREAK_SPACE, tooDeep, type InputText } from './input.ts';

/** What aliases can add to a document, in characters. Each node of a large site can use the same anchor. */
const ALIASED_SIZE_MAX = 64 * 1024 * 1024;

/** What a value counts for besides its text. */
const VALUE_SIZE = 8;

const KNOWN_TAG = /^(?:!|tag:yaml\.org,2002:(?:str|int|float|bool|null|map|seq|merge))$/u;

/**
 * Parses a document. A configuration has `Unquoted` values, and no tags of other programs. An inventory has only
 * texts, and can have tags such as `!vault`. A function gives each scalar its value, and then tables are `Map`s. Errors name the file.
 */
export function parseYaml(
  { name, text }: InputText,
  purpose: 'configuration' | 'inventory' | ((scalar: Scalar, isKey: boolean) => unknown),
  allowsRepeats = false,
): unknown {
  const lineCounter = new LineCounter();
  // With `uniqueKeys`, the time grows with the square of the number of keys.
  const options = { schema: 'failsafe', merge: true, uniqueKeys: false, lineCounter };
  let document: Document;
  try {
    document = parseDocument(text, options);
  } catch (error) {
    // The parser is recursive, and has no limit.
    throw error instanceof RangeError ? tooDeep(name) : error;
  }
  const refuse = (offset: number | undefined, reason: string): never => {
    throw new SiteConfigError(
      'invalidInput',
      `${name}, line ${String(lineCounter.linePos(offset ?? 0).line)}: ${reason}`,
    );
  };
  checkNesting(document.contents, refuse);
  visit(document, {
    Scalar: (_place, { type, source = '', range }) => {
      if (type === 'PLAIN' && /(?:^-?|:)\u00a0/u.test(source))
        refuse(text.indexOf(NO_BREAK_SPACE.character, range?.[0]), NO_BREAK_SPACE.advice);
    },
  });
  const [problem] = document.errors;
  if (problem !== undefined) refuse(problem.pos[0], problem.message.split(' at line')[0] ?? '');
  const check = (node: Node, isKey: boolean): void => {
    if (typeof purpose === 'function' && /:(?:omap|pairs|set)$/u.test(node.tag ?? ''))
      refuse(node.range?.[0], '!!omap, !!pairs and !!set are not supported: write a list or a table');
    if (purpose !== 'configuration') return;
    if (node.tag !== undefined && !KNOWN_TAG.test(node.tag))
      refuse(node.range?.[0], `the tag ${node.tag} is not supported: write the value itself, in quotes`);
    if (isKey && isCollection(node))
      refuse(node.range?.[0], 'write a text with braces in quotes, such as "{{node.name}}"');
  };
  const unmerged = new Set<YAMLMap>();
  visit(document, {
    Seq: (place, node) => check(node, place === 'key'),
    Map: (place, node) => {
      check(node, place === 'key');
      if (typeof purpose === 'function') unmerged.add(node);
      const key = allowsRepeats ? undefined : repeatedKey(node);
      if (key !== undefined) refuse(key.range?.[0], `the key "${key.source ?? ''}" is repeated: merge both`);
    },
    Scalar: (place, node, ancestors) => {
      check(node, false);
      if (typeof purpose === 'function') {
        if (
          ancestors.some((each) => isCollection(each) && each.tag === '!unsafe') &&
          node.source?.includes('{') === true
        )
          node.tag = '!unsafe';
        if (place !== 'key' || node.source !== '<<') node.value = purpose(node, place === 'key');
        return;
      }
      if (place === 'key' || node.type !== 'PLAIN' || node.tag?.endsWith(':str') === true) return;
      const { source = '' } = node;
      if (/^(?:~|null|Null|NULL)$/u.test(source)) node.value = null;
      else if (purpose === 'configuration' && /^(?:\d*|[Tt]rue|TRUE|[Ff]alse|FALSE)$/u.test(source))
        node.value = new Unquoted(source);
      else node.value = source;
    },
  });
  replaceAliases(document.contents, refuse);
  for (const table of unmerged) mergeAsAnsible(table, unmerged);
  try {
    return document.toJS({ mapAsMap: typeof purpose === 'function' });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new SiteConfigError('invalidInput', `${name}: ${reason}; "<<: *base" needs a table with "&base"`, {
      cause: error,
    });
  }
}

/** Ansible puts the merged keys first, beginning with the last table. */
function mergeAsAnsible(table: YAMLMap, unmerged: Set<YAMLMap>): YAMLMap['items'] {
  if (!unmerged.delete(table)) return table.items;
  const merged: YAMLMap[][] = [];
  const own = table.items.filter(({ key, value }) => {
    if (!isScalar(key) || key.source !== '<<' || key.type !== 'PLAIN') return true;
    const sources = isSeq(value) ? value.items.toReversed() : [value];
    if (!sources.every(isMap)) return true;
    merged.push(sources);
    return false;
  });
  return (table.items = [...merged.flat().flatMap((source) => mergeAsAnsible(source, unmerged)), ...own]);
}

/** An alias counts with the levels of its anchor. */
function checkNesting(root: unknown, refuse: (offset: number | undefined, reason: string) => never): void {
  const anchors = new Map<string, number>();
  const levelsOf = (node: unknown, above: number): number => {
    if (isPair(node)) return Math.max(levelsOf(node.key, above), levelsOf(node.value, above));
    if (!isNode(node)) return 0;
    let levels = isAlias(node) ? (anchors.get(node.source) ?? 0) : Number(isCollection(node));
    if (above + levels > NESTING_MAX) refuse(node.range?.[0], TOO_DEEP);
    for (const item of isCollection(node) ? node.items : [])
      levels = Math.max(levels, 1 + levelsOf(item, above + 1));
    if (node.anchor !== undefined) anchors.set(node.anchor, levels);
    return levels;
  };
  levelsOf(root, 0);
}

/** Replaces each alias by the node of its anchor. The library would search all earlier aliases for each of them. */
function replaceAliases(root: unknown, refuse: (offset: number | undefined, reason: string) => never): void {
  const anchors = new Map<string, { readonly node: Node; size?: number }>();
  let [size, aliasedSize] = [0, 0];
  const replaced = (node: unknown): unknown => {
    if (isPair(node)) Object.assign(node, { key: replaced(node.key), value: replaced(node.value) });
    if (!isNode(node)) return node;
    if (isAlias(node)) {
      const { source, range } = node;
      const anchor = anchors.get(source);
      if (anchor === undefined)
        return refuse(range?.[0], `*${source} needs an earlier table or value with &${source}`);
      if (anchor.size === undefined)
        return refuse(range?.[0], `*${source} is inside its own anchor: move it out of &${source}`);
      size += anchor.size;
      aliasedSize += anchor.size;
      if (aliasedSize > ALIASED_SIZE_MAX)
        refuse(
          range?.[0],
          `the aliases up to here expand to more than ${String(ALIASED_SIZE_MAX)} characters`,
        );
      return anchor.node;
    }
    const [before, anchor]: [number, { readonly node: Node; size?: number }] = [size, { node }];
    if (node.anchor !== undefined) anchors.set(node.anchor, anchor);
    size += VALUE_SIZE + (isScalar(node) ? (node.source?.length ?? 0) : 0);
    if (isCollection(node)) node.items = node.items.map(replaced);
    anchor.size = size - before;
    return node;
  };
  replaced(root);
}

function repeatedKey({ items }: YAMLMap): Scalar | undefined {
  const keys = new Set<unknown>();
  for (const { key } of items) {
    if (!isScalar(key)) continue;
    if (keys.has(key.source)) return key;
    keys.add(key.source);
  }
  return undefined;
}
