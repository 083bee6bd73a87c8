/** Shows above every view whether its member answers, and whether that member has the newest entries. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { useIsOld } from './age.ts';
import type { PulseAnswer } from './answers.ts';
import { NoAnswerError, noteHistory, useApi } from './api.ts';
import { duration } from './format.ts';
import { Time } from './parts.tsx';
import { linkTo } from './route.ts';

const EVERY_MS = 2_000;
const LAG_MS_MAX = 10_000;

export function MemberState({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const reading = useApi<PulseAnswer>('/api/pulse', EVERY_MS);
  const { data, error, arrivedMs } = reading;
  useEffect(() => noteHistory(data?.history), [data?.history]);
  const isOld = useIsOld(reading);
  const member = data === undefined ? 'This member' : `Member ${String(data.member_id)}`;
  const last = arrivedMs !== undefined && <Time at={new Date(arrivedMs).toISOString()} />;
  const isBehind = !isOld && data !== undefined && (data.leader_id === 0 || data.lag_ms > LAG_MS_MAX);
  return (
    <>
      {error instanceof NoAnswerError ? (
        <div class="problem" role="alert">
          <p>
            <strong>{member} does not answer.</strong> {error.message}
          </p>
          {/* A screen reader would repeat the alert every second. */}
          {last !== false && <p aria-live="off">Its last answer came {last}.</p>}
          <OtherMembers pulse={data} />
        </div>
      ) : isBehind ? (
        <div class="problem" role="alert">
          <p>
            <strong>
              {member}{' '}
              {data.leader_id === 0 ? 'has no leader' : `is ${duration(data.lag_ms)} behind the leader`}.
            </strong>{' '}
            This page can lack the newest changes.{' '}
            {data.leader_id === 0 && <a href={linkTo('runbook', { alarm: 'noLeader' })}>What to do</a>}
          </p>
          <OtherMembers pulse={data} />
        </div>
      ) : (
        <p class="member-state">
          {last === false ? (
            '\u00A0'
          ) : (
            <>
              {member} answered {isOld ? last : 'just now'}
            </>
          )}
        </p>
      )}
      {data?.is_demo === true && (
        <p class="demo">
          <strong>Demo.</strong> All compute nodes are simulated. The journal is real.
        </p>
      )}
      {/* Without a key, Preact takes an alert for this element, and the view loses its state. */}
      <div key="view" class={isBehind ? 'behind' : undefined}>
        {children}
      </div>
    </>
  );
}

/** Links to the same view on the other members. */
function OtherMembers({ pulse }: { readonly pulse: PulseAnswer | undefined }): JSX.Element | false {
  const others = pulse?.members.filter(({ id, metrics }) => id !== pulse.member_id && metrics !== '') ?? [];
  return (
    others.length > 0 && (
      <p>
        Open this page on{' '}
        {others.map(({ id, metrics }, at) => (
          <span key={id}>
            {at > 0 && ' or '}
            <a href={`${location.protocol}//${metrics}/${location.hash}`}>member {id}</a>
          </span>
        ))}
        .
      </p>
    )
  );
}
