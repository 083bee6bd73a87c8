/** `POST /boot/NODE/slurm`: keeps the newest report of each observer in memory. Each member also collects them from the other members. */
import { status } from '@grpc/grpc-js';
import type { SlurmOutage, SlurmReport } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import { invalid } from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import { z } from 'zod';
import type { SlurmNames } from '../../delivery/slurm-names.ts';
import { slurmWatchers } from '../../delivery/slurm-support.ts';
import type { FleetHost, NodeRequest } from '../../host.ts';
import { answerAs, type HttpResponse } from '../../requests/http-response.ts';
import type { OutputFilter } from '../../requests/node-output.ts';
import { nodeOf } from '../../requests/node-paths.ts';
import { otherMembers } from '../../requests/other-members.ts';
import { named } from '../sightings.ts';

export interface DatedReport extends SlurmReport {
  readonly observer: string;
  /** By the clock of the journal. */
  readonly atMs: number;
}

type IndexedReport = DatedReport & { readonly byName: ReadonlyMap<string, SlurmOutage> };

const BODY_BYTES_MAX = 3 * 1024 * 1024;
/** An observer reports every minute. */
const CURRENT_MS = 180_000;
/** A timer and the clock of the journal round differently. */
const TIMER_SLACK_MS = 100;

const printable = (text: string): string => text.replaceAll(/[^ -~]/gu, '?');

function reportIn(body: string): SlurmReport {
  const text = z.string().max(256).transform(printable);
  const outage = z.object({
    name: text,
    state: text,
    reason: text,
    since: z
      .number()
      .min(0)
      .max(2 ** 40),
    isAutomatic: z.boolean(),
    isForRollout: z.boolean().optional(),
  });
  try {
    return z
      .object({ total: z.number().min(0), outages: z.array(outage), isStale: z.boolean() })
      .parse(JSON.parse(body));
  } catch {
    throw invalid('expected JSON with total, outages and isStale');
  }
}

export class SlurmReports {
  readonly #member: FleetHost;
  readonly #names: Pick<SlurmNames, 'nodeFor'>;
  readonly #onNews: () => void;
  /** Those that this member has received itself, as JSON. */
  readonly #own = new Map<string, string>();
  readonly #all = new Map<string, IndexedReport>();

  /** `onNews` is called when a report arrives or becomes outdated. */
  constructor(member: FleetHost, names: Pick<SlurmNames, 'nodeFor'>, onNews: () => void) {
    this.#names = names;
    this.#member = member;
    this.#onNews = onNews;
  }

  get own(): string[] {
    return [...this.#own.values()];
  }

  /** Each outage is only in the report that counts for its node. */
  get all(): readonly DatedReport[] {
    return Array.from(this.#all.values(), (report) => ({
      ...report,
      outages: report.outages.filter(({ name }) => this.#reportAbout(name) === report),
    }));
  }

