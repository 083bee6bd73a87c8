/** Parses a change of several scopes. */
import { keysOf } from './change-parts.ts';
import { UINT32_MAX, VALUE_SIZE_BYTES_MAX } from '../limits.ts';
import { DELTA_KINDS } from '../types.ts';
import type { Change, ComputeNodeId, NodeGroup, NodesMove, ScopeChange } from '../types.ts';
import { parseStateDelta } from './delta.ts';
import { entrySeqOrNull, id, integer, isRecord, oneOf, refuse } from './fields.ts';
import { objectOf, orNull, textOf, type Parser } from './object.ts';
import { parseEntryScope, parseNodes, scopeKey } from './scope.ts';
import { parseIntent, parsePolicyFields } from './intent.ts';

/** Host lists contain the names of groups. */
export function parseGroupName(json: unknown, path: string): string {
  const name = id(json, path);
  return /^[^\s,@[\]]+$/u.test(name)
    ? name
    : refuse(path, 'a name without spaces, commas, brackets and @', json);
}

/** Parses a sorted list of at least one node. */
export const parseMembers = (json: unknown, path: string): readonly ComputeNodeId[] =>
  Array.isArray(json) && json.length === 1 ? [id(json[0], `${path}[0]`)] : parseNodes(json, path);

const listOf =
  <Item>(parse: Parser<Item>): Parser<readonly Item[]> =>
  (json = [], path) =>
    Array.isArray(json)
      ? json.map((item: unknown, at) => parse(item, `${path}[${String(at)}]`))
      : refuse(path, 'an array', json);

const nodeValues = listOf(
  objectOf<NonNullable<ScopeChange['node_values']>[number]>({
    key: textOf(VALUE_SIZE_BYTES_MAX),
    // The source of a mount is in its attributes too.
    kind: (json, path) =>
      oneOf(
        json,
        path,
        DELTA_KINDS.filter((kind) => kind !== 'mounts'),
      ),
    values: listOf(textOf(VALUE_SIZE_BYTES_MAX)),
  }),
);

const scopeChange = objectOf<ScopeChange>({
  node_values: (json, path) => (json === undefined ? undefined : nodeValues(json, path)),
  scope: (json, path) =>
    isRecord(json) && Object.keys(json).join() === 'Group'
      ? { Group: parseGroupName(json['Group'], `${path}.Group`) }
      : parseEntryScope(json, path),
  state_delta: parseStateDelta,
});

function parseScopeChange(json: unknown, path: string): ScopeChange {
  const parsed = scopeChange(json, path);
  const { node_values = [], scope, state_delta } = parsed;
  for (const kind of DELTA_KINDS)
    for (const item of state_delta[kind])
      if (
        item.action === 'Modify' ||
        item.previous !== null ||
        'previous_spec' in item ||
        'if_missing' in item
      )
        refuse(`${path}.state_delta.${kind}`, 'Add, Remove or Unset items without conditions', item);
  const count = scope !== 'Global' && 'Nodes' in scope ? scope.Nodes.length : -1;
  for (const { key, kind, values } of node_values)
    if (
      values.length !== count ||
      !state_delta[kind].some((item) => item.key === key && item.action === 'Add')
    )
      refuse(`${path}.node_values`, 'one value per node for an Add of the delta', key);
  checkOnce(
    node_values.map(({ kind, key }) => `${kind} ${key}`),
    `${path}.node_values`,
  );
  return parsed;
}

const change = objectOf<Change>({
  groups: listOf(
    objectOf<NodeGroup>({
      name: parseGroupName,
      nodes: orNull(parseMembers),
      order: (json, path) => (json === undefined ? undefined : integer(json, path, 0, UINT32_MAX)),
    }),
  ),
  moves: listOf(objectOf<NodesMove>({ from: orNull(id), nodes: parseMembers, to: orNull(id) })),
  intent: parseIntent,
  policies: (json, path) => (json === undefined ? undefined : listOf(parsePolicyFields)(json, path)),
  restores: (json, path) => entrySeqOrNull(json, path) ?? undefined,
  undoes: (json, path) => entrySeqOrNull(json, path) ?? undefined,
  values: listOf(parseScopeChange),
});

/** The results of `parseChange`. A member checks each command several times, and a large change takes long to parse. */
const normalForms = new WeakSet<object>();

/** Returns the normal form. A missing list is empty. @throws JournalStateError `malformed` or `tooLarge`, with the field */
export function parseChange(json: unknown, path = 'change'): Change {
  if (isRecord(json) && normalForms.has(json)) return json as unknown as Change;
  const parsed = change(json, path);
  const { groups, moves, policies = [], values } = parsed;
  if (groups.length + moves.length + policies.length + values.length === 0)
    refuse(path, 'at least one value, move or group', json);
  checkOnce(
    groups.map(({ name }) => name),
    `${path}.groups`,
  );
  checkOnce(
    policies.map(({ vcluster_id }) => vcluster_id),
    `${path}.policies`,
  );
  // One list has no repeats.
  if (moves.length > 1)
    checkOnce(
      moves.flatMap(({ nodes }) => nodes),
      `${path}.moves`,
    );
  if (parsed.values.length > 1)
    checkOnce(
      Array.from(keysOf(parsed), ({ scope }) => scopeKey(scope)),
      `${path}.values`,
    );
  normalForms.add(parsed);
  return parsed;
}

function checkOnce(names: readonly string[], path: string): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) refuse(path, 'without repeats', name);
    seen.add(name);
  }
}
