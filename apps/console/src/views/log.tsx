/** The log: the newest entries as they are committed, with filters and the difference of each entry. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ConfigEntry, EntriesAnswer, EntryType } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { count, counted } from '../format.ts';
import { useNames } from '../names.tsx';
import { Author, Badge, Filters, Loaded, ScopeLink, Time, type Field } from '../parts.tsx';
import { PERIOD_FIELDS, periodIn, PeriodProblem } from '../period.tsx';
import { linkTo } from '../route.ts';
import { EntryEffect, entryKeys, entryWords, formatChange, requestedBy, rolloutWords } from './effect.tsx';
import { PresentCondition } from './node.tsx';

const EVERY_MS = 2_000;
const TYPES: readonly EntryType[] = [
  'Commit',
  'Rollback',
  'PendingApproval',
  'PolicyUpdate',
  'EmergencyStart',
  'EmergencyEnd',
  'DriftDetected',
  'AutoConverge',
  'BootConfig',
  'CapabilityChange',
  'ServiceLifecycle',
  'ExecLog',
  'ShellSession',
];
const FIELDS: readonly Field[] = [
  { name: 'type', label: 'Type', choices: [['', 'all'], ...TYPES.map((type) => [type, type] as const)] },
  { name: 'vcluster', label: 'Virtual cluster', placeholder: 'exact name' },
  { name: 'node', label: 'Node', placeholder: 'exact name' },
  { name: 'author', label: 'Author', placeholder: 'exact name' },
  { name: 'text', label: 'Text', placeholder: 'message, key or value' },
  ...PERIOD_FIELDS,
];

export function Log({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const before = parameters.get('before') ?? undefined;
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const linked = parameters.get('entry') ?? undefined;
  // Older entries never change.
  const reading = useApi<EntriesAnswer>(
    pathWith('/api/entries', { ...filters, ...periodIn(parameters), before, entry: linked }),
    before === undefined ? EVERY_MS : undefined,
  );
  return (
    <>
      <h1>Log</h1>
      <Filters view="log" fields={FIELDS} parameters={parameters} />
      <PeriodProblem parameters={parameters} />
      <Loaded reading={reading}>
        {({ entries, more }) => (
          <>
            {entries.length === 0 && <p class="quiet">No entry matches.</p>}
            <ol class="entries">
              {entries.map((entry) => (
                <Entry
                  key={`${String(entry.sequence)} ${linked ?? ''}`}
                  entry={entry}
                  isLinked={linked !== undefined}
                />
              ))}
            </ol>
            <nav class="pages" aria-label="Pages of the log">
              {(before ?? linked) !== undefined && <a href={linkTo('log', filters)}>Newest</a>}
              {more && <a href={linkTo('log', { ...filters, before: entries.at(-1)?.sequence })}>Older</a>}
            </nav>
          </>
        )}
      </Loaded>
    </>
  );
}

const LEVELS: Readonly<Partial<Record<EntryType, 'warning' | 'bad' | 'accent'>>> = {
  Commit: 'accent',
  Rollback: 'warning',
  PendingApproval: 'warning',
  DriftDetected: 'warning',
  EmergencyStart: 'bad',
};

function Entry({
  entry,
  isLinked,
}: {
  readonly entry: ConfigEntry;
  readonly isLinked: boolean;
}): JSX.Element {
  const [isOpen, setOpen] = useState(isLinked);
  const nameOf = useNames();
  const { sequence, timestamp, entry_type: type, scope, author } = entry;
  const words = entryWords(entry, { nameOf });
  return (
    <li>
      <details
        open={isOpen}
        onToggle={({ currentTarget }) => {
          setOpen(currentTarget.open);
        }}
      >
        <summary>
          <span class="sequence">{count(sequence)}</span>
          <Time at={timestamp} full />
          <Badge level={LEVELS[type] ?? 'neutral'}>
            {type === 'PolicyUpdate' && entry.rollout !== undefined ? 'Rollout' : type}
          </Badge>
          <span class="what">
            {type === 'DriftDetected'
              ? [words, entryKeys(entry)].filter(Boolean).join(': ')
              : words || entryKeys(entry)}
            {type === 'PolicyUpdate' && words === '' && 'sets the policy'}
          </span>
        </summary>
        {isOpen && <EntryDetails entry={entry} />}
      </details>
      <p class="about">
        {entry.change === undefined ? <ScopeLink scope={scope} /> : formatChange(entry.change)}
      </p>
      <p class="about">
        <span class="hidden">by </span>
        <Author author={author} />
      </p>
    </li>
  );
}

function EntryDetails({ entry }: { readonly entry: ConfigEntry }): JSX.Element {
  const { parent, proposal, scope, sequence, ttl_seconds: ttl, hash } = entry;
  const [node] =
    scope === 'Global' ? [] : 'Nodes' in scope ? scope.Nodes : 'Node' in scope ? [scope.Node] : [];
  return (
    <div class="details">
      <EntryEffect entry={entry} />
      {entry.entry_type === 'DriftDetected' && node !== undefined && <PresentCondition node={node} />}
      <dl class="facts">
        {proposal !== undefined && (
          <>
            <dt>Requests</dt>
            <dd>{requestedBy(entry)}</dd>
          </>
        )}
        {rolloutWords(entry) !== '' && (
          <>
            <dt>Rollout</dt>
            <dd>{rolloutWords(entry)}</dd>
          </>
        )}
        {parent !== null && (
          <>
            <dt>{(proposal ?? entry).entry_type === 'Rollback' ? 'Restores' : 'Follows'}</dt>
            <dd>entry {count(parent)}</dd>
          </>
        )}
        {ttl !== null && (
          <>
            <dt>Ends after</dt>
            <dd>{counted(ttl / 60, 'minutes')}</dd>
          </>
        )}
        <dt>Link</dt>
        <dd>
          <a href={linkTo('log', { entry: sequence })}>entry {count(sequence)}</a>
        </dd>
        <dt>Role</dt>
        <dd>{entry.author.role}</dd>
        <dt>Hash</dt>
        <dd>
          <code>{hash}</code>
        </dd>
      </dl>
    </div>
  );
}
