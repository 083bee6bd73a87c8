/** Whole changes: one line for each, and the story of one. */
import type { JSX } from 'preact';
import { inSiteWords } from '../../../../packages/journal-state/src/config/site-kinds.ts';
import {
  progressWords,
  stateWords,
  type ChangeState,
  type ChangeSummary,
} from '../../../../packages/journal-state/src/effect/change-words.ts';
import type { ConfigEntry, EntriesAnswer } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { useRollouts } from '../fleet/rollouts.tsx';
import { clock, count, firstWords, scopeName } from '../format.ts';
import { useNames } from '../names.tsx';
import { Author, Badge, Loaded, Table, Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { entryTitle } from './effect.tsx';

const EVERY_MS = 5_000;
const COLUMNS = ['Change', 'Time', 'State', 'Message', 'Scope', 'Author', 'Progress'];
const LEVELS: Readonly<Record<ChangeState, 'good' | 'neutral' | 'warning' | 'bad' | 'accent'>> = {
  requested: 'warning',
  queued: 'accent',
  running: 'accent',
  paused: 'warning',
  'catching-up': 'accent',
  committed: 'good',
  reverted: 'bad',
  aborted: 'bad',
  denied: 'bad',
  expired: 'bad',
  replaced: 'neutral',
  'rolled-back': 'neutral',
  ended: 'neutral',
};

interface OfChange {
  readonly change: ChangeSummary;
}

export function ChangeTable({ entries }: Pick<EntriesAnswer, 'entries'>): JSX.Element {
  return (
    <Table label="Changes" columns={COLUMNS}>
      {entries
        .flatMap(({ summary }) => summary ?? [])
        .map((change) => (
          <tr key={change.id}>
            <th scope="row">
              <a href={linkTo('log', { entry: change.id })}>{count(change.id)}</a>
            </th>
            <td>
              <Time at={change.requested_at} full />
            </td>
            <td>
              <Badge level={LEVELS[change.state]}>{stateWords(change.state)}</Badge>
            </td>
            <td class="value">{firstWords(inSiteWords(change.message))}</td>
            <td>{change.scopes}</td>
            <td>{change.author}</td>
            <td class="value">
              <Progress change={change} />
            </td>
          </tr>
        ))}
    </Table>
  );
}

function Progress({ change }: OfChange): JSX.Element {
  const isOpen =
    change.rollout !== undefined && change.ended_by === undefined && change.state !== 'committed';
  return isOpen ? <OpenProgress change={change} /> : <>{progressWords(change, clock)}</>;
}

function OpenProgress({ change }: OfChange): JSX.Element {
  const rollouts = useRollouts();
  return (
    <>
      {progressWords(
        change,
        clock,
        rollouts?.find(({ sequence }) => sequence === change.rollout),
      )}
      {rollouts === undefined && '; its progress could not be checked'}
    </>
  );
}

/** Shows nothing for an entry that belongs to no change, such as a report. */
export function Story({ sequence }: { readonly sequence: number }): JSX.Element {
  const reading = useApi<EntriesAnswer>(
    pathWith('/api/entries', { change: sequence, only_changes: 1 }),
    EVERY_MS,
  );
  return (
    <Loaded reading={reading}>
      {({ entries: [first] }) =>
        first?.summary !== undefined && (
          <div class="story">
            <p>
              <strong>Change {count(first.summary.id)}</strong>{' '}
              <Badge level={LEVELS[first.summary.state]}>{stateWords(first.summary.state)}</Badge>{' '}
              <Progress change={first.summary} />
            </p>
            <Steps first={first} />
          </div>
        )
      }
    </Loaded>
  );
}

/** Lists the first entry of a change, and the newest page of the others. */
function Steps({ first }: { readonly first: ConfigEntry }): JSX.Element {
  const change = first.sequence;
  const reading = useApi<EntriesAnswer>(pathWith('/api/entries', { change, from: change + 1 }), EVERY_MS);
  return (
    <Loaded reading={reading}>
      {({ entries, more }) =>
        entries.length > 0 && (
          <ol aria-label={`Story of change ${String(change)}`}>
            <Step entry={first} />
            {more && (
              <li>
                <a href={linkTo('log', { change, before: entries.at(-1)?.sequence })}>
                  Show the steps in between
                </a>
              </li>
            )}
            {entries.toReversed().map((entry) => (
              <Step key={entry.sequence} entry={entry} />
            ))}
          </ol>
        )
      }
    </Loaded>
  );
}

function Step({ entry }: { readonly entry: ConfigEntry }): JSX.Element {
  const nameOf = useNames();
  return (
    <li>
      <a href={linkTo('log', { entry: entry.sequence })}>entry {count(entry.sequence)}</a>
      <Time at={entry.timestamp} full />
      <span class="what">
        {entryTitle(entry, nameOf)}
        {entry.scope !== 'Global' && <span class="quiet"> {scopeName(entry.scope)}</span>}
      </span>
      <Author author={entry.author} />
    </li>
  );
}
