/** Collects the status of the cluster from all members. */
import type {
  AlarmStatus,
  CertificateStatus,
  ClusterStatus,
  DiskStatus,
  JournalClient,
  MemberSummary,
} from '@pact-journal/journal-client';
import type { RolloutStatus } from '@pact-journal/journal-state/internal/rollouts';
import { noAnswerReason } from '@pact-journal/rpc-server/internal/network';
import type { CliContext } from '../context.ts';
import { withMember } from '../connection/journal.ts';
import { describeFailure } from '../errors.ts';
import { reportNodes, type NodesReport } from './node-reports.ts';
import type { ChangeOverview } from '@pact-journal/journal-state/internal/effect';
import { ifUnimplemented } from '../connection/endpoint-errors.ts';

/** Time limit for one member, in milliseconds. */
const MEMBER_TIMEOUT_MS = 2_000;
/** The leader asks all members about their nodes, and waits for a silent one. */
const OVERVIEW_TIMEOUT_MS = 5_000;

/** A member and its own report. The fields are null if it does not respond. */
export interface MemberReport extends MemberSummary {
  /** False if it does not respond at its client address. */
  readonly reachable: boolean;
  /** Why it does not respond there, and what to do. */
  readonly no_answer_reason: string | null;
  readonly applied_index: number | null;
  readonly uptime_ms: number | null;
  readonly disk: DiskStatus | null;
  readonly certificates: readonly CertificateStatus[] | null;
  /** True if the member runs with `--insecure`. */
  readonly insecure: boolean | null;
}

/** The status of one member, with the reports and alarms of all members. */
export interface ClusterReport extends ClusterStatus {
  readonly members: readonly MemberReport[];
  /** Missing if the caller cannot list compute nodes. */
  readonly nodes?: NodesReport;
  /** These lists contain only what the caller can read. */
  readonly emergencies: Awaited<ReturnType<JournalClient['emergencies']>>;
  readonly approvals: Awaited<ReturnType<JournalClient['approvals']>>;
  /** Those that have not ended. Only the leader lists them. */
  readonly rollouts: readonly RolloutStatus[];
  /** Missing if it could not be read, and for a journal of the library. */
  readonly overview?: ChangeOverview;
  /** The lists that could not be read, and so are empty, each with the reason. Missing if all were read. */
  readonly unchecked?: Readonly<Record<string, string>>;
}

/** The answer of a member, and the reason if it does not respond at its client address. */
interface Answer {
  readonly status?: ClusterStatus | undefined;
  readonly problem?: string;
}

/** Requests the status of one endpoint, and then of every member in it. */
export async function reportCluster(context: CliContext, journal: JournalClient): Promise<ClusterReport> {
  const first = await journal.status();
  const answers = await Promise.all(
    first.members.map(async (member): Promise<Answer> =>
      member.id === first.node_id ? { status: first } : ask(context, journal, member),
    ),
  );
  const alarms: AlarmStatus[] = answers.flatMap(({ status }) => status?.alarms ?? []);
  // A removed member is not in the list, but its alarms matter too.
  if (!first.members.some(({ id }) => id === first.node_id)) alarms.push(...first.alarms);
  // Such a member can refuse all reads, and their retries would delay the alarm.
  const isIsolated = first.leader_id === 0 && first.alarms.some(({ code }) => code === 'otherJournal');
  const isRemoved = first.alarms.some(({ code }) => code === 'removed');
  const call = { deadlineMs: MEMBER_TIMEOUT_MS };
  const failures = new Map<string, string>();
  const unread =
    (list: string) =>
    (error: unknown): readonly never[] => {
      failures.set(list, describeFailure(error).message);
      return [];
    };
  if (first.leader_id === 0)
    for (const list of ['rollouts', 'sites']) failures.set(list, 'there is no leader');
  const [nodes, emergencies, listed, rollouts, [overview]] = await Promise.all([
    isIsolated || isRemoved ? undefined : reportNodes(journal),
    journal.emergencies(undefined, call).catch(unread('emergencies')),
    journal.approvals(undefined, call).catch(unread('approvals')),
    first.leader_id === 0 ? [] : journal.changes.rollouts.list({}, call).catch(unread('rollouts')),
    first.leader_id === 0
      ? []
      : journal.changes.rollouts
          .overview({ deadlineMs: OVERVIEW_TIMEOUT_MS })
          .then((found) => [found], ifUnimplemented([]))
          .catch(unread('sites')),
  ]);
  const approvals = listed.filter(({ status }) => status === 'pending');
  if (approvals.length > 0) await context.out.names.load(journal);
  const members = first.members.map((member, at) => describe(member, answers[at] ?? {}));
  return {
    ...first,
    members,
    alarms,
    emergencies,
    approvals,
    rollouts,
    ...(overview && { overview }),
    ...(failures.size > 0 && { unchecked: Object.fromEntries([...failures].sort()) }),
    ...(nodes === undefined ? {} : { nodes }),
  };
}

async function ask(context: CliContext, journal: JournalClient, member: MemberSummary): Promise<Answer> {
  const { id, grpc, active } = member;
  if (grpc === '') return { problem: 'its client address is unknown' };
  const call = { deadlineMs: MEMBER_TIMEOUT_MS };
  try {
    const status = await withMember(context, member, (own, at) => own.status({ ...call, ...at }));
    if (status.node_id === id) return { status };
    const other = `member ${String(status.node_id)} (version ${status.version}) answers instead`;
    return { problem: `${other}: correct the address` };
  } catch (error) {
    const problem = noAnswerReason(error, grpc);
    if (active === false) return { problem };
    // Other members can possibly reach it. Then its alarms are known, for example about its certificate.
    const status = await journal.status({ ...call, member: id }).catch(() => undefined);
    return status?.node_id === id ? { status, problem } : { problem };
  }
}

function describe(member: MemberSummary, { status, problem }: Answer): MemberReport {
  return {
    ...member,
    version: status?.version ?? member.version,
    reachable: problem === undefined,
    no_answer_reason: problem ?? null,
    applied_index: status?.applied_index ?? null,
    uptime_ms: status?.uptime_ms ?? null,
    disk: status?.disk ?? null,
    certificates: status?.certificates ?? null,
    insecure: status?.insecure ?? null,
  };
}
