/** The virtual clusters: their overlays and policies. */
import type { JSX } from 'preact';
import type { VClusterAnswer, VClustersAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { bytes, count, counted, duration } from '../format.ts';
import { Badge, Filters, Loaded, Table, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';

const EVERY_MS = 5_000;
const PAGE = 50;
const FIELDS: readonly Field[] = [{ name: 'search', label: 'Search', placeholder: 'part of the name' }];
const COLUMNS = ['Virtual cluster', 'Nodes', 'Overlay', 'Uncompressed', 'Entry', 'Stored overlay', 'Policy'];

export function VClusters({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const search = parameters.get('search') ?? undefined;
  const first = Number(parameters.get('first') ?? 0);
  const reading = useApi<VClustersAnswer>(pathWith('/api/vclusters', { search, first }), EVERY_MS);
  return (
    <>
      <h1>Virtual clusters</h1>
      <Filters view="vclusters" fields={FIELDS} parameters={parameters} />
      <Loaded reading={reading}>
        {({ vclusters, total }) => (
          <>
            <Table
              label="Virtual clusters"
              columns={COLUMNS}
              numbers={['Nodes', 'Overlay', 'Uncompressed', 'Entry']}
            >
              {vclusters.map((vcluster) => (
                <Row key={vcluster.vcluster_id} vcluster={vcluster} />
              ))}
            </Table>
            <nav class="pages" aria-label="Pages of virtual clusters">
              <span class="quiet">
                {total === 0 ? 'none' : `${count(first + 1)} to ${count(first + vclusters.length)}`} of{' '}
                {count(total)}
              </span>
              {first > 0 && (
                <a href={linkTo('vclusters', { search, first: Math.max(0, first - PAGE) })}>Back</a>
              )}
              {first + vclusters.length < total && (
                <a href={linkTo('vclusters', { search, first: first + PAGE })}>Next</a>
              )}
            </nav>
          </>
        )}
      </Loaded>
    </>
  );
}

function Row({ vcluster }: { readonly vcluster: VClusterAnswer }): JSX.Element {
  const {
    vcluster_id: id,
    nodes,
    size_bytes: size,
    raw_size_bytes: rawSize,
    version,
    stale,
    policy,
  } = vcluster;
  return (
    <tr>
      <th scope="row">
        <a href={linkTo('config', { vcluster: id })}>{id}</a>
      </th>
      <td class="number">
        <a href={linkTo('nodes', { vcluster: id })}>{count(nodes)}</a>
      </td>
      <td class="number">{version === null ? '–' : bytes(size)}</td>
      <td class="number">{version === null ? '–' : bytes(rawSize)}</td>
      <td class="number">{version === null ? '–' : count(version)}</td>
      <td>{stale ? <Badge level="warning">outdated</Badge> : <Badge>up to date</Badge>}</td>
      <td>
        <Policy policy={policy} />
      </td>
    </tr>
  );
}

function Policy({ policy }: Pick<VClusterAnswer, 'policy'>): JSX.Element {
  const lists: readonly (readonly [string, readonly string[]])[] = [
    ['Converges', policy.auto_converge_categories],
    ['Asks before', policy.require_ack_categories],
    ['Commands', policy.exec_whitelist],
    ['Shell', policy.shell_whitelist],
  ];
  const flags = [
    ...(policy.two_person_approval ? ['two people'] : []),
    ...(policy.regulated ? ['regulated'] : []),
    ...(policy.emergency_allowed ? [] : ['no emergencies']),
    ...(policy.ai_exec_allowed ? ['AI may run commands'] : []),
  ];
  return (
    <details>
      <summary>{[policy.enforcement_mode, ...flags].join(', ')}</summary>
      <dl class="facts">
        <dt>Commit window</dt>
        <dd>{duration(policy.base_commit_window_seconds * 1_000)}</dd>
        <dt>Emergency window</dt>
        <dd>{duration(policy.emergency_window_seconds * 1_000)}</dd>
        <dt>Audit retention</dt>
        <dd>
          {counted(policy.audit_retention_days, 'days')} (older records move to the backup if archiving is on)
        </dd>
        {lists.map(
          ([name, values]) =>
            values.length > 0 && (
              <>
                <dt>{name}</dt>
                <dd>{values.join(', ')}</dd>
              </>
            ),
        )}
        {policy.role_bindings.map(({ role, principals }) => (
          <>
            <dt>{role}</dt>
            <dd>{principals.join(', ')}</dd>
          </>
        ))}
      </dl>
    </details>
  );
}
