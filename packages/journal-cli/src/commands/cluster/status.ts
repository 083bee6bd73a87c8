/** `pact-journal status`: shows the leader, all members, drifted nodes and alarms. */
import type { Command } from 'commander';
import { reportCluster, type ClusterReport, type MemberReport } from '../../output/cluster-report.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { withLocalReads } from '../../connection/journal.ts';
import { countVoters, twoVotersWarnings } from '../../members/two-voters.ts';
import { memberLag, memberState } from '../../output/members.ts';
import {
  COUNTED_MAX,
  SHOWN_MAX,
  REPORT_COLUMNS,
  reportCells,
  type NodesReport,
} from '../../output/node-reports.ts';
import type { Output } from '../../output/output.ts';
import { describeScope, formatTime } from '../../output/render.ts';
import { rolloutHeadline } from '../../output/rollout.ts';
import { addWatchOption, printOrWatch, type WatchFlags } from '../../output/watching.ts';
import {
  formatBytes,
  formatCount,
  formatSpan,
  printFields,
  printTable,
  shorten,
} from '../../output/tables.ts';
import { alarmLines } from '../../output/alarms.ts';
import { printOverview } from '../../output/changes.ts';

const COLUMNS = ['ID', 'ROLE', 'STATE', 'LAG', 'VERSION', 'UP', 'DISK', 'FREE', 'GRPC'] as const;

export function register(program: Command, context: CliContext): void {
  const status = program
    .command('status')
    .description(
      'Show the leader, all members, whether each site is in effect, drifted nodes, emergencies, waiting approvals, rollouts and each kind of alarm. It asks every member, and shows why one does not respond. ' +
        'It exits with 3 if there is no leader.',
    );
  addWatchOption(status).action((flags: WatchFlags) =>
    withLocalReads(context, (journal) =>
      printOrWatch(
        context,
        flags,
        () => reportCluster(context, journal),
        (report) => {
          if (context.globals.json) context.out.json(report);
          else print(context.out, report);
          if (report.leader_id === 0) throw noLeader(report);
          for (const warning of twoVotersWarnings(countVoters(report.members))) context.out.warn(warning);
        },
      ),
    ),
  );
}

function print(out: Output, report: ClusterReport): void {
  printFields(out, [
    ...(report.cluster_id === '' ? [] : [['cluster', report.cluster_id] as const]),
    ['leader', report.leader_id === 0 ? out.colors.red('none') : `member ${String(report.leader_id)}`],
    ['term', String(report.term)],
    ['entries', formatCount(report.entries)],
    ['committed', String(report.commit_index)],
    ['applied', String(report.applied_index)],
    [
      'answered by',
      `member ${String(report.node_id)} (${report.role}${report.version === '' ? '' : `, version ${report.version}`})`,
    ],
    ...levelFields(report),
    ...certificateFields(report),
    ...insecureFields(out, report),
  ]);
  out.line('');
  printTable(out, COLUMNS, report.members.map(row));
  for (const { id, no_answer_reason: reason } of report.members)
    if (reason !== null) out.line(`no answer from member ${String(id)}: ${reason}`);
  if (report.nodes !== undefined) printNodes(out, report.nodes);
  if (report.overview !== undefined) printOverview(out, report.overview);
  const emergencies = report.emergencies.map(
    ({ scope, started_at, reason }) =>
      `emergency of ${describeScope(scope)} since ${formatTime(started_at)}: ${shorten(reason ?? '', 60)}`,
  );
  const approvals = report.approvals.map(
    ({ approval_id, action, created_at, scope, requester }) =>
      `approval ${approval_id} waits: ${action} of ${shorten(scope, 60)} by ${out.names.of(requester)}, since ${formatTime(created_at)}`,
  );
  for (const [command, lines] of Object.entries({
    'emergency list': emergencies,
    'policy approvals': approvals,
    'rollout status': report.rollouts.filter(({ catch_up }) => catch_up !== 'resting').map(rolloutHeadline),
  })) {
    for (const line of lines.slice(0, SHOWN_MAX)) out.line(line);
    if (lines.length > SHOWN_MAX)
      out.line(`and ${formatCount(lines.length - SHOWN_MAX)} more, see pact-journal ${command}`);
  }
  for (const [list, reason] of Object.entries(report.unchecked ?? {}))
    out.line(`${list} could not be checked: ${reason}`);
  for (const line of alarmLines(report.alarms)) out.line(`${out.colors.red('alarm')} ${line}`);
}

/** Prints nothing if all nodes have their configuration. */
function printNodes(out: Output, { drifted, first_drifted: first, outdated }: NodesReport): void {
  const count = (found: number): string =>
    found < COUNTED_MAX ? formatCount(found) : `at least ${formatCount(found)}`;
  if (drifted > 0) {
    out.line('');
    printTable(
      out,
      ['DRIFTED NODE', ...REPORT_COLUMNS],
      first.map((node) => [node.node_id, ...reportCells(node)]),
    );
    if (drifted > first.length)
      out.line(`drifted nodes: ${count(drifted)}, see pact-journal node list --state Drifted`);
  }
  if (outdated > 0) out.line(`outdated nodes: ${count(outdated)}, see pact-journal node list --outdated`);
}

