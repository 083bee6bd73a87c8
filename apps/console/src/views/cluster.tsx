/** The members, their alarms, the state of the sites, and the map of the compute nodes. */
import type { JSX } from 'preact';
import type { ApprovalAnswer, ClusterAnswer, EmergencyStatus, MemberAnswer } from '../answers.ts';
import { useIsOld } from '../age.ts';
import { useApi } from '../api.ts';
import { Rollouts } from '../fleet/rollouts.tsx';
import { FleetSection } from '../fleet/section.tsx';
import { bytes, count, counted, duration } from '../format.ts';
import { Name } from '../names.tsx';
import { Author, Badge, Loaded, ScopeLink, Table, Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { RequestSummary } from './effect.tsx';
import { Sites, Troubles, useOverview } from './overview.tsx';

const EVERY_MS = 2_000;

export function Cluster(): JSX.Element {
  const reading = useApi<ClusterAnswer>('/api/cluster', EVERY_MS);
  const overview = useOverview();
  const isOld = useIsOld(reading);
  return (
    <>
      <h1>
        Cluster <span class="quiet">{reading.data?.cluster_id}</span>
      </h1>
      <Loaded reading={reading}>
        {(cluster) => (
          <>
            {/* What needs a person comes first. */}
            <Alarms cluster={cluster} isOld={isOld} />
            <Troubles reading={overview} />
            <Emergencies emergencies={cluster.emergencies} />
            <Approvals approvals={cluster.approvals} />
            <Summary cluster={cluster} isOld={isOld} />
            <Sites reading={overview} />
            <FleetSection />
            <Rollouts />
            <section aria-labelledby="members">
              <h2 id="members">Members</h2>
              <ul class="cards">
                {cluster.members.map((member) => (
                  <Member key={member.id} member={member} cluster={cluster} isOld={isOld} />
                ))}
              </ul>
            </section>
          </>
        )}
      </Loaded>
    </>
  );
}

interface Shown {
  readonly cluster: ClusterAnswer;
  /** Old data must not claim that all is well. */
  readonly isOld: boolean;
}

function Summary({ cluster, isOld }: Shown): JSX.Element {
  const { leader_id: leader, entries, term, alarms, members, insecure } = cluster;
  return (
    <>
      <dl class="figures">
        <div>
          <dt>Leader</dt>
          <dd>
            {isOld ? 'unknown' : leader === 0 ? <Badge level="bad">none</Badge> : `member ${String(leader)}`}
          </dd>
        </div>
        <div>
          <dt>Entries</dt>
          <dd>{count(entries)}</dd>
        </div>
        <div>
          <dt>Alarms</dt>
          <dd>
            {!isOld && alarms.length > 0
              ? count(alarms.length)
              : isOld || members.some(({ reachable }) => !reachable)
                ? 'unknown'
                : 'none'}
          </dd>
        </div>
        <div>
          <dt>Term</dt>
          <dd>{count(term)}</dd>
        </div>
      </dl>
      {insecure && (
        <p class="problem">This cluster runs with --insecure: everyone on the network can use it.</p>
      )}
    </>
  );
}

function Alarms({ cluster: { alarms, members }, isOld }: Shown): JSX.Element | false {
  const silent = members
    .filter(({ reachable }) => isOld || !reachable)
    .map(({ id }) => `member ${String(id)}`);
  if (alarms.length + silent.length === 0) return false;
  return (
    <section aria-labelledby="alarms">
      <h2 id="alarms">Alarms {alarms.length > 0 && <Badge level="bad">{alarms.length}</Badge>}</h2>
      {silent.length > 0 && <p>The present alarms of {silent.join(', ')} are unknown.</p>}
      {alarms.length > 0 && (
        <ul class="alarms">
          {alarms.map(({ code, message, since, member_id: member }) => (
            <li key={`${code} ${String(member)} ${message}`}>
              <p>
                <a href={linkTo('runbook', { alarm: code })}>{code}</a>{' '}
                <span class="quiet">
                  member {member}, since <Time at={since} full />
                </span>
              </p>
              <p>{message}</p>
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

function Emergencies({
  emergencies,
}: {
  readonly emergencies: readonly EmergencyStatus[];
}): JSX.Element | false {
  return (
    emergencies.length > 0 && (
      <section aria-labelledby="emergencies">
        <h2 id="emergencies">
          Emergencies <Badge level="bad">{emergencies.length}</Badge>
        </h2>
        <ul class="alarms">
          {emergencies.map(({ sequence, scope, reason, author, started_at: since, stale }) => (
            <li key={sequence}>
              <p>
                <ScopeLink scope={scope} />{' '}
                <span class="quiet">
                  since <Time at={since} full />, started by
                </span>{' '}
                <Author author={author} /> {stale && <Badge level="bad">over its time limit</Badge>}
              </p>
              <p>{reason}</p>
            </li>
          ))}
        </ul>
      </section>
    )
  );
}

function Approvals({ approvals }: { readonly approvals: readonly ApprovalAnswer[] }): JSX.Element | false {
  return (
    approvals.length > 0 && (
      <section aria-labelledby="approvals">
        <h2 id="approvals">
          Waiting for approval <Badge level="warning">{approvals.length}</Badge>
        </h2>
        <Table
          label="Changes that wait for a second person"
          columns={['ID', 'Change', 'Scope', 'Requested by', 'Since', 'Until']}
        >
          {approvals.map(({ id, action, scope, requester, created_at: since, expires_at: end }) => (
            <tr key={id}>
              <th scope="row">
                <a href={linkTo('log', { entry: id })}>{id}</a>
              </th>
              <td>
                {action}
                <RequestSummary sequence={id} />
              </td>
              <td>{scope}</td>
              <td>
                <Name of={requester} />
              </td>
              <td>
                <Time at={since} full />
              </td>
              <td>
                <Time at={end} full />
              </td>
            </tr>
          ))}
        </Table>
      </section>
    )
  );
}

function Member({ member, cluster, isOld }: Shown & { readonly member: MemberAnswer }): JSX.Element {
  const { id, role, reachable, version, uptime_ms: uptime, disk, promoting, grpc } = member;
  const { no_answer_reason: reason } = member;
  const alarms = cluster.alarms.filter((alarm) => alarm.member_id === id).length;
  return (
    <li class={reachable ? 'card' : 'card silent'}>
      <h3>
        Member {id}
        {isOld ? (
          <Badge>unknown</Badge>
        ) : role === 'leader' ? (
          <Badge level="accent">leader</Badge>
        ) : (
          <Badge>{promoting ? 'joining' : role}</Badge>
        )}
        {!reachable && <Badge level="bad">no answer</Badge>}
        {alarms > 0 && <Badge level="bad">{counted(alarms, 'alarms')}</Badge>}
      </h3>
      {reason !== undefined && <p>{reason}</p>}
      <dl>
        <dt>Lag</dt>
        <dd>{isOld || (!reachable && (member.lag_entries ?? 0) === 0) ? 'unknown' : lagOf(member)}</dd>
        <dt>Up</dt>
        <dd>{uptime === undefined || isOld ? '–' : duration(uptime)}</dd>
        <dt>Version</dt>
        <dd>{version === '' ? '–' : version}</dd>
        <dt>Address</dt>
        <dd>{grpc}</dd>
        {disk !== undefined && (
          <>
            <dt>Disk</dt>
            <dd>
              <meter
                min={0}
                max={disk.total_bytes}
                high={0.9 * disk.total_bytes}
                optimum={0}
                value={disk.total_bytes - disk.free_bytes}
                aria-label={`disk of member ${String(id)}`}
              />{' '}
              {bytes(disk.free_bytes)} free, journal {bytes(disk.used_bytes)}
            </dd>
          </>
        )}
      </dl>
    </li>
  );
}

function lagOf({ role, lag_entries: entries, lag_ms: ms }: MemberAnswer): JSX.Element | string {
  if (role === 'leader') return 'none';
  if (entries === undefined) return 'unknown';
  if (entries === 0) return 'none';
  const text = `${counted(entries, 'entries')}${ms === undefined ? '' : `, ${duration(ms)}`}`;
  return (ms ?? 0) > 10_000 ? <Badge level="warning">{text}</Badge> : text;
}
