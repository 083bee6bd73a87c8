/** Sends requests to the members. Each node has its own random order of them, so the nodes spread evenly. */
import { readFileSync } from 'node:fs';
import { decodeRefusal, HEADERS, type MemberRefusal } from '@pact-journal/boot-files/internal/protocol';
import { doubled } from '@pact-journal/utilities/internal/timing';
import { ExitError, messageOf } from '../messages.ts';
import type { NodeSettings } from '../settings.ts';
import type { WebAnswer, WebConnection, WebRequest } from './connection.ts';
import type { Reachability } from './probe.ts';
import type { KeyPair, LocalEnd } from './sockets.ts';

/** A request has failed, and can succeed later. */
export class JournalError extends Error {
  /** The HTTP status, if a member has refused. */
  readonly status: number | undefined;
  readonly refusal: MemberRefusal | undefined;

  constructor(message: string, status?: number, refusal?: MemberRefusal) {
    super(message);
    this.status = status;
    this.refusal = refusal;
  }
}

export const refusalIn = (error: unknown): MemberRefusal | undefined =>
  error instanceof JournalError ? error.refusal : undefined;

export interface MemberRequest extends WebRequest {
  readonly pair?: KeyPair | undefined;
  /** Replaces `body`. It gets the channel binding of the connection. */
  readonly bodyFor?: (binding: string | undefined) => string;
  /** Such a request gets a new connection, unless it answers a challenge. */
  readonly source?: LocalEnd;
  /** The connection has just delivered an answer, so it needs no check. */
  readonly followsAnswer?: boolean;
}

interface Kept {
  readonly url: string;
  readonly pair: KeyPair | undefined;
  readonly connection: WebConnection;
  readonly source?: LocalEnd | undefined;
  /** Its last answer, if that has a certificate. The next request follows at once, so it needs no check. */
  enrolled?: WebAnswer | undefined;
}

export const PAUSE_SECONDS_MAX = 15;

/** All members would give the same answer. */
const FINAL_STATUSES = [400, 403, 409];

export const shuffled = (urls: readonly string[]): readonly string[] =>
  Array.from(new Set(urls), (url) => ({ url, rank: Math.random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ url }) => url);

export function refusalOf(url: string, { status, body }: WebAnswer): JournalError {
  const line = /^.+/u.exec(body.toString('utf8', 0, 1_000))?.[0] ?? `status ${String(status)}`;
  return new JournalError(`${url}: ${line}`, status, decodeRefusal(line));
}

export class MemberList {
  #urls: readonly string[] = [];
  #ca = '';
  #kept: Kept | undefined;
  /** The time to connect includes the wait in a busy member's queue, so it grows like the pauses between attempts. */
  #attempt = 1;
  /** How many handshakes have timed out since the last complete one. The time to connect grows with them too. */
  #unserved = 0;

  constructor(settings: NodeSettings) {
    this.reconfigure(settings);
  }

  get preferred(): string {
    return this.#urls[0] ?? '';
  }

  /** True after a handshake has timed out, until one is complete. */
  get areBusy(): boolean {
    return this.#unserved > 0;
  }