/** Alarms of members that wait for other members. No election can succeed while one of them is raised. */
const WAITING: ReadonlySet<string> = new Set([
  'waitingForMembers',
  'memberListsDiffer',
  'dataLost',
  'membersLostData',
]);

/** Reports the number of missing voters and what to do. */
function noLeader({ members, alarms, node_id }: ClusterReport): CliError {
  if (alarms.some((alarm) => alarm.code === 'removed' && alarm.node_id === node_id))
    return new CliError('unreachable', `member ${String(node_id)} was removed: use another member`);
  if (alarms.some(({ code }) => WAITING.has(code)))
    return new CliError('unreachable', 'there is no leader: the alarms show what the members wait for');
  const voters = members.filter(({ role }) => role !== 'learner');
  if (voters.length === 0)
    return new CliError(
      'unreachable',
      `member ${String(node_id)} has not joined a cluster: see its alarms and its log`,
    );
  const silent = voters.filter(({ reachable }) => !reachable).map(({ id }) => `member ${String(id)}`);
  const needed = Math.floor(voters.length / 2) + 1;
  const answering = voters.length - silent.length;
  if (answering >= needed && alarms.some(({ code }) => code === 'otherJournal'))
    return new CliError(
      'unreachable',
      'there is no leader, and the members have different journals: see the alarms',
    );
  const counts = `there is no leader: ${String(answering)} of ${String(voters.length)} voters respond, but ${String(needed)} are needed`;
  const advice =
    answering >= needed
      ? 'try again in a few seconds; if there is still no leader, check the alarms and the logs of the voters'
      : `start ${silent.join(' and ')} again; if their data is lost, see docs/operations/runbooks.md`;
  return new CliError('unreachable', `${counts}; ${advice}`);
}

function row(member: MemberReport): readonly string[] {
  const { disk, uptime_ms: uptimeMs } = member;
  const state = memberState(member);
  return [
    String(member.id),
    member.role,
    member.reachable ? state : `${state}, no answer`,
    memberLag(member),
    member.version === '' ? '-' : member.version,
    uptimeMs === null ? '-' : formatSpan(uptimeMs),
    disk === null ? '-' : formatBytes(disk.used_bytes),
    disk === null ? '-' : `${formatBytes(disk.free_bytes)} (${share(disk.free_bytes, disk.total_bytes)})`,
    member.grpc,
  ];
}

function share(part: number, whole: number): string {
  return `${String(whole === 0 ? 0 : Math.floor((100 * part) / whole))}%`;
}

/** Shows the feature level, and the members that keep it from rising. */
function levelFields({
  feature_level: level,
  members,
}: ClusterReport): readonly (readonly [string, string])[] {
  if (level === undefined || level === null) return [];
  const note = (what: string, found: readonly MemberReport[]): readonly string[] =>
    found.length === 0 ? [] : [`${what} ${found.map(({ id }) => `member ${String(id)}`).join(', ')}`];
  const highest = Math.max(...members.map(({ feature_level }) => feature_level ?? level));
  const holding = members.filter(({ holds_feature_level }) => holds_feature_level === true);
  const older = members.filter(({ feature_level }) => (feature_level ?? level) < highest);
  const notes = [...note('held by', holding), ...note('waits for', older)];
  // The journal does not record upgrades, so the wait is at least as old as the longest run of an upgraded member.
  const uptimesMs = members.flatMap(({ feature_level, uptime_ms }) =>
    (feature_level ?? level) > level ? (uptime_ms ?? []) : [],
  );
  const since =
    notes.length > 0 && uptimesMs.length > 0
      ? `, since ${formatTime(new Date(Date.now() - Math.max(...uptimesMs)).toISOString())} or earlier`
      : '';
  return [['feature level', [String(level), ...notes].join('; ') + since]];
}

/** Shows the certificate that expires first. */
function certificateFields({ members }: ClusterReport): readonly (readonly [string, string])[] {
  const all = members.flatMap(({ id, certificates }) => (certificates ?? []).map((one) => ({ id, ...one })));
  const first = all.sort((a, b) => (a.not_after < b.not_after ? -1 : 1))[0];
  if (first === undefined) return [];
  const { id, purpose, subject, not_after: notAfter } = first;
  return [
    ['certificates', `valid until ${formatTime(notAfter)} (${purpose} of ${subject}, member ${String(id)})`],
  ];
}

/** Shows members that run with `--insecure`. */
function insecureFields(
  out: Output,
  { members, version }: ClusterReport,
): readonly (readonly [string, string])[] {
  const nodes = members.filter(({ insecure }) => insecure === true).map(({ id }) => `member ${String(id)}`);
  if (nodes.length === 0) return [];
  // A journal that another program embeds has no version, and no flags.
  const cause = version === '' ? 'admits every caller' : 'started with --insecure';
  return [['INSECURE', out.colors.red(`${nodes.join(', ')}: ${cause}`)]];
}
