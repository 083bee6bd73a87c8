/** Reads YAML with merge keys and null. Other values keep their spelling: YAML would read 010 as 10 and 23.10 as 23.1. */
import {
  isCollection,
  isScalar,
  LineCounter,
  parseDocument,
  visit,
  type Node,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { SiteConfigError } from '../errors.ts';
import { Unquoted } from './fields/values.ts';
import type { InputText } from './input.ts';

/** Each node of a large site can use the same anchor. The limit stops aliases that multiply each other. */
const ALIASES_MAX = 200_000;

const KNOWN_TAG = /^(?:!|tag:yaml\.org,2002:(?:str|int|float|bool|null|map|seq|merge))$/u;

/**
 * Parses a document. A configuration has `Unquoted` values, and no tags of other programs. An inventory has only
 * texts, and can have tags such as `!vault`. Errors name the file.
 */
export function parseYaml({ name, text }: InputText, purpose: 'configuration' | 'inventory'): unknown {
  const lineCounter = new LineCounter();
  // With `uniqueKeys`, the time grows with the square of the number of keys.
  const document = parseDocument(text, { schema: 'failsafe', merge: true, uniqueKeys: false, lineCounter });
  const refuse = (offset: number | undefined, reason: string): never => {
    throw new SiteConfigError(
      'invalidInput',
      `${name}, line ${String(lineCounter.linePos(offset ?? 0).line)}: ${reason}`,
    );
  };
  const [problem] = document.errors;
  if (problem !== undefined) refuse(problem.pos[0], problem.message.split(' at line')[0] ?? '');
  const check = (node: Node, isKey: boolean): void => {
    if (purpose === 'inventory') return;
    if (node.tag !== undefined && !KNOWN_TAG.test(node.tag))
      refuse(node.range?.[0], `the tag ${node.tag} is not supported: write the value itself, in quotes`);
    if (isKey && isCollection(node))
      refuse(node.range?.[0], 'write a text with braces in quotes, such as "{{node.name}}"');
  };
  visit(document, {
    Alias: (_place, node, parents) => {
      if (parents.some((parent) => isCollection(parent) && parent.anchor === node.source))
        refuse(node.range?.[0], `*${node.source} is inside its own anchor: move it out of &${node.source}`);
    },
    Seq: (place, node) => check(node, place === 'key'),
    Map: (place, node) => {
      check(node, place === 'key');
      const key = repeatedKey(node);
      if (key !== undefined) refuse(key.range?.[0], `the key "${key.source ?? ''}" is repeated: merge both`);
    },
    Scalar: (place, node) => {
      check(node, false);
      if (place === 'key' || node.type !== 'PLAIN' || node.tag?.endsWith(':str') === true) return;
      const { source = '' } = node;
      if (/^(?:~|null|Null|NULL)$/u.test(source)) node.value = null;
      else if (purpose === 'configuration' && /^(?:\d*|[Tt]rue|TRUE|[Ff]alse|FALSE)$/u.test(source))
        node.value = new Unquoted(source);
      else node.value = source;
    },
  });
  try {
    return document.toJS({ maxAliasCount: ALIASES_MAX });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new SiteConfigError(
      'invalidInput',
      `${name}: ${reason}; "<<: *base" needs an earlier table with "&base"`,
      {
        cause: error,
      },
    );
  }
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
