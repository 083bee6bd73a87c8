/** The compute nodes as a map and as a list. The server searches and pages them. */
import type { JSX } from 'preact';
import type { ConfigState, FleetAnswer, NodeRow, NodesAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { HostList, NODES_FIELD, WITHIN_FIELD } from '../fleet/booted.tsx';
import { ConditionMark, CONDITIONS } from '../fleet/conditions.tsx';
import { FLEET_EVERY_MS, FleetCard, totalOf } from '../fleet/section.tsx';
import { count } from '../format.ts';
import { Badge, Filters, Loaded, Table, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { lastContact } from './node.tsx';
import { inSiteWords } from '../../../../packages/journal-state/src/config/site-kinds.ts';

const STATES: readonly ConfigState[] = ['Committed', 'Converging', 'Drifted', 'Emergency', 'ObserveOnly'];
const FIELDS: readonly Field[] = [
  NODES_FIELD,
  { name: 'vcluster', label: 'Virtual cluster', placeholder: 'exact name' },
  {
    name: 'state',
    label: 'Recorded state',
    choices: [['', 'all'], ...STATES.map((state) => [state, state] as const)],
  },
  WITHIN_FIELD,
];
const NUMBERS = ['Own values', 'Applied entry'];
const COLUMNS = ['Node', 'Condition', 'Why', 'Last contact', 'Virtual cluster', 'Recorded state', ...NUMBERS];
const ARRANGEMENTS: Readonly<Record<string, string>> = { vcluster: 'virtual cluster', groups: 'all groups' };

export function Nodes({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const [after, by] = [parameters.get('after') ?? undefined, parameters.get('by') ?? undefined];
  const condition = CONDITIONS.find((each) => each === parameters.get('condition'));
  const map = useApi<FleetAnswer>(pathWith('/api/fleet', { ...filters, by }), FLEET_EVERY_MS);
  const list = useApi<NodesAnswer>(pathWith('/api/nodes', { ...filters, condition, after }), FLEET_EVERY_MS);
  // The first arrangement is the default.
  const choices = (map.data?.arrangements ?? [by ?? 'vcluster']).map(
    (name, at) =>
      [at === 0 && name !== by ? '' : name, ARRANGEMENTS[name] ?? name.replace(/[-_]?#$/u, '')] as const,
  );
  const shown = { ...filters, by, condition };
  return (
    <>
      <h1>Compute nodes</h1>
      <Filters
        view="nodes"
        fields={[...FIELDS, { name: 'by', label: 'Map by', choices }]}
        parameters={parameters}
        keep={['condition']}
      />
      <Loaded reading={map}>
        {(fleet) =>
          totalOf(fleet) > 0 && (
            <>
              <FleetCard fleet={fleet} filters={shown} only={condition} />
              {condition !== undefined && <HostList fleet={fleet} condition={condition} />}
            </>
          )
        }
      </Loaded>
      {/* A wrong search fails both requests. */}
      {(list.data !== undefined || map.error === undefined) && (
        <Loaded reading={list}>
          {({ nodes, more }) => (
            <>
              {nodes.length === 0 ? (
                <p class="quiet">No node matches.</p>
              ) : (
                <Table label="Compute nodes" columns={COLUMNS} numbers={NUMBERS}>
                  {nodes.map((node) => (
                    <Row key={node.node_id} node={node} />
                  ))}
                </Table>
              )}
              <nav class="pages" aria-label="Pages of nodes">
                {after !== undefined && <a href={linkTo('nodes', shown)}>First page</a>}
                {more && <a href={linkTo('nodes', { ...shown, after: nodes.at(-1)?.node_id })}>Next</a>}
              </nav>
            </>
          )}
        </Loaded>
      )}
    </>
  );
}

function Row({ node }: { readonly node: NodeRow }): JSX.Element {
  const { node_id: id, vcluster_id: vcluster, config_state: state, deviations, reason } = node;
  return (
    <tr>
      <th scope="row">
        <a href={linkTo('config', { node: id })}>{id}</a>
      </th>
      <td>
        <ConditionMark condition={node.condition} />
      </td>
      <td class={reason === '' ? 'quiet' : 'value'}>{reason === '' ? '–' : inSiteWords(reason)}</td>
      <td class="short">{lastContact(node)}</td>
      <td>{vcluster === null ? '–' : <a href={linkTo('config', { vcluster })}>{vcluster}</a>}</td>
      <td class="quiet">{state === 'Emergency' ? <Badge level="bad">{state}</Badge> : state}</td>
      <td class="number">{deviations === 0 ? <span class="quiet">0</span> : count(deviations)}</td>
      <td class="number">{node.booted_version === undefined ? '–' : count(node.booted_version)}</td>
    </tr>
  );
}
