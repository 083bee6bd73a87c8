/** What is special about one compute node. It begins the node's page. */
import type { JSX } from 'preact';
import type { NodeAnswer, NodeRow } from '../answers.ts';
import { pathWith, useApi } from '../api.ts';
import { ConditionMark, LOOKS } from '../fleet/conditions.tsx';
import { RolloutWait } from '../fleet/rollouts.tsx';
import { SilentMembers } from '../fleet/section.tsx';
import { count, counted, duration } from '../format.ts';
import { Name } from '../names.tsx';
import { Loaded, Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { inSiteWords } from '../../../../packages/journal-state/src/config/site-kinds.ts';

const EVERY_MS = 3_000;

export function NodeFacts({ node }: { readonly node: string }): JSX.Element {
  const reading = useApi<NodeAnswer>(pathWith('/api/node', { node }), EVERY_MS);
  return (
    <>
      <Loaded reading={reading}>{(answer) => <Facts node={answer} />}</Loaded>
      <h2>Configuration</h2>
    </>
  );
}

/** The log has only the keys of a report. The members know the reason for as long as the node gives it. */
export function PresentCondition({ node }: { readonly node: string }): JSX.Element {
  return (
    <Loaded reading={useApi<NodeAnswer>(pathWith('/api/node', { node }))}>
      {({ condition, reason }) => (
        <p>
          <a href={linkTo('config', { node })}>{node}</a> is now {condition}
          {reason !== '' && `: ${inSiteWords(reason)}`}
        </p>
      )}
    </Loaded>
  );
}

export const lastContact = ({ heard_ago_ms: ms }: NodeRow): string =>
  ms === undefined ? 'none' : ms === 0 ? 'connected' : ms < 1_000 ? 'now' : `${duration(ms)} ago`;

function Facts({ node }: { readonly node: NodeAnswer }): JSX.Element {
  const { node_id: id, vcluster_id: vcluster, condition, reason, groups, drift } = node;
  const { booted_version: booted, enrollment_state: enrollment } = node;
  const [, awaited] = /^(rollout-\d+): waiting/u.exec(reason) ?? [];
  return (
    <div class="fleet">
      <p class="node-condition">
        <ConditionMark condition={condition} />{' '}
        {reason === '' ? LOOKS[condition].meaning : inSiteWords(reason)}
        {node.since !== undefined && (
          <>
            , since <Time at={node.since} full />
          </>
        )}
      </p>
      <SilentMembers members={node.silent_members} />
      {node.emergencies.map(({ sequence, started_at: since, author, reason: why }) => (
        <p key={sequence} class="problem">
          <strong>Emergency</strong> since <Time at={since} full />, started by <Name of={author} />: {why}
        </p>
      ))}
      {node.rollout !== undefined && (
        <p class="age">
          This node gets the change of <a href={linkTo('cluster')}>{node.rollout}</a>, which is not committed
          yet.
          <RolloutWait name={node.rollout} />
        </p>
      )}
      {awaited !== undefined && (
        <p class="age">
          This node waits for its turn in <a href={linkTo('cluster')}>{awaited}</a>.
          <RolloutWait name={awaited} />
        </p>
      )}
      <dl class="node-facts">
        <div>
          <dt>Virtual cluster</dt>
          <dd>{vcluster === null ? 'none' : <a href={linkTo('config', { vcluster })}>{vcluster}</a>}</dd>
        </div>
        <div>
          <dt>Groups</dt>
          <dd>
            {groups.length === 0 && 'none'}
            {groups.map((group, at) => (
              <span key={group}>
                {at > 0 && ', '}
                <a href={linkTo('group', { name: group })}>{group}</a>
              </span>
            ))}
          </dd>
        </div>
        <div>
          <dt>Last contact</dt>
          <dd>
            {lastContact(node)}, <a href={linkTo('timeline', { node: id })}>timeline</a>
          </dd>
        </div>
        <div>
          <dt>Recorded state</dt>
          <dd>{node.config_state}</dd>
        </div>
        <div>
          <dt>Applied entry</dt>
          <dd>{booted === undefined ? 'not reported' : count(booted)}</dd>
        </div>
        <div>
          <dt>Own values</dt>
          <dd>
            {counted(node.deviations, 'keys')}, <a href={linkTo('log', { node: id })}>log</a>
          </dd>
        </div>
        {enrollment !== undefined && (
          <div>
            <dt>Enrollment</dt>
            <dd>{enrollment}</dd>
          </div>
        )}
        {drift !== undefined && (
          <div class="wide">
            <dt>
              Differs since <Time at={drift.since} full />
            </dt>
            <dd>
              {drift.first.map(inSiteWords).join(', ')}
              {drift.count > drift.first.length &&
                ` and ${drift.full ? 'at least ' : ''}${count(drift.count - drift.first.length)} more`}{' '}
              (<a href={linkTo('log', { entry: drift.sequence })}>entry {count(drift.sequence)}</a>)
            </dd>
          </div>
        )}
      </dl>
    </div>
  );
}
