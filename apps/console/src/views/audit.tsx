/** The audit log: remote commands, shell sessions, and changes of the registry of nodes. */
import type { JSX } from 'preact';
import { activityOf } from '../../../../packages/journal-state/src/parse/activity.ts';
import type { OperationsAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { count } from '../format.ts';
import { Author, Badge, Filters, Loaded, ScopeLink, Table, Time, type Field } from '../parts.tsx';
import { PERIOD_FIELDS, periodIn, PeriodProblem } from '../period.tsx';
import { linkTo } from '../route.ts';
import { visibleText } from '../visible.ts';
import { TimelineTable } from './timeline.tsx';

const EVERY_MS = 5_000;
const COLUMNS = ['Number', 'Time', 'Who', 'What', 'Where', 'Command', 'Exit'];
const WORDS = {
  Exec: 'command',
  ShellStart: 'shell started',
  ShellEnd: 'shell ended',
  Enrollment: 'registry',
} as const;
const FIELDS: readonly Field[] = [
  { name: 'vcluster', label: 'Virtual cluster', placeholder: 'exact name' },
  { name: 'node', label: 'Node', placeholder: 'exact name' },
  { name: 'author', label: 'Author', placeholder: 'exact name' },
  { name: 'type', label: 'What', choices: [['', 'all'], ...Object.entries(WORDS)] },
  { name: 'text', label: 'Text', placeholder: 'part of a command' },
  ...PERIOD_FIELDS,
];

export function Audit({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const before = parameters.get('before') ?? undefined;
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const reading = useApi<OperationsAnswer>(
    pathWith('/api/operations', { ...filters, ...periodIn(parameters), before }),
    before === undefined ? EVERY_MS : undefined,
  );
  return (
    <>
      <h1>Audit log</h1>
      <Filters view="audit" fields={FIELDS} parameters={parameters} />
      <PeriodProblem parameters={parameters} />
      <Loaded reading={reading}>
        {({ operations, more, archived = [], entries }) => (
          <>
            {archived.map(({ end, timestamp, url }) => (
              <p key={end} class="quiet">
                The records up to <Time at={timestamp} full /> are archived. Search them with{' '}
                <code>pact-journal backup audit {url}</code>.
              </p>
            ))}
            {operations.length === 0 ? (
              entries === undefined && <p class="quiet">No operation matches.</p>
            ) : (
              <Table label="Operations" columns={COLUMNS} numbers={['Number', 'Exit']}>
                {operations.map((operation) => (
                  <tr key={operation.audit_sequence}>
                    <td class="number">{count(operation.audit_sequence)}</td>
                    <td>
                      <Time at={operation.occurred_at} full />
                    </td>
                    <td>
                      <Author author={operation.author} />
                    </td>
                    <td>{activityOf(operation) ?? WORDS[operation.operation_type]}</td>
                    <td>
                      <ScopeLink scope={operation.scope} />
                    </td>
                    <td class="value">
                      <code>{visibleText(operation.detail)}</code>
                    </td>
                    <td class="number">
                      {operation.exit_code === null || operation.exit_code === 0 ? (
                        (operation.exit_code ?? '–')
                      ) : (
                        <Badge level="bad">{operation.exit_code}</Badge>
                      )}
                    </td>
                  </tr>
                ))}
              </Table>
            )}
            <nav class="pages" aria-label="Pages of the audit log">
              {before !== undefined && <a href={linkTo('audit', filters)}>Newest</a>}
              {more && (
                <a href={linkTo('audit', { ...filters, before: operations.at(-1)?.audit_sequence })}>Older</a>
              )}
            </nav>
            {entries && (
              <>
                <h2>Recorded as entries</h2>
                <TimelineTable rows={entries} />
              </>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}
