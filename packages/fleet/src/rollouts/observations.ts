/**
 * `POST /boot/NODE/observed` keeps the reports of observers in memory, until the leader has used them. `POST /boot/NODE/reserved` tells
 * an observer whether to renew a reservation.
 */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import {
  findingsIn,
  type ObserverFinding,
  type ObserverOrder,
} from '@pact-journal/journal-state/internal/rollouts';
import { invalid } from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import type { Followers } from '../delivery/followers.ts';
import type { FleetHost, NodeRequest } from '../host.ts';
import { answerAs, type HttpResponse } from '../requests/http-response.ts';
import { nodeOf } from '../requests/node-paths.ts';

const BODY_BYTES_MAX = 512 * 1024;

interface Observation {
  readonly observer: string;
  /** The JSON of its findings. */
  readonly json: string;
  /** When the observer last sent it, by the clock of the journal. */
  readonly atMs: number;
}

/** Merges the lists of all members. An observer that has moved to another member can have left an earlier report behind. */
export function newestFindings(texts: readonly string[]): ReadonlyMap<number, readonly ObserverFinding[]> {
  const reports = texts.map((json) => JSON.parse(json) as [number, ObserverFinding[], number?]);
  reports.sort(([, , a = 0], [, , b = 0]) => a - b);
  return new Map(reports.map(([entry, findings]) => [entry, findings]));
}

const answer = (isOpen: boolean): HttpResponse => [
  200,
  { 'content-type': 'text/plain' },
  [Buffer.from(isOpen ? 'open\n' : 'closed\n')],
];

export class Observations {
  readonly #member: FleetHost;
  readonly #view: Followers['view'];
  readonly #news: Followers['news'];
  readonly #byEntry = new Map<number, Observation>();

  constructor(member: FleetHost, { news, view }: Followers) {
    this.#member = member;
    this.#view = view;
    this.#news = news;
  }

  /** Returns the JSON of `[ENTRY, FINDINGS, TIME]` for each open order with a report. */
  list(): string[] {
    for (const [entry, { observer }] of this.#byEntry)
      if (this.#orderFor(observer, entry) === undefined) this.#byEntry.delete(entry);
    return Array.from(
      this.#byEntry,
      ([entry, { atMs, json }]) => `[${String(entry)},${json},${String(atMs)}]`,
    );
  }

  /** Returns false if the request is not for this path. */
  serve(request: NodeRequest): boolean {
    const [reporter, holder] = [nodeOf(request, '/observed'), nodeOf(request, '/reserved')];
    const { path } = journal.NodeServiceDefinition.reportNodes;
    if (reporter !== undefined) return answerAs(path, request, this.#accept(request, reporter), this.#member);
    return holder !== undefined && answerAs(path, request, this.#confirm(request, holder), this.#member);
  }

  #orderFor(observer: string, entry: number): ObserverOrder | undefined {
    return this.#member
      .journal()
      .rollouts.dutyOf(observer)
      .observe?.find((order) => order.entry === entry);
  }

  async #read(
    request: NodeRequest,
    nodeId: string,
  ): Promise<{ readonly body: string; readonly entry: number; readonly stamp: string }> {
    const { address, identity } = request;
    this.#member.access.authorizeBoot({
      method: 'StreamBootConfig',
      nodeId,
      vclusterId: '',
      identity,
      address,
    });
    if (identity?.kind === 'user')
      throw new RpcError(status.PERMISSION_DENIED, 'only the observer can report this: use its certificate');
    const body = String(await request.body(BODY_BYTES_MAX));
    const [, entry, stamp] = /^(\d{1,15}) (\S+)\n/u.exec(body) ?? [];
    if (stamp === undefined) throw invalid('the first line must be ENTRY STAMP');
    return { body, entry: Number(entry), stamp };
  }

  async #accept(request: NodeRequest, nodeId: string): Promise<HttpResponse> {
    const { body, entry, stamp } = await this.#read(request, nodeId);
    if (entry > this.#view.sequence) await this.#member.lag.catchUp();
    const order = this.#view.isOfThisHistory(stamp) ? this.#orderFor(nodeId, entry) : undefined;
    if (order === undefined) return answer(false);
    const json = JSON.stringify(findingsIn(body, [...order.nodes, ...(order.peers ?? [])]));
    // The observer repeats its report until the order is closed.
    if (this.#byEntry.get(entry)?.json !== json) this.#news.announce();
    this.#byEntry.set(entry, { observer: nodeId, json, atMs: Math.round(this.#member.clock.now()) });
    return answer(true);
  }

  /** It fails without a leader, so that a reservation does not outlast the journal that could end it. */
  async #confirm(request: NodeRequest, nodeId: string): Promise<HttpResponse> {
    const { entry, stamp } = await this.#read(request, nodeId);
    await this.#member.catchUp();
    const { reservations = [] } = this.#member.journal().rollouts.dutyOf(nodeId);
    return answer(this.#view.isOfThisHistory(stamp) && reservations.some(({ rollout }) => rollout === entry));
  }
}
