/** A reader's copy of the configuration. It follows the rule in docs/guides/reading-the-log.md, and runs no code of the product. */
import type { DeltaItem, EffectiveConfig, EntryWrites } from '../../packages/journal-state/src/index.ts';

type Declared = Pick<DeltaItem, 'spec' | 'value'> | null;

/** By kind and key. */
export type NodeValues = Record<string, Declared>;

const INHERIT = 'inherit=yes';

function inherited(own: string, wider: string): string {
  const nameOf = (attribute: string): string => attribute.split('=')[0] ?? '';
  const named = own.split(' ');
  const all = wider.split(' ');
  const others = all.every((each) => each.includes('=')) ? all : [];
  return [...others.filter((each) => !named.map(nameOf).includes(nameOf(each))), ...named]
    .filter((each) => each !== INHERIT && !each.endsWith('='))
    .join(' ');
}

function placesOf({ scope, staged }: EntryWrites['values'][number]): readonly string[] {
  if (scope === 'Global') return ['global'];
  if ('VCluster' in scope) return [`vcluster ${scope.VCluster}`];
  if ('Group' in scope) return [`group ${scope.Group}`];
  return ('Node' in scope ? [scope.Node] : scope.Nodes).map(
    (id) => `${staged === true ? 'staged' : 'node'} ${id}`,
  );
}

export class LogCopy {
  /** By place, and then by kind and key. */
  readonly declared = new Map<string, Map<string, Declared>>();
  readonly vclusters = new Map<string, string | null>();
  readonly groups = new Map<string, EntryWrites['groups'][number]>();

  apply({ groups, moves, values }: Omit<EntryWrites, 'previous'>): void {
    for (const { nodes, to } of moves) for (const id of nodes) this.vclusters.set(id, to);
    for (const group of groups) this.groups.set(group.name, group);
    for (const each of values)
      for (const place of placesOf(each)) {
        const earlier = each.replaces === true ? undefined : this.declared.get(place);
        const items = earlier ?? new Map<string, Declared>();
        this.declared.set(place, items);
        for (const [kind, list] of Object.entries(each.state_delta))
          for (const { action, key, spec, value } of list)
            if (action === 'Unset') items.delete(`${kind} ${key}`);
            else items.set(`${kind} ${key}`, action === 'Remove' ? null : { value, ...(spec && { spec }) });
      }
  }

  valuesOf(nodeId: string): NodeValues {
    const groups = [...this.groups.values()]
      .filter(({ nodes }) => nodes.includes(nodeId))
      .sort((a, b) => a.order - b.order || (a.name < b.name ? -1 : 1))
      .map(({ name }) => `group ${name}`);
    const vcluster = `vcluster ${this.vclusters.get(nodeId) ?? ''}`;
    const values = new Map<string, Declared>();
    for (const place of ['global', vcluster, ...groups, `node ${nodeId}`, `staged ${nodeId}`])
      for (const [key, item] of this.declared.get(place) ?? []) {
        const own = item?.value ?? '';
        if (item === null) values.delete(key);
        else if (key.startsWith('network ') && own.split(' ').includes(INHERIT))
          values.set(key, { value: inherited(own, values.get(key)?.value ?? '') });
        else values.set(key, item);
      }
    return Object.fromEntries(values);
  }
}

/** Returns a configuration of the journal in the form of `valuesOf`. */
export function valuesIn(config: EffectiveConfig): NodeValues {
  return Object.fromEntries(
    Object.entries(config).flatMap(([kind, items]) =>
      Array.from(items, ([key, { spec, value }]) => [`${kind} ${key}`, { value, ...(spec && { spec }) }]),
    ),
  );
}
