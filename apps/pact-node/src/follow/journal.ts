/** The requests of this node, with its certificate. TLS and HTTP are loaded with the first one. */
import { hash } from 'node:crypto';
import {
  encodeProgress,
  HEADERS,
  waitForBundle,
  type BundleHeader,
  type BundleItem,
  type PackageInventory,
  type SentHeaders,
  type WaitProgress,
} from '@pact-journal/boot-files/internal/protocol';
import { NODE_LEVEL } from '../bundle/bundle.ts';
import { storedEnvelope, type Download } from '../bundle/read.ts';
import type { OwnCertificate } from '../identity/identity.ts';
import type { WebAnswer, WebRequest } from '../journal/connection.ts';
import { JournalError, MemberList, refusalOf, shuffled, type MemberRequest } from '../journal/members.ts';
import { Pauses } from '../journal/patience.ts';
import type { Reachability } from '../journal/probe.ts';
import { messageOf } from '../messages.ts';
import type { NodeSettings } from '../settings.ts';
import { bootId, type Host } from '../system/host.ts';

/** `refused`: the node needs another certificate, which the next fetch gets. */
export type WaitResult = 'changed' | 'unchanged' | 'refused';

/** If nothing happens for 45 s, a member answers 204. A crowded one only sends pings, and answers within `CROWDED_SECONDS`. */
const POLL_SECONDS = 55;
const CROWDED_SECONDS = 240;
const NODES_PER_QUESTION = 500;
const LONG_WAIT_SECONDS = 5;
/** For this long after an answer, the next request can skip the check of the connection. */
const FRESH_SECONDS = 1;

export class Journal {
  /** From the last answer to a request for the bundle. */
  memberUptimeSeconds: number | undefined;
  readonly #host: Host;
  readonly #members: MemberList;
  #caches: readonly string[];
  #identity: OwnCertificate | undefined;
  /** The last answered report or wait. The node does not change its network right after either. */
  #last: { readonly kind: 'report' | 'wait'; readonly uptime: number } | undefined;
  /** The stamp of the last download. It tells a member which history a report belongs to. */
  #stamp: string | undefined;
  /** The newest bundle, and the headers with which a wait asks for the next one. */
  #followed: { readonly header: BundleHeader; readonly wishes: SentHeaders } | undefined;
  /** The answer to the last wait, if it has the bundle that follows the one with this tag. */
  #carried: { readonly answer: WebAnswer; readonly tag: string; readonly uptime: number } | undefined;

  /** Throws ExitError if the settings lack the members or their authority. */
  constructor(host: Host, settings: NodeSettings) {
    this.#host = host;
    this.#members = new MemberList(settings);
    this.#caches = shuffled(settings.caches);
  }

  /** Keeps the preferred member if it is still listed. Throws like the constructor, and then changes nothing. */
  reconfigure(settings: NodeSettings): void {
    this.#members.reconfigure(settings);
    this.#caches = shuffled(settings.caches);
  }

