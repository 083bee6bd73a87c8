/** The progress of rollouts: those that run, and the last one that has ended. */
import type { JSX } from 'preact';
import type { RolloutsAnswer, RolloutStatus } from '../answers.ts';
import { useIsOld } from '../age.ts';
import { useApi } from '../api.ts';
import { clock, count } from '../format.ts';
import { Name } from '../names.tsx';
import { Badge, Loaded, NodesLink, Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { inSiteWords } from '../../../../packages/journal-state/src/config/site-kinds.ts';
import { stateWords } from '../../../../packages/journal-state/src/effect/change-words.ts';
import {
  catchUpWords,
  isQueued,
  NODE_STATE_WORDS,
  pauseWords,
  waitWords,
} from '../../../../packages/journal-state/src/effect/rollout-progress.ts';

const EVERY_MS = 2_000;
const LEVELS = { running: 'accent', paused: 'warning', complete: 'good', undone: 'bad' } as const;
const ORDER = Object.keys(NODE_STATE_WORDS);

/** Returns undefined if the present progress could not be read, and no rollouts before the first response. */
export function useRollouts(): readonly RolloutStatus[] | undefined {
  const reading = useApi<RolloutsAnswer>('/api/rollouts', EVERY_MS);
  return useIsOld(reading) || reading.error !== undefined ? undefined : (reading.data?.rollouts ?? []);
}

/** Returns a sentence with what an open rollout waits for, and since when. */
function waitOf(rollout: RolloutStatus): string {
  const { catch_up: late, reason, state, wait } = rollout;
  if ((late ?? state) !== 'paused') return reason === '' ? '' : ` It ${waitWords(rollout, clock)}.`;
  const why = reason === '' || late !== undefined ? '' : ` Paused: ${pauseWords(rollout)}.`;
  return `${why} It waits for a person${wait === undefined ? '' : ` since ${clock(wait.since)}`}.`;
}

export function RolloutWait({ name }: { readonly name: string }): JSX.Element {
  const rollouts = useRollouts();
  const rollout = rollouts?.find((each) => each.name === name);
  return <>{rollouts === undefined ? ' Its progress could not be checked.' : rollout && waitOf(rollout)}</>;
}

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
  const ending = catchUpWords(rollout, clock) ?? inSiteWords(reason);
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
        <a href={linkTo('log', { entry: sequence })}>
          <strong>{name}</strong>
        </a>{' '}
        <Badge level={LEVELS[rollout.catch_up === 'paused' ? 'paused' : state]}>
          {isQueued(rollout) ? 'queued' : stateWords(state)}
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
            Ended by <a href={linkTo('log', { entry: end })}>entry {count(end)}</a>
            {ending === '' ? '. ' : `: ${ending}.${state === 'undone' ? '' : ' '}`}
          </>
        )}
        {state !== 'undone' &&
          nodes.length > 0 &&
          `${count(passed)} of ${count(sum(nodes))} nodes have passed.`}
        {undo !== undefined && (
          <strong>{` Reverted on ${count(undo.confirmed)} of ${count(undo.total)}.`}</strong>
        )}
        {undo?.since !== undefined && ` It waits for the others since ${clock(undo.since)}.`}
        {undo?.testing && ' The observer has yet to test the revert.'}
        {undo?.findings && ` The observer reports: ${undo.findings.join('; ')}.`}
        {(end === undefined || rollout.catch_up === 'paused') && waitOf(rollout)}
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
              <NodesLink names={names} size={size} />
              {output !== '' && <span class="quiet"> {inSiteWords(output).replaceAll('\n', '; ')}</span>}
            </dd>
          </>
        ))}
      </dl>
    </div>
  );
}
