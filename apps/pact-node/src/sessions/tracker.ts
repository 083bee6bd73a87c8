/** Turns lines of journald into records. */
import type { NodeActivity } from '@pact-journal/journal-state/internal/history';
import { maskPasswords } from '@pact-journal/utilities/internal/text';
import type { People } from './people.ts';
import { ARGUMENT_END } from './script.ts';
import { type loginsAhead, textOf, type LogLine } from './system-log.ts';

/** An SSH connection, one of its commands, or a run of sudo. */
export interface SessionSpan {
  readonly kind: 'login' | 'command' | 'sudo';
  readonly boot: string;
  readonly pid: string;
  readonly uid: string;
  readonly person: string;
  readonly session: string;
  /** `ADDRESS_PORT` */
  readonly client: string;
  readonly startMs: number;
  endMs?: number;
  /** Since when its process is gone. */
  missingSinceMs?: number;
  /** A command that is not recorded yet, because its exit status can still follow. */
  held?: string | undefined;
}

/** Only these can be named for a change that is found later. */
const ENDED_SPANS_MAX = 300;
const OPEN_SPANS_MAX = 2_000;
/** The times of files come from a clock that lags by up to one tick. */
const TICK_MS = 10;
/** The cut can remove what identifies a password before it. */
const CUT_MARGIN = 300;

const ACCEPTED = /^Accepted (\S+) for (.+?) from (\S+) port (\d+) ssh2(?:: (.*))?/u;
const NOTE = /^([a-z-]+) (\d{1,10}) (\S+) ([^ ]+) (\d{1,10}) (.*)\.$/su;

export const timeOf = (ms: number): string => new Date(ms).toISOString();

const quoted = (word: string): string =>
  /^[\w@%+=:,./-]+$/u.test(word)
    ? word
    : word.replace(/^([\w-]+=)?(.*)$/su, word.includes("'") ? '$1"$2"' : "$1'$2'");

function detailOf(kind: string, escaped: string, sizeBytes: number): string {
  const bytes = escaped.replaceAll('%0A', '\n').replaceAll('%25', '%');
  const text = maskPasswords(
    kind === 'sudo' ? textOf(bytes).split(ARGUMENT_END).map(quoted).join(' ') : textOf(bytes),
  );
  return bytes.length >= sizeBytes
    ? text
    : `[shortened from ${String(sizeBytes)} bytes] ${text.slice(0, Math.max(text.length / 2, text.length - CUT_MARGIN))}…`;
}

export class Tracker {
  readonly #spans: SessionSpan[];
  readonly #people: Pick<People, 'recordedId' | 'personOf' | 'silentShellOf'>;
  readonly #add: (record: NodeActivity) => void;
  readonly #loginsAfter: ReturnType<typeof loginsAhead>;
  readonly #startedMs: number;
  #stop: LogLine | undefined;
  /** The time of the last line of sshd. Earlier logins are read. */
  #sshdMs = 0;

  /** Changes `spans`. The caller stores them together with the records and the cursor. */
  constructor(
    spans: SessionSpan[],
    people: Pick<People, 'recordedId' | 'personOf' | 'silentShellOf'>,
    add: (record: NodeActivity) => void,
    loginsAfter: ReturnType<typeof loginsAhead>,
    startedMs: number,
  ) {
    this.#startedMs = startedMs;
    this.#spans = spans;
    this.#people = people;
    this.#add = add;
    this.#loginsAfter = loginsAfter;
  }

  get open(): readonly SessionSpan[] {
    return this.#spans.filter(({ endMs }) => endMs === undefined);
  }

