/**
 * Completes changes of network interfaces. Their value is a list of attributes such as `mtu=9000 ip=10.0.0.1/22`. A Modify
 * changes only the attributes that it names.
 */
import {
  formatScope,
  nodesIn,
  scopeOfNodes,
  scopesIn,
  type DeltaItem,
  type EntryScope,
  type NewConfigEntry,
  type Scope,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import { isNotFound, knownNodes, QUESTIONS_MAX } from './known-nodes.ts';

/** Returns one entry per group of nodes that get the same values. Without such changes, returns only the given entry. */
export async function withWholeInterfaces(
  journal: JournalClient,
  entry: NewConfigEntry,
): Promise<readonly NewConfigEntry[]> {
  const { scope, state_delta: delta } = entry;
  if (delta === null || !delta.network.some(namesAttributes)) return [entry];
  const presentIn = await presentInterfaces(journal, scope);
  const changes = new Map<string, { readonly scopes: Scope[]; readonly delta: StateDelta }>();
  for (const each of scopesIn(scope)) {
    const network = delta.network.map((item) => completed(item, presentIn(each, item.key)));
    const text = JSON.stringify(network);
    const same = changes.get(text);
    if (same === undefined) changes.set(text, { scopes: [each], delta: { ...delta, network } });
    else same.scopes.push(each);
  }
  return Array.from(changes.values(), ({ scopes, delta: state_delta }) => ({
    ...entry,
    scope: scopes.length === 1 && scopes[0] !== undefined ? scopes[0] : scopeOfNodes(scopes.flatMap(nodesIn)),
    state_delta,
  }));
}

const namesAttributes = ({ action, value }: DeltaItem): boolean =>
  action === 'Modify' && value !== null && isAttributes(value);

const isAttributes = (value: string): boolean => /^[\w-]+=\S*(?:\s+[\w-]+=\S*)*$/u.test(value.trim());

/** The journal refuses the change if `previous` has changed meanwhile. */
function completed(item: DeltaItem, present: string | null): DeltaItem {
  if (!namesAttributes(item) || (present !== null && !isAttributes(present))) return item;
  const value = mergeAttributes(present ?? '', item.value ?? '');
  return { ...item, value, previous: item.previous ?? present };
}

/** Keeps the order of the present attributes. An attribute without a value, such as `ip=`, is removed. */
export function mergeAttributes(present: string, change: string): string {
  const attributes = new Map<string, string>();
  for (const part of `${present} ${change}`.split(/\s+/u).filter((text) => text !== '')) {
    const name = part.slice(0, part.indexOf('='));
    if (part.endsWith('=')) attributes.delete(name);
    else attributes.set(name, part);
  }
  return [...attributes.values()].join(' ');
}

/** Returns a function for the present value of an interface in one of these scopes. */
async function presentInterfaces(
  journal: JournalClient,
  scope: EntryScope,
): Promise<(scope: Scope, key: string) => string | null> {
  const vclusters = await knownNodes(journal, nodesIn(scope));
  const layersOf = (one: Scope): readonly Scope[] => {
    const vcluster = one !== 'Global' && 'Node' in one ? vclusters.get(one.Node) : undefined;
    const outer: readonly Scope[] =
      vcluster === undefined || vcluster === null ? [] : [{ VCluster: vcluster }];
    return one === 'Global' ? [one] : [one, ...outer, 'Global'];
  };
  const values = new Map<string, string | null>();
  const read = async (each?: Scope): Promise<void> => {
    for await (const { scope: of, kind, item } of journal.declarations(each))
      if (kind === 'network') values.set(`${formatScope(of)} ${item.key}`, item.value);
  };
  const layers = new Map(
    scopesIn(scope)
      .flatMap(layersOf)
      .map((each) => [formatScope(each), each]),
  );
  if (layers.size > QUESTIONS_MAX) await read();
  else
    for (const each of layers.values())
      await read(each).catch((error: unknown) => {
        // A new scope declares nothing.
        if (!isNotFound(error)) throw error;
      });
  return (one, key) => {
    const declaring = layersOf(one).find((each) => values.has(`${formatScope(each)} ${key}`));
    return declaring === undefined ? null : (values.get(`${formatScope(declaring)} ${key}`) ?? null);
  };
}
