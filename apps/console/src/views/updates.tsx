/** Which compute nodes are patched, and the pending package updates of the others. */
import type { JSX } from 'preact';
import type { UpdateGroup, UpdatesAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { count, counted } from '../format.ts';
import { Badge, Filters, Loaded, Table, Time, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';

const EVERY_MS = 5_000;
const NAMES_LENGTH_MAX = 60;
const FIELDS: readonly Field[] = [
  { name: 'vcluster', label: 'Virtual cluster' },
  {
    name: 'security',
    label: 'Updates',
    choices: [
      ['', 'all'],
      ['1', 'only security'],
    ],
  },
];
const COLUMNS = ['Nodes', 'Count', 'State', 'Virtual cluster', 'System', 'Oldest report', 'Details'];

export function Updates({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const reading = useApi<UpdatesAnswer>(pathWith('/api/updates', filters), EVERY_MS);
  return (
    <>
      <h1>Updates</h1>
      <Filters view="updates" fields={FIELDS} parameters={parameters} />
      <Loaded reading={reading}>
        {({ groups, more }) => (
          <>
            {more && (
              <p class="problem">
                These are only the largest groups. <code>pact-journal updates</code> lists all nodes.
              </p>
            )}
            <Table label="Package updates" columns={COLUMNS} numbers={['Count']}>
              {groups.map((group) => (
                <Row key={group.nodes} group={group} />
              ))}
            </Table>
            {groups.length === 0 && <p class="quiet">No node matches.</p>}
          </>
        )}
      </Loaded>
    </>
  );
}

function Row({ group }: { readonly group: UpdateGroup }): JSX.Element {
  const { nodes, notes, oldest_report: reported, pending, state, system, vcluster_id } = group;
  return (
    <tr>
      <th scope="row">
        <a href={linkTo('nodes', { search: nodes })} title={nodes}>
          {nodes.length > NAMES_LENGTH_MAX ? `${nodes.slice(0, NAMES_LENGTH_MAX)}…` : nodes}
        </a>
      </th>
      <td class="number">{count(group.count)}</td>
      <td>
        <Badge level={state === 'patched' ? 'good' : state === 'broken' ? 'bad' : 'warning'}>{state}</Badge>
      </td>
      <td>{vcluster_id ?? '–'}</td>
      <td>{system ?? '–'}</td>
      <td>{reported === undefined ? 'never' : <Time at={reported} />}</td>
      <td>
        {notes.map((note) => (
          <div key={note}>{note}</div>
        ))}
        {pending.length > 0 && <Pending pending={pending} />}
      </td>
    </tr>
  );
}

function Pending({ pending }: Pick<UpdateGroup, 'pending'>): JSX.Element {
  const fixes = pending.filter(({ security }) => security === 'fix').length;
  const held = pending.filter(({ held_by }) => held_by !== undefined).length;
  return (
    <details>
      <summary>
        {counted(pending.length, 'updates')}
        {fixes > 0 && `, ${count(fixes)} for security`}
        {held > 0 && `, ${count(held)} held`}
      </summary>
      {pending.map(({ name, from, version, security, held_by, needs_reboot, irreversible }) => (
        <div key={name}>
          <code>{`${name} ${from ?? '(new)'} → ${version}`}</code>{' '}
          {security === 'fix' && <Badge level="bad">security</Badge>}
          {security === 'dependency' && <Badge>for a security update</Badge>}{' '}
          {needs_reboot === true && <Badge>needs a reboot</Badge>}{' '}
          {irreversible === true && <Badge>cannot be reverted</Badge>}{' '}
          {held_by !== undefined && `held by ${held_by}`}
        </div>
      ))}
    </details>
  );
}
