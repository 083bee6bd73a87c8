/** A compute node that sends the requests of `pact-node` one at a time, to a member without TLS. */
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { gunzipSync } from 'node:zlib';
import { OLDEST_RELEASE } from '@pact-journal/journal-state/internal/commands';
import { onTestFinished } from 'vitest';

type Fields = Readonly<Record<string, string>>;

export class ScriptedNode {
  /** The header of its last bundle. */
  header: Fields = {};
  readonly #name: string;
  readonly #member: string;
  #session: ClientHttp2Session | undefined;

  /** `atEnd` gets the function that closes its connection. */
  constructor(name: string, member: string, atEnd: (close: () => void) => void = onTestFinished) {
    this.#name = name;
    this.#member = member;
    atEnd(() => this.switchOff());
  }

  /** Fetches a bundle that has at least this entry. */
  async fetch(sequence = 0, fields: Fields = {}): Promise<void> {
    const { body } = await this.request('bundle', { 'pact-applied': String(sequence), ...fields });
    const lines = /format 1\n[^\0]*/u.exec(gunzipSync(body).toString())?.[0].split('\n') ?? [];
    this.header = Object.fromEntries(
      lines.map((line) => [line.replace(/ .*/u, ''), line.replace(/^\S* /u, '')]),
    );
  }

  /** Waits in the background, until the configuration changes or the node sends another long poll. */
  poll(fields: Fields = {}): void {
    this.#wait(fields).then(
      ({ status }) => status === 204 && this.poll(fields),
      () => undefined,
    );
  }

  /** Applies each bundle in the background, until it is switched off. `fieldsOf` returns what it reports about a bundle. */
  async follow(fieldsOf: (header: Fields) => Fields): Promise<void> {
    await this.fetch();
    const session = this.#session;
    const repeat = async (): Promise<void> => {
      while (this.#session === session) {
        await this.#wait(fieldsOf(this.header));
        if (this.#session === session) await this.fetch();
      }
    };
    repeat().catch(() => undefined);
  }

  #wait(fields: Fields): ReturnType<ScriptedNode['request']> {
    const { stamp = '', sequence = '' } = this.header;
    const own = {
      'if-match': `"${stamp}"`,
      'pact-applied': sequence,
      'pact-level': String(OLDEST_RELEASE.level),
    };
    return this.request('changes', { ...own, ...fields });
  }

  async report(version: number, ...differences: readonly string[]): Promise<void> {
    await this.request(
      'report',
      { ':method': 'POST' },
      [`version ${String(version)}`, ...differences].join('\n'),
    );
  }

  /** Reports as an observer that Slurm has just drained these of its ten nodes. Returns the status. */
  async reportDrained(
    names: readonly string[],
    isAutomatic = true,
    isStale = false,
    isForRollout = false,
  ): Promise<number> {
    const drain = {
      state: 'drained',
      reason: 'Epilog error',
      since: Date.now() / 1_000 + 60,
      isAutomatic,
      isForRollout,
    };
    const body = JSON.stringify({ total: 10, outages: names.map((name) => ({ ...drain, name })), isStale });
    return (await this.request('slurm', { ':method': 'POST' }, body)).status;
  }

  async request(
    file: string,
    fields: Fields = {},
    text?: string,
  ): Promise<{ readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: Buffer }> {
    this.#session ??= connect(`http://${this.#member}`).on('error', () => undefined);
    const stream = this.#session.request({ ':path': `/boot/${this.#name}/${file}`, ...fields });
    let headers: IncomingHttpHeaders = {};
    stream.once('response', (response) => (headers = response));
    if (text !== undefined) stream.end(text);
    const body = Buffer.concat((await stream.toArray()) as Buffer[]);
    return { status: Number(headers[':status']), headers, body };
  }

  switchOff(): void {
    this.#session?.destroy();
    this.#session = undefined;
  }
}