  /** Throws ExitError, and changes nothing, if the settings lack the members or their authority. */
  reconfigure({ members, caFile, file }: NodeSettings): void {
    if (members.length === 0)
      throw new ExitError(2, `no member is known: set MEMBERS="10.0.0.1 10.0.0.2" in ${file}`);
    const [formerCa, preferred] = [this.#ca, this.preferred];
    try {
      // An empty text would select the public authorities of Node.
      this.#ca = readFileSync(caFile, 'utf8') || '\n';
    } catch {
      throw new ExitError(2, `cannot read ${caFile}: copy server-ca.pem of the journal there`);
    }
    this.#urls = shuffled(members);
    this.#prefer(preferred);
    if (this.#ca !== formerCa || this.preferred !== preferred) this.#keep(undefined);
  }

  /** Asks one member after the other, until one accepts. A refusal explains more than a member that is off. */
  async request(request: MemberRequest): Promise<WebAnswer> {
    let [refusal, silence]: (JournalError | undefined)[] = [];
    for (const url of this.#urls) {
      try {
        const answer = await this.send(url, request);
        if (answer.status < 300 || answer.status === 304) {
          this.#prefer(url);
          this.#attempt = 1;
          return answer;
        }
        refusal = refusalOf(url, answer);
        if (FINAL_STATUSES.includes(answer.status)) break;
      } catch (error) {
        silence = new JournalError(messageOf(error));
      }
    }
    this.#attempt += 1;
    throw refusal ?? silence ?? new JournalError('no member is known');
  }

  /** Returns any answer of one member. If the kept connection turns out to be dead, uses a new one. */
  async send(url: string, request: MemberRequest): Promise<WebAnswer> {
    const { WebConnection, SilenceError } = await import('./connection.ts');
    const { pair, source, signal } = request;
    try {
      const kept = this.#reusable(url, request);
      try {
        if (kept !== undefined) return await exchange(kept, request);
      } catch (error) {
        if (error instanceof SilenceError) throw error;
      }
      const connectSeconds =
        1 + 2 * doubled(Math.max(this.#attempt, this.#unserved + 1), 1, PAUSE_SECONDS_MAX);
      const connection = await WebConnection.open(url, {
        ca: this.#ca,
        pair,
        source,
        signal,
        connectSeconds,
        onUnserved: () => (this.#unserved += 1),
      });
      this.#unserved = 0;
      const opened = { url, pair, connection, source };
      const answer = exchange(opened, request);
      this.#keep(opened);
      return await answer;
    } catch (error) {
      throw new JournalError(`${url}: ${messageOf(error).replace(/\n.*/su, '')}`);
    }
  }

  /** Continues on the connection of an enrollment, if the member takes it for one with the new certificate. */
  adopt(answer: WebAnswer, pair: KeyPair): void {
    if (this.#kept?.enrolled === answer) this.#kept = { ...this.#kept, pair, source: undefined };
  }

  async probe(pair: KeyPair | undefined, seconds: number, isLight: boolean): Promise<Reachability> {
    const kept = isLight && this.#kept?.pair?.cert === pair?.cert ? this.#kept : undefined;
    if ((await kept?.connection.isRepeatable()) === true) return 'reached';
    this.#keep(undefined);
    const { probeMembers } = await import('./probe.ts');
    const found = await probeMembers(this.#urls, { ca: this.#ca, pair }, seconds);
    if (typeof found === 'string') return found;
    this.#unserved = 0;
    this.#prefer(found.url);
    this.#keep({ ...found, pair });
    return 'reached';
  }

  /** Makes a member the last one. */
  avoid(url: string): void {
    this.#urls = this.#urls.toSorted((a, b) => Number(a === url) - Number(b === url));
  }

  close(): void {
    this.#keep(undefined);
  }

  #prefer(url: string): void {
    this.#urls = this.#urls.toSorted((a, b) => Number(b === url) - Number(a === url));
  }

  #keep(kept: Kept | undefined): void {
    this.#kept?.connection.retire();
    this.#kept = kept;
  }

  #reusable(url: string, { pair, source, followsAnswer = false }: MemberRequest): Kept | undefined {
    const kept = this.#kept;
    if (kept?.url !== url || kept.source !== source || kept.pair?.cert !== pair?.cert) return undefined;
    const { connection, enrolled } = kept;
    return connection.isUsable && (followsAnswer || enrolled !== undefined || connection.check())
      ? kept
      : undefined;
  }
}

/** After a refusal, a new connection lets a balancer choose another member. */
async function exchange(kept: Kept, request: MemberRequest): Promise<WebAnswer> {
  const { connection } = kept;
  kept.enrolled = undefined;
  try {
    const body = request.bodyFor?.(connection.binding) ?? request.body;
    const answer = await connection.send({ ...request, ...(body !== undefined && { body }) });
    if (answer.headers[HEADERS.bound] === 'yes') kept.enrolled = answer;
    // 409 can be the challenge for a TPM.
    if (answer.status >= 400 && answer.status !== 409 && answer.status !== 412) connection.retire();
    return answer;
  } catch (error) {
    if (request.signal?.aborted !== true) connection.retire();
    throw error;
  }
}
