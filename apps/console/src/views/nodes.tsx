/** The compute nodes. The server searches and pages them. */
import type { JSX } from 'preact';
import type { ConfigState, NodeSummary, NodesAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { count } from '../format.ts';
import { Badge, Filters, Loaded, Table, Time, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';

const EVERY_MS = 5_000;
const byName = (a: NodeSummary, b: NodeSummary): number =>
  a.node_id.localeCompare(b.node_id, 'en', { numeric: true });
const STATES: readonly ConfigState[] = ['Committed', 'Converging', 'Drifted', 'Emergency', 'ObserveOnly'];
const FIELDS: readonly Field[] = [
  { name: 'search', label: 'Search', placeholder: 'part of the name' },
  { name: 'vcluster', label: 'Virtual cluster', placeholder: 'exact name' },
  {
    name: 'state',
    label: 'State',
    choices: [['', 'all'], ...STATES.map((state) => [state, state] as const)],
  },
];
const COLUMNS = ['Node', 'Virtual cluster', 'State', 'Deviations', 'Booted with entry', 'Differs'];

const LEVELS: Readonly<Record<ConfigState, 'good' | 'neutral' | 'warning' | 'bad'>> = {
  Committed: 'good',
  Converging: 'neutral',
  ObserveOnly: 'neutral',
  Drifted: 'warning',
  Emergency: 'bad',
};

export function Nodes({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const after = parameters.get('after') ?? undefined;
  const reading = useApi<NodesAnswer>(pathWith('/api/nodes', { ...filters, after }), EVERY_MS);
  return (
    <>
      <h1>Compute nodes</h1>
      <Filters view="nodes" fields={FIELDS} parameters={parameters} />
      <Loaded reading={reading}>
        {({ nodes, more }) => (
          <>
            <Table label="Compute nodes" columns={COLUMNS} numbers={['Deviations', 'Booted with entry']}>
              {nodes.toSorted(byName).map((node) => (
                <Row key={node.node_id} node={node} />
              ))}
            </Table>
            {nodes.length === 0 && <p class="quiet">No node matches.</p>}
            <nav class="pages" aria-label="Pages of nodes">
              {after !== undefined && <a href={linkTo('nodes', filters)}>First page</a>}
              {more && <a href={linkTo('nodes', { ...filters, after: nodes.at(-1)?.node_id })}>Next</a>}
            </nav>
          </>
        )}
      </Loaded>
    </>
  );
}

function Row({ node }: { readonly node: NodeSummary }): JSX.Element {
  const { node_id: id, vcluster_id: vcluster, config_state: state, deviations, drift } = node;
  return (
    <tr>
      <th scope="row">
        <a href={linkTo('config', { node: id })}>{id}</a>
      </th>
      <td>{vcluster === null ? '–' : <a href={linkTo('config', { vcluster })}>{vcluster}</a>}</td>
      <td>
        <Badge level={LEVELS[state]}>{state}</Badge>
      </td>
      <td class="number">{deviations === 0 ? <span class="quiet">0</span> : count(deviations)}</td>
      <td class="number">
        {node.booted_version === undefined ? '–' : count(node.booted_version)}
        {node.outdated === true && (
          <>
            {' '}
            <Badge level="warning">outdated</Badge>
          </>
        )}
      </td>
      <td>
        {drift === undefined ? (
          '–'
        ) : (
          <>
            {drift.first.join(', ')}
            {drift.count > drift.first.length &&
              ` and ${drift.full ? 'at least ' : ''}${count(drift.count - drift.first.length)} more`}{' '}
            <span class="quiet">
              <Time at={drift.since} />
            </span>
          </>
        )}
      </td>
    </tr>
  );
}