  /** Returns false if the line changes nothing. */
  async read(line: LogLine): Promise<boolean> {
    const { source, bytes, timeMs } = line;
    if (source === 'note') return this.#readNote(line);
    if (source === 'sshd') this.#sshdMs = timeMs;
    if (source === 'sshd')
      return bytes.startsWith('pam_unix(sshd:session): session closed ')
        ? this.#end(this.#find('login', line), timeMs)
        : this.#readLogin(line);
    if (source === 'journald' && bytes.startsWith('Journal ')) return this.#readPause(line);
    if (source !== 'journald' || !/ssh|session-|user[@-]|pact-node/u.test(bytes)) return false;
    this.#add({
      type: 'gap',
      at: timeOf(timeMs),
      detail: `records can be missing, because of journald's rate limit: ${bytes}`,
    });
    return true;
  }

  /** Records the commands that have started before this time, and still run. */
  release(beforeMs: number): void {
    for (const span of this.open) if (span.startMs < beforeMs) this.#release(span);
  }

  /** Ends what has ended without a line, as in a crash. */
  sweep(isRunning: (span: SessionSpan) => boolean, nowMs: number): void {
    for (const span of this.open)
      if (!isRunning(span)) this.#end(span, nowMs, undefined, 'the session has ended by now');
  }

  /** journald also stops at a shutdown and at the end of the initramfs, while sshd does not run. */
  #readPause(line: LogLine): boolean {
    const stop = this.#stop;
    const isUp = line.timeMs > this.#startedMs || this.#spans.some(({ boot }) => boot === line.boot);
    this.#stop = isUp && line.bytes === 'Journal stopped' ? line : undefined;
    if (stop?.boot !== line.boot) return false;
    const detail = `records until ${timeOf(line.timeMs)} can be missing: journald was stopped`;
    this.#add({ type: 'gap', at: timeOf(stop.timeMs), detail });
    return true;
  }

  #find(kind: SessionSpan['kind'], { boot, pid }: Pick<LogLine, 'boot' | 'pid'>): SessionSpan | undefined {
    return this.open.findLast((span) => span.kind === kind && span.pid === pid && span.boot === boot);
  }

  #begin(span: SessionSpan): void {
    const { open } = this;
    if (open.length >= OPEN_SPANS_MAX)
      this.#end(open[0], span.startMs, undefined, 'too many sessions are open to follow this one');
    if (this.#spans.push(span) - open.length > ENDED_SPANS_MAX)
      this.#spans.splice(
        this.#spans.findIndex(({ endMs }) => endMs !== undefined),
        1,
      );
  }

  #release(span: SessionSpan, result?: Pick<NodeActivity, 'exit_code'>): void {
    const { held, person, session, startMs } = span;
    if (held !== undefined)
      this.#add({ type: 'command', at: timeOf(startMs), detail: held, person, session, ...result });
    span.held = undefined;
  }

  #end(
    span: SessionSpan | undefined,
    timeMs: number,
    result?: Pick<NodeActivity, 'exit_code'>,
    detail = 'logged out',
  ): boolean {
    if (span === undefined) return false;
    const common = { at: timeOf(timeMs), person: span.person, session: span.session };
    if (span.kind === 'login') this.#add({ ...common, type: 'logout', detail });
    else if (span.held !== undefined) this.#release(span, result);
    else if (result !== undefined)
      this.#add({ ...common, ...result, type: 'exit', detail: 'the command has ended' });
    // The order of the ends decides which spans are forgotten first.
    this.#spans.push(...this.#spans.splice(this.#spans.indexOf(span), 1));
    span.endMs = timeMs;
    return true;
  }

  async #readLogin({ bytes, boot, pid, timeMs }: LogLine): Promise<boolean> {
    // A note can have fetched this line already.
    if (this.#spans.some((span) => span.kind === 'login' && span.pid === pid && span.startMs === timeMs))
      return false;
    const unescaped = bytes.replaceAll(/\\([23][0-7]{2})/gu, (_, code: string) =>
      String.fromCodePoint(Number.parseInt(code, 8)),
    );
    const [, method = '', account, address = '', port = '', proof = ''] =
      ACCEPTED.exec(textOf(unescaped)) ?? [];
    const uid = account && (await this.#people.recordedId(account));
    if (account === undefined || uid === undefined) return false;
    const shell = await this.#people.silentShellOf(account);
    const [person, session] = [this.#people.personOf(account, uid, proof), `${timeMs.toString(36)}-${pid}`];
    this.#begin({
      kind: 'login',
      boot,
      pid,
      uid,
      person,
      session,
      client: `${address}_${port}`,
      startMs: timeMs,
    });
    this.#add({
      type: 'login',
      at: timeOf(timeMs),
      person,
      session,
      detail: `logged in as ${account} from ${address} with ${proof || method}`,
    });
    if (shell !== undefined)
      this.#add({
        type: 'gap',
        at: timeOf(timeMs),
        detail: `ssh commands of ${account} are not recorded: its shell ${shell} does not call the recording`,
      });
    return true;
  }

  /** Other users than root can only add commands to their own recorded connections. */
  async #readNote(line: LogLine): Promise<boolean> {
    const { bytes, boot, uid, timeMs } = line;
    const [, kind = '', pid = '', client = '', value = '', size, escaped = ''] = NOTE.exec(bytes) ?? [];
    const result = { exit_code: Number(value) & 255 };
    if (kind === 'exit') {
      const command = this.#find('command', { boot, pid });
      return command?.uid === uid && this.#end(command, timeMs, result);
    }
    // A command can start after its client has left.
    const isItsLogin = (span: SessionSpan): boolean =>
      span.kind === 'login' &&
      span.client === client &&
      span.uid === uid &&
      span.boot === boot &&
      timeMs - (span.endMs ?? timeMs) < 5_000;
    if (client !== '0' && (kind === 'command' || value === 'root') && !this.#spans.some(isItsLogin)) {
      const from = ` from ${client.replace(/_(?=\d+$)/u, ' port ')} `;
      for (const late of await this.#loginsAfter(line))
        if (late.timeMs >= this.#sshdMs && late.timeMs <= timeMs && late.bytes.includes(from))
          await this.#readLogin(late);
    }
    const login = this.#spans.findLast(isItsLogin);
    if (uid !== '0' && (kind !== 'command' || login === undefined)) return false;
    const [at, detail] = [timeOf(timeMs), detailOf(kind, escaped, Number(size))];
    const span = {
      boot,
      pid,
      uid,
      client,
      startMs: timeMs,
      person: login?.person ?? 'root',
      session: `${login?.session ?? timeMs.toString(36)}/${pid}`,
    };
    if (kind === 'command') this.#begin({ ...span, kind, held: detail });
    else if (kind === 'sudo') {
      // One PAM file can include the other, so that the script runs twice.
      if (timeMs - (this.#find(kind, span)?.startMs ?? -Infinity) < 5_000) return false;
      const person = value === 'root' ? span.person : textOf(value).replaceAll('%20', ' ');
      this.#begin({ ...span, kind, person });
      this.#add({ type: kind, at, detail, person });
    } else if (kind === 'sudo-end') this.#end(this.#find('sudo', { boot, pid }), timeMs);
    else if (kind === 'unit') this.#add({ type: kind, at, detail, ...result });
    else if (kind === 'repair') this.#add({ type: kind, at, detail });
    else if (kind === 'drift') this.#addDrift(detail, Math.floor(Number(value)));
    return true;
  }

  #addDrift(what: string, changedMs: number): void {
    const open = this.#spans.filter(
      ({ startMs, endMs = Infinity }) => startMs <= changedMs + TICK_MS && changedMs <= endMs,
    );
    const names = new Set(
      open.map(
        ({ kind, person, client }) =>
          `${person} (${kind === 'sudo' ? kind : `ssh from ${client.replace(/_\d+$/u, '')}`})`,
      ),
    );
    const ended = this.#spans.filter(({ endMs }) => endMs !== undefined);
    if (ended.length >= ENDED_SPANS_MAX - 1 && changedMs < (ended[0]?.endMs ?? 0))
      names.add('unknown ones that have ended long ago');
    const detail = `${what}; open sessions: ${[...names].join(', ').slice(0, 2_000) || 'none'}`;
    this.#add({ type: 'drift', at: timeOf(changedMs + TICK_MS), detail });
  }
}
