/** Finds the addresses that a plan would give to several nodes. */
import { parseInterface } from '@pact-journal/boot-files/internal/translation';
import { emptyDelta, foldNames, NO_VCLUSTER, nodesIn } from '@pact-journal/journal-state';
import type { ComputeNodeId, DeltaItem } from '@pact-journal/journal-state';
import { Draft } from './draft.ts';
import type { Plan, Present } from './present.ts';

type Users = ReadonlyMap<string, readonly ComputeNodeId[]>;

/** Returns a sentence for each address that more nodes would share after a plan. Its items must be complete. */
export function addressConflicts(present: Present, plan: Plan): readonly string[] {
  const declarations = present.declarations.filter(({ kind }) => kind === 'network');
  const draft = new Draft({ ...present, declarations }, new Map());
  const before = sharedAddresses(draft, plan);
  const parts = plan.parts.flatMap(({ scope, delta: { network } }) =>
    network.length === 0 ? [] : [{ scope, delta: { ...emptyDelta(), network } }],
  );
  draft.commit({ ...plan, parts });
  return newlyShared(before, sharedAddresses(draft, plan));
}

export const newlyShared = (before: Users, after: Users): readonly string[] =>
  [...after].flatMap(([address, nodes]) =>
    nodes.length > (before.get(address)?.length ?? 0)
      ? [`the nodes ${foldNames(nodes.toSorted())} would all have the address ${address}`]
      : [],
  );

/** Returns the addresses that several nodes have. Only a plan that can change addresses needs them. */
export function sharedAddresses(draft: Draft, { groups, moves, parts }: Plan): Users {
  const users = new Map<string, ComputeNodeId[]>();
  if (groups.length + moves.length === 0 && parts.every(({ delta }) => delta.network.length === 0))
    return users;
  for (const node_id of new Set([
    ...draft.nodesIn('Global'),
    ...[...groups, ...moves, ...draft.groups()].flatMap(({ nodes }) => nodes ?? []),
    ...parts.flatMap(({ scope }) => nodesIn(scope)),
  ]))
    for (const [name, item] of interfacesOf(draft, node_id)) {
      const parsed = parseInterface(name, item);
      for (const [address = ''] of typeof parsed === 'string'
        ? []
        : parsed.addresses.map((each) => each.split('/'))) {
        const nodes = users.get(address) ?? [];
        if (nodes.at(-1) !== node_id && !LOCAL_ADDRESS.test(address)) nodes.push(node_id);
        users.set(address, nodes);
      }
    }
  return new Map([...users].filter(([, nodes]) => nodes.length > 1));
}

/** Avoids the whole configuration of the node, which takes long to merge. */
function interfacesOf(draft: Draft, node: ComputeNodeId): ReadonlyMap<string, Pick<DeltaItem, 'value'>> {
  const { network } = draft.effectiveConfig({ VCluster: draft.assignment(node) ?? NO_VCLUSTER });
  return new Map<string, Pick<DeltaItem, 'value'>>([
    ...network,
    ...draft.nodeDelta(node).delta.network.map((item) => [item.key, item] as const),
  ]);
}

/** Loopback and link-local addresses can be the same on all nodes. */
const LOCAL_ADDRESS = /^(?:127\.|169\.254\.|::1$|fe80:)/iu;