  /** Returns false if the request is not for this path. */
  serve(request: NodeRequest): boolean {
    const nodeId = nodeOf(request, '/slurm');
    const { path } = journal.NodeServiceDefinition.reportNodes;
    return nodeId !== undefined && answerAs(path, request, this.#accept(request, nodeId), this.#member);
  }

  /** Asks the other members. It sends nothing in a site without such observers. */
  async collect(): Promise<void> {
    if (slurmWatchers(this.#member.journal()).size === 0) return;
    const { listFollowers } = journal.RolloutServiceDefinition;
    const answers = await Promise.all(
      otherMembers(this.#member).map((ask) => ask(listFollowers, { only: named([]), withSlurm: true })),
    );
    for (const json of answers.flatMap((answer) => answer?.slurmReports?.texts ?? []))
      this.#add(JSON.parse(json) as DatedReport);
  }

  /** Returns undefined unless the node is out of service, or its observers have stopped seeing Slurm. A reason counts as the node's output. */
  describe(nodeId: string, filter: OutputFilter): string | undefined {
    const report = this.#reportAbout(nodeId);
    if (report === undefined) return undefined;
    const [outage, isCurrent] = [report.byName.get(nodeId), this.#isCurrent(report)];
    if (outage === undefined) return isCurrent ? undefined : 'Slurm: no current report';
    const { reason, state } = outage;
    return `Slurm: ${isCurrent ? '' : 'last seen '}${state}${reason !== 'none' && filter(nodeId, reason) === reason ? `: ${reason}` : ''}`;
  }

  /** Returns true if a current report has the node out of service, for another reason than a rollout. */
  isOutOfService(nodeId: string): boolean {
    // The leader asks about every node in each round, and the policy costs more than this.
    if (![...this.#all.values()].some(({ byName }) => byName.has(nodeId))) return false;
    const report = this.#reportAbout(nodeId);
    const outage = report?.byName.get(nodeId);
    return (
      report !== undefined && outage !== undefined && outage.isForRollout !== true && this.#isCurrent(report)
    );
  }

  #needsDrain(nodeId: string): boolean {
    const { check, reboot, staysDrained, turn } = this.#member.journal().rollouts.dutyOf(nodeId);
    const isChecked = check !== undefined && check.phase !== 'watch' && check.phase !== 'retry';
    return isChecked || turn?.task === 'drain' || reboot !== undefined || staysDrained === true;
  }

  #isCurrent({ atMs, isStale }: DatedReport): boolean {
    return !isStale && this.#member.clock.now() - atMs < CURRENT_MS;
  }

  /** Only the observers in a node's policy can report on it. */
  #reportAbout(nodeId: string): IndexedReport | undefined {
    if (this.#all.size === 0) return undefined;
    const state = this.#member.journal();
    return state.review
      .policyOfNode(nodeId)
      ?.observers?.flatMap((observer) =>
        slurmWatchers(state).has(observer) ? (this.#all.get(observer) ?? []) : [],
      )
      .sort((a, b) => Number(this.#isCurrent(b)) - Number(this.#isCurrent(a)) || b.atMs - a.atMs)[0];
  }

  /** Announces news now, and again when the journal's clock reaches this time. That clock can be corrected meanwhile. */
  #announceUntil(endMs: number): void {
    const { clock, timers } = this.#member;
    this.#onNews();
    const leftMs = endMs - clock.now();
    if (leftMs > 0) timers.setTimer(leftMs + TIMER_SLACK_MS, () => this.#announceUntil(endMs));
  }

  #add(report: DatedReport): void {
    const knownMs = this.#all.get(report.observer)?.atMs ?? 0;
    if (report.atMs < knownMs) return;
    if (report.atMs > knownMs) this.#announceUntil(report.atMs + CURRENT_MS);
    this.#all.set(report.observer, {
      ...report,
      byName: new Map(report.outages.map((each) => [each.name, each])),
    });
  }

  async #accept(request: NodeRequest, nodeId: string): Promise<HttpResponse> {
    const [{ address, identity }, { access, clock }] = [request, this.#member];
    access.authorizeBoot({ method: 'StreamBootConfig', nodeId, vclusterId: '', identity, address });
    const isWatcher = (): boolean => slurmWatchers(this.#member.journal()).has(nodeId);
    if (!isWatcher()) await this.#member.lag.catchUp();
    if (identity?.kind === 'user' || !isWatcher())
      throw new RpcError(
        status.PERMISSION_DENIED,
        'only an observer with Slurm support can report this: use its certificate',
      );
    const sent = reportIn(String(await request.body(BODY_BYTES_MAX)));
    const report = {
      ...sent,
      outages: sent.outages
        .map((outage) => ({ ...outage, name: this.#names.nodeFor(outage.name, nodeId) }))
        .filter(({ isForRollout, name }) => isForRollout !== true || !this.#needsDrain(name)),
      observer: nodeId,
      atMs: clock.now(),
    };
    this.#own.set(nodeId, JSON.stringify(report));
    this.#add(report);
    return [200, { 'content-type': 'text/plain' }, [Buffer.from('ok\n')]];
  }
}