  /** Returns `stored` itself if it is still current. */
  async fetchBundle(stored: Download | undefined): Promise<Download> {
    const { download } = await import('../journal/download.ts');
    const ask = async (request: WebRequest): Promise<WebAnswer> => {
      const answer =
        this.#takeCarried(stored) ??
        (await this.#request({ ...request, followsAnswer: this.#follows('wait') }));
      const uptime = Number(answer.headers[HEADERS.uptime]);
      this.memberUptimeSeconds = Number.isFinite(uptime) ? uptime : undefined;
      return answer;
    };
    const fetched = await download(ask, stored, this.#caches).catch(throwJournalError);
    this.#stamp = fetched.bundle.header.stamp;
    return fetched;
  }

  /** Lets the waits with the stamp of this bundle ask for the next bundle as their answer. */
  async follow(download: Download): Promise<void> {
    const { bundleWishes } = await import('../journal/download.ts');
    const wishes = bundleWishes(storedEnvelope(download), this.#caches.length > 0);
    this.#followed = { header: download.bundle.header, wishes };
  }

  async report(text: string, facts?: string, slurmNames?: string): Promise<void> {
    await this.#request({
      path: '/boot/self/report',
      body: text,
      headers: { [HEADERS.facts]: facts, [HEADERS.slurm]: slurmNames, [HEADERS.compared]: this.#stamp },
    }).catch(throwJournalError);
    this.#last = { kind: 'report', uptime: this.#host.clock.uptime() };
  }

  async record(batch: string): Promise<void> {
    await this.#request({ path: '/boot/self/records', body: batch }).catch(throwJournalError);
  }

  /** Most nodes are equal, so a member usually knows the inventory by its digest. */
  async reportInventory(inventory: PackageInventory): Promise<void> {
    const [path, body] = ['/boot/self/updates', JSON.stringify(inventory)];
    const answer = await this.#request({ path, body: `sha256:${hash('sha256', body)}` }).catch(
      throwJournalError,
    );
    if (String(answer.body) === 'send\n') await this.#request({ path, body }).catch(throwJournalError);
  }

  /** Returns true if the order of this report is still open. */
  async reportObserved(body: string): Promise<boolean> {
    const answer = await this.#request({ path: '/boot/self/observed', body }).catch(throwJournalError);
    return String(answer.body) === 'open\n';
  }

  /** Returns true if the journal has a leader, and still wants this reservation. */
  async confirmReservation(body: string): Promise<boolean> {
    const answer = await this.#request({ path: '/boot/self/reserved', body }).catch(throwJournalError);
    return String(answer.body) === 'open\n';
  }

  async reportSlurm(body: string): Promise<void> {
    await this.#request({ path: '/boot/self/slurm', body }).catch(throwJournalError);
  }

  /** Returns true if one of the nodes declares this path in the same way, and undefined if the members are too old to tell. */
  async isDeclaredBy(
    { type, key: path }: BundleItem,
    nodes: readonly string[],
  ): Promise<boolean | undefined> {
    try {
      for (let at = 0; at < nodes.length; at += NODES_PER_QUESTION) {
        const body = JSON.stringify({ type, path, nodes: nodes.slice(at, at + NODES_PER_QUESTION) });
        const answer = await this.#request({ path: '/boot/self/declared', body });
        if (String(answer.body) === 'yes\n') return true;
      }
      return false;
    } catch (error) {
      return error instanceof JournalError && error.status === 404 ? undefined : throwJournalError(error);
    }
  }

  /** Never rejects. Returns `unchanged` after the seconds or an abort. */
  async waitForChange(progress: WaitProgress, seconds: number, signal?: AbortSignal): Promise<WaitResult> {
    if (seconds <= 0 || signal?.aborted === true) return 'unchanged';
    const end = new AbortController();
    const abort = (): void => end.abort();
    signal?.addEventListener('abort', abort);
    void this.#host.clock.sleep(seconds, end.signal).then(abort);
    const pauses = new Pauses();
    try {
      for (;;) {
        const [url, began] = [this.#members.preferred, this.#host.clock.uptime()];
        try {
          return await this.#poll(url, progress, seconds > POLL_SECONDS, end.signal);
        } catch (error) {
          if (end.signal.aborted) return 'unchanged';
          // After a long wait, only this member has failed, and the node moves at once. A wait in its queue does not count.
          if (!this.#members.areBusy && this.#host.clock.uptime() - began >= LONG_WAIT_SECONDS)
            pauses.shorten();
          this.#members.avoid(url);
          await this.#host.clock.sleep(pauses.after(messageOf(error)), end.signal);
        }
      }
    } finally {
      signal?.removeEventListener('abort', abort);
      abort();
    }
  }

  /** Tries new connections for at most these seconds. Any answer of a verified member counts. `isLight`: see `isRepeatable`. */
  async probe(seconds = 5, isLight = false): Promise<Reachability> {
    return this.#members.probe((await this.#loadIdentity()).current(), seconds, isLight);
  }

  close(): void {
    this.#members.close();
  }

  /** Only a long wait asks for the bundle. A short one would often end while the answer is under way. */
  async #poll(
    url: string,
    progress: WaitProgress,
    isLong: boolean,
    signal: AbortSignal,
  ): Promise<WaitResult> {
    const identity = await this.#loadIdentity();
    const own = { level: NODE_LEVEL, boot: bootId(this.#host) ?? '0', waitSeconds: CROWDED_SECONDS };
    const told = encodeProgress({ ...progress, ...own });
    const { header, wishes = {} } = this.#followed ?? {};
    const asks = isLong && header?.stamp === progress.stamp && header.sequence === progress.applied;
    const headers = (asks ? waitForBundle(told, wishes) : undefined) ?? told;
    const request = {
      path: '/boot/self/changes',
      headers,
      silentSeconds: POLL_SECONDS,
      countsPings: true,
      signal,
    };
    for (let followsAnswer = this.#follows('report'); ; followsAnswer = true) {
      const began = this.#host.clock.uptime();
      const answer = await this.#members.send(url, { ...request, followsAnswer, pair: identity.current() });
      if (asks && answer.status === 200) {
        this.#carried = { answer, tag: header.tag, uptime: this.#host.clock.uptime() };
        return 'changed';
      }
      // After a 304, the stamp has changed and changed back.
      if (answer.status === 412 || answer.status === 304) {
        this.#last = { kind: 'wait', uptime: this.#host.clock.uptime() };
        return 'changed';
      }
      if (answer.status === 401) return 'refused';
      if (answer.status !== 204) throw refusalOf(url, answer);
      // A proxy that answers at once must not cause a busy loop.
      if (this.#host.clock.uptime() - began < 1) await this.#host.clock.sleep(1, signal);
    }
  }

  #takeCarried(stored: Download | undefined): WebAnswer | undefined {
    const carried = this.#carried;
    this.#carried = undefined;
    const isFresh = carried !== undefined && this.#host.clock.uptime() - carried.uptime < LONG_WAIT_SECONDS;
    return isFresh && carried.tag === stored?.bundle.header.tag ? carried.answer : undefined;
  }

  #follows(kind: 'report' | 'wait'): boolean {
    const last = this.#last;
    this.#last = undefined;
    return last?.kind === kind && this.#host.clock.uptime() - last.uptime < FRESH_SECONDS;
  }

  async #request(request: MemberRequest): Promise<WebAnswer> {
    const identity = await this.#loadIdentity();
    const pair = await identity.ensure();
    try {
      return await identity.send({ ...request, pair });
    } catch (error) {
      if (!(error instanceof JournalError) || error.status !== 401) throw error;
      return identity.send({ ...request, pair: await identity.replace(pair) });
    }
  }

  async #loadIdentity(): Promise<OwnCertificate> {
    const { OwnCertificate } = await import('../identity/identity.ts');
    return (this.#identity ??= new OwnCertificate(this.#host, this.#members));
  }
}

/** Local trouble, such as a full disk, can pass too. */
function throwJournalError(error: unknown): never {
  throw error instanceof JournalError ? error : new JournalError(messageOf(error));
}
