/** Everything that has happened on one compute node. */
import type { JSX } from 'preact';
import type { TimelineAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { count } from '../format.ts';
import { Name } from '../names.tsx';
import { Badge, Filters, Loaded, Table, Time, type Field } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { visibleText } from '../visible.ts';

const EVERY_MS = 5_000;
const COLUMNS = ['Time', 'Type', 'Who', 'Where', 'What', 'Result'];
const FIELDS: readonly Field[] = [
  { name: 'node', label: 'Node', placeholder: 'exact name' },
  { name: 'author', label: 'Person', placeholder: 'exact name' },
  { name: 'text', label: 'Text', placeholder: 'part of a command or path' },
];

export function TimelineTable({ rows }: Pick<TimelineAnswer, 'rows'>): JSX.Element {
  return (
    <Table label="Timeline" columns={COLUMNS}>
      {rows.map(({ time, type, author, reported, where, text, result, sequence, audit_sequence }) => (
        <tr key={`${String(sequence)} ${String(audit_sequence)}`}>
          <td>
            <Time at={time} full />
          </td>
          <td>{type === 'Gap' || type === 'DriftDetected' ? <Badge level="bad">{type}</Badge> : type}</td>
          <td>
            <Name of={author} /> {reported && <span class="quiet">by node</span>}
          </td>
          <td>{where}</td>
          <td class="value">{type === 'ExecLog' ? <code>{visibleText(text)}</code> : visibleText(text)}</td>
          <td>
            {sequence !== undefined && (
              <a href={linkTo('log', { entry: sequence })}>entry {count(sequence)}</a>
            )}
            {result === '' || result === 'exit 0' ? result : <Badge level="bad">{result}</Badge>}
          </td>
        </tr>
      ))}
    </Table>
  );
}

function Page({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const until = parameters.get('before') ?? undefined;
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const reading = useApi<TimelineAnswer>(
    pathWith('/api/timeline', { ...filters, until }),
    until === undefined ? EVERY_MS : undefined,
  );
  return (
    <Loaded reading={reading}>
      {({ rows, older }) => (
        <>
          {rows.length === 0 ? <p class="quiet">Nothing matches.</p> : <TimelineTable rows={rows} />}
          <nav class="pages" aria-label="Pages of the timeline">
            {until !== undefined && <a href={linkTo('timeline', filters)}>Newest</a>}
            {older !== undefined && <a href={linkTo('timeline', { ...filters, before: older })}>Older</a>}
          </nav>
        </>
      )}
    </Loaded>
  );
}

export function Timeline({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  return (
    <>
      <h1>Timeline</h1>
      <Filters view="timeline" fields={FIELDS} parameters={parameters} />
      {parameters.has('node') ? (
        <Page parameters={parameters} />
      ) : (
        <p class="quiet">Enter the name of a compute node.</p>
      )}
    </>
  );
}
