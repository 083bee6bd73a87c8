/** `POST /boot/NODE/observed`: keeps the reports of observers in memory, until the leader has used them. */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { findingsIn, type ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { invalid } from '@pact-journal/journal/internal/member';
import { RpcError } from '@pact-journal/rpc-server';
import type { Followers } from '../delivery/followers.ts';
import type { FleetHost, NodeRequest } from '../host.ts';
import { answerAs, type HttpResponse } from '../requests/http-response.ts';
import { nodeOf } from '../requests/node-paths.ts';

const BODY_BYTES_MAX = 512 * 1024;

export class Observations {
  readonly #member: FleetHost;
  readonly #view: Followers['view'];
  readonly #news: Followers['news'];
  readonly #byEntry = new Map<number, { readonly observer: string; readonly json: string }>();

  constructor(member: FleetHost, { news, view }: Followers) {
    this.#member = member;
    this.#view = view;
    this.#news = news;
  }

  /** Returns the JSON of `[ENTRY, FINDINGS]` for each open order with a report. */
  list(): string[] {
    for (const [entry, { observer }] of this.#byEntry)
      if (this.#orderFor(observer, entry) === undefined) this.#byEntry.delete(entry);
    return Array.from(this.#byEntry.values(), ({ json }) => json);
  }

  /** Returns false if the request is not for this path. */
  serve(request: NodeRequest): boolean {
    const nodeId = nodeOf(request, '/observed');
    const { path } = journal.NodeServiceDefinition.reportNodes;
    return nodeId !== undefined && answerAs(path, request, this.#accept(request, nodeId), this.#member);
  }

  #orderFor(observer: string, entry: number): ObserverOrder | undefined {
    return this.#member
      .journal()
      .rollouts.dutyOf(observer)
      .observe?.find((order) => order.entry === entry);
  }

  async #accept(request: NodeRequest, nodeId: string): Promise<HttpResponse> {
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
    if (Number(entry) > this.#view.sequence) await this.#member.lag.catchUp();
    const order = this.#view.isOfThisHistory(stamp) ? this.#orderFor(nodeId, Number(entry)) : undefined;
    if (order !== undefined) {
      const json = JSON.stringify([order.entry, findingsIn(body, order.nodes)]);
      // The observer repeats its report until the order is closed.
      if (this.#byEntry.get(order.entry)?.json !== json) this.#news.announce();
      this.#byEntry.set(order.entry, { observer: nodeId, json });
    }
    return [
      200,
      { 'content-type': 'text/plain' },
      [Buffer.from(order === undefined ? 'closed\n' : 'open\n')],
    ];
  }
}
