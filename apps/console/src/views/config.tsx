/** The effective configuration of a node or virtual cluster, now or after an earlier change. */
import type { JSX } from 'preact';
import { inRevertWords } from '../../../../packages/journal-state/src/config/revert-words.ts';
import type { ChangesAnswer, ConfigAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { clock, count, counted, scopeName } from '../format.ts';
import { useNames } from '../names.tsx';
import { Author, Badge, Filters, Loaded, Table, Time, type Field } from '../parts.tsx';
import { linkTo, setFilters } from '../route.ts';
import { NodeFacts } from './node.tsx';
import { ItemCells } from './values.tsx';

const EVERY_MS = 5_000;
const PAGE = 200;
const FIELDS: readonly Field[] = [{ name: 'search', label: 'Search', placeholder: 'part of a key' }];
/** A node inherits thousands of keys, so its page begins with the others. */
const NODE_FIELDS: readonly Field[] = [
  { name: 'search', label: 'Search all keys', placeholder: 'part of a key' },
  {
    name: 'keys',
    label: 'Show',
    choices: [
      ['', 'special keys'],
      ['all', 'all keys'],
    ],
  },
];
const COLUMNS = ['Kind', 'Key', 'Value', 'Scope', 'Until', 'Set by', 'When', 'Entry'];
/** Only the present configuration has these. */
const PRESENT_COLUMNS = ['Scope', 'Until'];

export function Config({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  // The key keeps the data of one scope from appearing below the name of the next.
  return (
    <ScopePage
      key={JSON.stringify([parameters.get('node'), parameters.get('vcluster')])}
      parameters={parameters}
    />
  );
}

function ScopePage({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const [node, vcluster] = [parameters.get('node') ?? undefined, parameters.get('vcluster') ?? undefined];
  const scope = node === undefined && vcluster === undefined ? { global: '1' } : { node, vcluster };
  const [asOf, search] = [parameters.get('as_of') ?? undefined, parameters.get('search') ?? undefined];
  const first = Number(parameters.get('first') ?? 0);
  const keys = parameters.get('keys') ?? undefined;
  const isSpecial = node !== undefined && [keys, search, asOf].every((each) => each === undefined);
  const changes = useApi<ChangesAnswer>(pathWith('/api/changes', scope), EVERY_MS);
  const reading = useApi<ConfigAnswer>(
    pathWith('/api/config', { ...scope, search, first, as_of: asOf, special: isSpecial ? 1 : undefined }),
    asOf === undefined ? EVERY_MS : undefined,
  );
  const pageAt = (at: number): string => linkTo('config', { ...scope, search, keys, as_of: asOf, first: at });
  return (
    <>
      <h1>
        {node ?? vcluster ?? 'Global configuration'}{' '}
        {node !== undefined && <span class="quiet">compute node</span>}
        {vcluster !== undefined && <span class="quiet">virtual cluster</span>}
      </h1>
      {node !== undefined && <NodeFacts node={node} />}
      <Filters
        view="config"
        fields={node === undefined ? FIELDS : NODE_FIELDS}
        parameters={parameters}
        keep={['node', 'vcluster', 'global', 'as_of']}
      />
      <Loaded reading={changes}>
        {({ changes: all }) =>
          all.length > 1 && (
            <Timeline
              changes={all}
              asOf={asOf}
              select={(sequence) => {
                setFilters('config', { ...scope, search, keys, as_of: sequence });
              }}
            />
          )
        }
      </Loaded>
      <Loaded reading={reading}>
        {({ items, total, contents }) => (
          <>
            <Table
              label="Effective configuration"
              columns={COLUMNS.filter((name) => asOf === undefined || !PRESENT_COLUMNS.includes(name))}
              numbers={['Entry']}
            >
              {items.map(
                ({
                  kind,
                  key,
                  value,
                  spec,
                  set_by: by,
                  set_at: at,
                  set_author: author,
                  origin,
                  expires_at: end,
                }) => (
                  <tr key={`${kind} ${key}`}>
                    <ItemCells item={{ kind, key, value, spec }} contents={contents} />
                    {asOf === undefined && (
                      <>
                        <td class="short">
                          {origin === 'node' ? <Badge level="accent">this node</Badge> : origin}
                        </td>
                        <td>{end === undefined ? <span class="quiet">–</span> : <Time at={end} full />}</td>
                      </>
                    )}
                    <td>
                      <Author author={author} />
                    </td>
                    <td>
                      <Time at={at} full />
                    </td>
                    <td class="number">
                      <a href={linkTo('log', { entry: by })}>{count(by)}</a>
                    </td>
                  </tr>
                ),
              )}
            </Table>
            {total === 0 && (
              <p class="quiet">
                {isSpecial
                  ? 'This node inherits all its keys.'
                  : search === undefined
                    ? 'No key is set.'
                    : 'No key matches.'}
              </p>
            )}
            <nav class="pages" aria-label="Pages of the configuration">
              <span class="quiet">
                {counted(total, 'keys')}
                {isSpecial && ' from the node or its groups, or with a TTL'}
              </span>
              {first > 0 && <a href={pageAt(Math.max(0, first - PAGE))}>Back</a>}
              {first + items.length < total && <a href={pageAt(first + PAGE)}>Next</a>}
            </nav>
          </>
        )}
      </Loaded>
    </>
  );
}

/** A slider through the changes. The last position is the present configuration. */
function Timeline({
  changes,
  asOf,
  select,
}: ChangesAnswer & {
  readonly asOf: string | undefined;
  readonly select: (sequence: string | undefined) => void;
}): JSX.Element {
  const nameOf = useNames();
  const last = changes.length - 1;
  const found = changes.findLastIndex(({ sequence }) => asOf === undefined || sequence <= Number(asOf));
  const position = found === -1 ? last : found;
  const change = changes[position];
  const text =
    change === undefined
      ? ''
      : `after entry ${count(change.sequence)} of ${clock(change.timestamp)} by ${nameOf(change.author.principal)}`;
  const move = (to: number): void => {
    select(to >= last ? undefined : String(changes[Math.max(0, to)]?.sequence ?? ''));
  };
  return (
    <div class="timeline">
      <button type="button" disabled={position === 0} onClick={() => move(position - 1)}>
        <span aria-hidden="true">←</span> Earlier
      </button>
      <input
        type="range"
        min={0}
        max={last}
        value={position}
        aria-label="Time"
        aria-valuetext={position === last ? `now, ${text}` : text}
        onInput={({ currentTarget }) => {
          move(Number(currentTarget.value));
        }}
      />
      <button type="button" disabled={position === last} onClick={() => move(position + 1)}>
        Later <span aria-hidden="true">→</span>
      </button>
      <p>
        {position === last ? <Badge level="good">now</Badge> : <Badge level="warning">earlier</Badge>} {text}
        {change !== undefined && (
          <span class="quiet">
            {' '}
            {scopeName(change.scope)}
            {change.message !== undefined && `: ${inRevertWords(change.message)}`}
          </span>
        )}
      </p>
    </div>
  );
}
