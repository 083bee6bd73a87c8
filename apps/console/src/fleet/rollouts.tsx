/** The progress of rollouts: those that run, and the last one that has ended. */
import type { JSX } from 'preact';
import type { RolloutsAnswer, RolloutStatus } from '../answers.ts';
import { useApi } from '../api.ts';
import { count } from '../format.ts';
import { Name } from '../names.tsx';
import { Badge, Loaded, Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { inSiteWords } from '../../../../packages/journal-state/src/config/site-kinds.ts';
import {
  catchUpWords,
  isQueued,
  NODE_STATE_WORDS,
  pauseWords,
} from '../../../../packages/journal-state/src/effect/rollout-progress.ts';

const EVERY_MS = 2_000;
const LEVELS = { running: 'accent', paused: 'warning', complete: 'good', undone: 'bad' } as const;
const ORDER = Object.keys(NODE_STATE_WORDS);
/** A longer host list would not fit into a request. */
const LINKED_LENGTH_MAX = 1_000;

export function Rollouts(): JSX.Element {
  const reading = useApi<RolloutsAnswer>('/api/rollouts', EVERY_MS);
  return (
    <section aria-label="Rollouts">
      {((reading.data?.rollouts.length ?? 0) > 0 || reading.error !== undefined) && (
        <>
          <h2>Rollouts</h2>
          <Loaded reading={reading}>
            {({ rollouts }) =>
              rollouts.map((rollout) => <Rollout key={rollout.sequence} rollout={rollout} />)
            }
          </Loaded>
        </>
      )}
    </section>
  );
}

function Rollout({ rollout }: { readonly rollout: RolloutStatus }): JSX.Element {
  const {
    name,
    sequence,
    state,
    message,
    author,
    scopes,
    wave,
    wave_count: waves,
    reason,
    ended_by: end,
    undo,
    jobs_end_by: jobsEnd,
  } = rollout;
  const nodes = ORDER.flatMap((each) => rollout.nodes.filter((group) => group.state === each));
  const sum = (groups: typeof nodes): number => groups.reduce((total, group) => total + group.count, 0);
  const passed = sum(nodes.filter((group) => group.state === 'passed'));
  const ending = catchUpWords(rollout) ?? inSiteWords(reason);
  const labeled = nodes.map((group) => ({
    ...group,
    state: NODE_STATE_WORDS[group.state] + (group.unchecked ? ', with unknown checks' : ''),
  }));
  const unconfirmed = (undo?.others ?? []).map((each) => ({
    ...each,
    state: 'unconfirmed',
    output: each.reason,
  }));
  return (
    <div class="fleet rollout">
      <p>
        <a href={linkTo('log', { before: sequence + 1 })}>
          <strong>{name}</strong>
        </a>{' '}
        <Badge level={LEVELS[rollout.catch_up === 'paused' ? 'paused' : state]}>
          {isQueued(rollout) ? 'queued' : state}
        </Badge>{' '}
        {inSiteWords(message)}{' '}
        <span class="quiet">
          {scopes}, by <Name of={author} />, <Time at={rollout.started_at} />
        </span>
      </p>
      {state !== 'undone' && (
        <div class="waves" aria-hidden="true">
          {nodes.map((group) => (
            <span
              key={`${group.state} ${group.output}`}
              class={group.state}
              style={{ flexGrow: String(group.count) }}
            />
          ))}
        </div>
      )}
      <p>
        {end === undefined ? (
          rollout.plan.rolling === undefined && (
            <strong>
              Wave {wave} of {waves}.{' '}
            </strong>
          )
        ) : (
          <>
            Ended by <a href={linkTo('log', { before: end + 1 })}>entry {count(end)}</a>
            {ending === '' ? '. ' : `: ${ending}.${state === 'undone' ? '' : ' '}`}
          </>
        )}
        {state !== 'undone' &&
          nodes.length > 0 &&
          `${count(passed)} of ${count(sum(nodes))} nodes have passed.`}
        {undo !== undefined && (
          <strong>{` Undone on ${count(undo.confirmed)} of ${count(undo.total)}.`}</strong>
        )}
        {end === undefined &&
          reason !== '' &&
          (state === 'paused' ? ` Paused: ${pauseWords(rollout)}.` : ` It waits for ${inSiteWords(reason)}.`)}
        {jobsEnd !== undefined &&
          (jobsEnd === 'unknown' ? (
            ' The end of some jobs is unknown.'
          ) : (
            <>
              {' '}
              The jobs end by <Time at={jobsEnd} full />.
            </>
          ))}
      </p>
      <dl class="facts">
        {[...labeled, ...unconfirmed].map(({ state: of, count: size, names, output }) => (
          <>
            <dt>
              {count(size)} {of}
            </dt>
            <dd>
              {names.length > LINKED_LENGTH_MAX ? (
                `${names.slice(0, 200)}…`
              ) : (
                <a href={linkTo('nodes', { search: size === 1 ? `=${names}` : names })}>{names}</a>
              )}
              {output !== '' && <span class="quiet"> {inSiteWords(output).replaceAll('\n', '; ')}</span>}
            </dd>
          </>
        ))}
      </dl>
    </div>
  );
}
