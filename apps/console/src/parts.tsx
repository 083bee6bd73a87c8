/** The elements that several views use. */
import { hostListOf } from '../../../packages/journal-state/src/parse/node-set.ts';
import type { ConfigEntry, EntryScope } from './answers.ts';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { useIsOld, useNow } from './age.ts';
import { NoAnswerError, type Reading } from './api.ts';
import { ago, clock, scopeKind, scopeName } from './format.ts';
import { Name } from './names.tsx';
import { linkTo, searchOf, setFilters } from './route.ts';

/** Shows the data, or why there is none. Old data loses its colors, and shows its age. */
export function Loaded<Answer>({
  reading,
  children,
}: {
  readonly reading: Reading<Answer>;
  readonly children: (data: Answer) => ComponentChildren;
}): JSX.Element {
  const { data, error, arrivedMs } = reading;
  const isOld = useIsOld(reading);
  return (
    <>
      {error !== undefined && !(error instanceof NoAnswerError) && (
        <p class="problem" role="alert">
          {error.message}
        </p>
      )}
      {isOld && arrivedMs !== undefined && (
        <p class="age">
          Old data: the last answer came <Time at={new Date(arrivedMs).toISOString()} />.
        </p>
      )}
      {data !== undefined ? (
        <div class={isOld ? 'old' : undefined} aria-busy={arrivedMs === undefined}>
          {children(data)}
        </div>
      ) : error === undefined ? (
        <p class="loading">Loading…</p>
      ) : (
        error instanceof NoAnswerError && <p class="age">No data: the member does not answer.</p>
      )}
    </>
  );
}

/** A table that scrolls sideways on narrow screens. */
export function Table({
  label,
  columns,
  children,
  numbers = [],
}: {
  readonly label: string;
  readonly columns: readonly string[];
  /** The columns with numbers. */
  readonly numbers?: readonly string[];
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="scroll" role="region" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col" class={numbers.includes(column) ? 'number' : ''}>
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

export function Time({ at, full = false }: { readonly at: string; readonly full?: boolean }): JSX.Element {
  return (
    <time dateTime={at} title={at}>
      {full ? clock(at) : <Ago at={at} />}
    </time>
  );
}

function Ago({ at }: { readonly at: string }): JSX.Element {
  useNow();
  return <>{ago(at)}</>;
}

export function ScopeLink({ scope }: { readonly scope: EntryScope }): JSX.Element {
  const name = scopeName(scope);
  if (scope === 'Global') return <a href={linkTo('config', { global: 1 })}>{name}</a>;
  if ('Nodes' in scope) return <span title={scope.Nodes.join(', ')}>{name}</span>;
  const list = hostListOf(scope);
  if (list !== undefined) return <span title={list}>{name}</span>;
  const link = 'Node' in scope ? { node: scope.Node } : { vcluster: scope.VCluster };
  return (
    <a href={linkTo('config', link)} title={scopeKind(scope)}>
      {name}
    </a>
  );
}

/** A longer host list would not fit into a request. */
const LINKED_LENGTH_MAX = 1_000;

/** `size`: the number of nodes in the host list. */
export function NodesLink({ names, size }: { readonly names: string; readonly size: number }): JSX.Element {
  if (names.length > LINKED_LENGTH_MAX) return <>{names.slice(0, 200)}…</>;
  return <a href={linkTo('nodes', { search: size === 1 ? `=${names}` : names })}>{names}</a>;
}

/** A word for a state. `level` also colors it. */
export function Badge({
  level = 'neutral',
  children,
}: {
  readonly level?: 'good' | 'neutral' | 'warning' | 'bad' | 'accent';
  readonly children: ComponentChildren;
}): JSX.Element {
  return <span class={`badge ${level}`}>{children}</span>;
}

export interface Field {
  readonly name: string;
  readonly label: string;
  /** The choices of a list. Without them, the field takes any text. */
  readonly choices?: readonly (readonly [value: string, label: string])[];
  readonly placeholder?: string;
  readonly isWide?: boolean;
}

const TYPING_MS = 250;

/**
 * Filters that are part of the address. They take effect while the person types. The fields own their text, because the
 * address lags behind. Only an address from elsewhere, such as a link, overwrites them.
 */
export function Filters({
  view,
  fields,
  parameters,
  keep = [],
  children,
}: {
  readonly view: string;
  readonly fields: readonly Field[];
  readonly parameters: URLSearchParams;
  /** Parameters that stay when a filter changes. */
  readonly keep?: readonly string[];
  readonly children?: ComponentChildren;
}): JSX.Element {
  const form = useRef<HTMLFormElement>(null);
  const typing = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  /** The parameters that the fields already show. */
  const shown = useRef<string | undefined>(undefined);
  const address = parameters.toString();
  useLayoutEffect(() => {
    if (address === shown.current) return;
    shown.current = address;
    clearTimeout(typing.current);
    for (const field of form.current?.querySelectorAll<HTMLInputElement>('input, select') ?? [])
      if (fields.some(({ name }) => name === field.name)) field.value = parameters.get(field.name) ?? '';
  }, [address]);
  // Choices can arrive after the address.
  useLayoutEffect(() => {
    for (const field of form.current?.querySelectorAll('select') ?? [])
      field.value = parameters.get(field.name) ?? '';
  }, [JSON.stringify(fields.map(({ choices }) => choices))]);
  useEffect(() => () => clearTimeout(typing.current), []);
  const change = (): void => {
    clearTimeout(typing.current);
    if (form.current === null) return;
    const values = Object.fromEntries(
      [...new FormData(form.current)].map(([name, value]) => [
        name,
        typeof value === 'string' ? value.trim() : '',
      ]),
    );
    const kept = Object.fromEntries(keep.map((name) => [name, parameters.get(name) ?? undefined]));
    shown.current = searchOf({ ...kept, ...values });
    setFilters(view, { ...kept, ...values });
  };
  return (
    <form
      ref={form}
      class="filters"
      role="search"
      onSubmit={(event) => {
        event.preventDefault();
        change();
      }}
      onInput={() => {
        clearTimeout(typing.current);
        typing.current = setTimeout(change, TYPING_MS);
      }}
    >
      {fields.map(({ name, label, choices, placeholder, isWide }) => (
        <label key={name} class={isWide === true ? 'wide' : undefined}>
          <span>{label}</span>
          {choices === undefined ? (
            <input
              type="search"
              name={name}
              placeholder={placeholder}
              autocomplete="off"
              spellcheck={false}
            />
          ) : (
            <select name={name}>
              {choices.map(([value, text]) => (
                <option key={value} value={value}>
                  {text}
                </option>
              ))}
            </select>
          )}
        </label>
      ))}
      {children}
    </form>
  );
}

export function Author({ author }: { readonly author: ConfigEntry['author'] }): JSX.Element {
  return (
    <span title={`${author.principal}, ${author.role}`}>
      <Name of={author.principal} />
    </span>
  );
}
