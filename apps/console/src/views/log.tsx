/** The log: the newest entries as they are committed, with filters and the difference of each entry. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ConfigEntry, EntriesAnswer, EntryType } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { count, counted } from '../format.ts';
import { useNames } from '../names.tsx';
import { Author, Badge, Filters, Loaded, ScopeLink, Time, type Field } from '../parts.tsx';
import { PERIOD_FIELDS, periodIn, PeriodProblem } from '../period.tsx';
import { linkTo, type LinkParameters } from '../route.ts';
import { ChangeTable, Story } from './changes.tsx';
import { EntryEffect, entryTitle, formatChange, requestedBy, rolloutWords } from './effect.tsx';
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
const KEPT = ['show', 'change'];

export function Log({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element {
  const before = parameters.get('before') ?? undefined;
  const filters = Object.fromEntries(FIELDS.map(({ name }) => [name, parameters.get(name) ?? undefined]));
  const linked = parameters.get('entry') ?? undefined;
  const [show, change] = KEPT.map((name) => parameters.get(name) ?? undefined);
  const isWhole = (linked ?? change) === undefined;
  const isChanges = isWhole && show === 'changes';
  const view = isChanges
    ? { only_changes: 1 }
    : isWhole && show !== 'steps'
      ? { without_steps: 1 }
      : { change };
  const kept = { ...filters, show, change };
  // Older entries never change, but the state of their change does.
  const reading = useApi<EntriesAnswer>(
    pathWith('/api/entries', { ...filters, ...periodIn(parameters), ...view, before, entry: linked }),
    before === undefined || isChanges ? EVERY_MS : undefined,
  );
  return (
    <>
      <h1>Log</h1>
      <Filters view="log" fields={FIELDS} parameters={parameters} keep={KEPT} />
      <PeriodProblem parameters={parameters} />
      {isWhole && <Folding show={show} place={{ ...filters, before }} />}
      {change !== undefined && (
        <p class="folding">
          These are the entries of one change. <a href={linkTo('log', filters)}>Show the whole log</a>
        </p>
      )}
      <Loaded reading={reading}>
        {({ entries, more }) => (
          <>
            {entries.length === 0 && <p class="quiet">No {isChanges ? 'change' : 'entry'} matches.</p>}
            {isChanges ? (
              <ChangeTable entries={entries} />
            ) : (
              <ol class="entries">
                {entries.map((entry) => (
                  <Entry
                    key={`${String(entry.sequence)} ${linked ?? ''}`}
                    entry={entry}
                    isLinked={linked !== undefined}
                  />
                ))}
              </ol>
            )}
            <nav class="pages" aria-label="Pages of the log">
              {(before ?? linked) !== undefined && <a href={linkTo('log', kept)}>Newest</a>}
              {more && <a href={linkTo('log', { ...kept, before: entries.at(-1)?.sequence })}>Older</a>}
            </nav>
          </>
        )}
      </Loaded>
    </>
  );
}

function Folding({
  show,
  place,
}: {
  readonly show: string | undefined;
  readonly place: LinkParameters;
}): JSX.Element {
  const link = (to: string | undefined, text: string): JSX.Element => (
    <a href={linkTo('log', { ...place, show: to })}>{text}</a>
  );
  if (show === 'changes')
    return <p class="folding">Each line is one change. {link(undefined, 'Show the entries')}</p>;
  return (
    <p class="folding">
      The steps of rollouts are {show === 'steps' ? 'shown' : 'folded'}.
      {show === 'steps' ? link(undefined, 'Fold the steps') : link('steps', 'Show the steps')}
      {link('changes', 'One line per change')}
    </p>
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
  const isStep =
    entry.rollout !== undefined &&
    entry.rollout.step !== 'complete' &&
    type !== 'PendingApproval' &&
    type !== 'Rollback';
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
          {isStep ? <Badge>Rollout</Badge> : <Badge level={LEVELS[type] ?? 'neutral'}>{type}</Badge>}
          <span class="what">{entryTitle(entry, nameOf)}</span>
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

/** A parent is usually the previous configuration entry, whatever its scope is. Only a rollback returns to it. */
function parentLabel({ entry_type: type, expires, proposal, rollout }: ConfigEntry): string {
  return (proposal?.entry_type ?? type) === 'Rollback' && (expires ?? rollout) === undefined
    ? 'Restores'
    : 'Parent';
}

function EntryDetails({ entry }: { readonly entry: ConfigEntry }): JSX.Element {
  const { parent, proposal, scope, sequence, ttl_seconds: ttl, hash } = entry;
  const [node] =
    scope === 'Global' ? [] : 'Nodes' in scope ? scope.Nodes : 'Node' in scope ? [scope.Node] : [];
  return (
    <div class="details">
      <EntryEffect entry={entry} />
      {entry.entry_type === 'DriftDetected' && node !== undefined && <PresentCondition node={node} />}
      <Story sequence={sequence} />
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
            <dt>{parentLabel(entry)}</dt>
            <dd>
              <a href={linkTo('log', { entry: parent })}>entry {count(parent)}</a>
            </dd>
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
