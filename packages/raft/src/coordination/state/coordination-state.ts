import { ClaimedRuns } from './claimed-runs.ts';
import { LEVEL_NEWEST } from './commands.ts';
import type { Answer, StateChange, Command, OpenCommand, SetCommand, TransactCommand } from './commands.ts';
import { Locks } from './locks.ts';
import { Maps } from './maps.ts';

/** A running process, as the group sees it. */
export interface SessionRecord {
  /** The random name of its data directory. */
  readonly directory: string;
  /** The index of the entry that opened it. */
  readonly openedAt: number;
  /** The session may end after this time without a renewal. */
  readonly ttlMs: number;
  /** Number of renewals. */
  readonly renewals: number;
}

/** The result of a command with everything that it has changed. */
export interface Outcome {
  readonly answer: Answer;
  readonly changes: readonly StateChange[];
  /** The answer to each write of `sets`. */
  readonly answers?: readonly Answer[];
}

const DONE: Outcome = { answer: 'done', changes: [] };
const REFUSED: Outcome = { answer: 'refused', changes: [] };

/** Throws if this version cannot apply the level. */
export function knownLevel(level: number): number {
  if (level <= LEVEL_NEWEST) return level;
  throw new Error(`unknown level ${level}: upgrade this process to the version of the others`);
}

/** The replicated state: sessions, locks, jobs and maps. Equal commands give an equal state on every member. */
export class CoordinationState {
  readonly sessions = new Map<string, SessionRecord>();
  readonly locks = new Locks();
  readonly runs = new ClaimedRuns();
  readonly maps = new Maps();
  /** @internal */
  level = 0;

  /** Applies the command of the log entry at `index`. Throws if this version does not know the command. */
  apply(command: Command, index: number): Outcome {
    const answer = this.level === 0 ? undefined : this.#answerWithoutChange(command);
    if (answer !== undefined) return { answer, changes: [] };
    switch (command.type) {
      case 'raise':
        this.level = Math.max(this.level, knownLevel(command.level));
        return DONE;
      case 'open':
        return this.#open(command, index);
      case 'renew': {
        const session = this.sessions.get(command.session);
        if (session === undefined) return command.isMistimed ? { ...REFUSED, answer: 'mistimed' } : REFUSED;
        this.sessions.set(command.session, { ...session, renewals: session.renewals + 1 });
        return { answer: 'done', changes: [{ type: 'renewed', session: command.session }] };
      }
      case 'end': {
        const session = this.sessions.get(command.session);
        if (session === undefined) return REFUSED;
        if (command.renewals !== undefined && command.renewals !== session.renewals) return REFUSED;
        return { answer: 'done', changes: this.#end(command.session, index) };
      }
      case 'acquire': {
        const token = this.sessions.has(command.session) ? this.locks.acquire(command, index) : undefined;
        if (token === undefined) return REFUSED;
        if (token === 0) return { answer: 'waiting', changes: [] };
        return { answer: 'done', changes: [{ type: 'granted', request: command, token }] };
      }
      case 'release': {
        const { lock, session, request } = command;
        if (!this.sessions.has(session)) return REFUSED;
        return { answer: 'done', changes: this.locks.release({ lock, session, request }, index) };
      }
      case 'claim': {
        if (command.dropsFuture) this.runs.dropFuture(command.job, command.timeMs);
        return this.runs.claim(command.job, command.timeMs) ? DONE : REFUSED;
      }
      case 'transact':
        return this.#transact(command, index);
      case 'set': {
        const changes: StateChange[] = [];
        return { answer: this.#set(command, index, changes), changes };
      }
      case 'sets': {
        const changes: StateChange[] = [];
        const answers = command.sets.map(
          (each) => this.#answerWithoutChange(each) ?? this.#set(each, index, changes),
        );
        return { answer: 'done', answers, changes };
      }
      default: {
        const { type } = command as { readonly type: string };
        throw new Error(`unknown command "${type}": upgrade this member to the version of the others`);
      }
    }
  }

  /** Applies the conditions of level 1. Returns undefined if the command takes effect. */
  #answerWithoutChange(command: Command): Answer | undefined {
    const { locks, sessions } = this;
    if (command.type === 'set' || command.type === 'transact')
      return command.under?.some((request) => (locks.tokenOf(request) ?? 0) === 0) ? 'fenced' : undefined;
    if (command.type === 'acquire' && command.ifFree === true && sessions.has(command.session))
      return locks.holderOf(command.lock) === undefined ? undefined : 'waiting';
    if (command.type === 'release' && command.isOrdered === true)
      return locks.tokenOf(command) === undefined ? 'done' : undefined;
    return undefined;
  }

  #set(command: SetCommand, index: number, changes: StateChange[]): Answer {
    const keys = this.maps.set(command, index);
    if (keys === undefined) return 'refused';
    for (const key of keys) changes.push({ type: 'written', map: command.map, key });
    return 'done';
  }

  #transact({ map, versions, writes, session, maxBytes }: TransactCommand, index: number): Outcome {
    if (session !== undefined && !this.sessions.has(session)) return { ...REFUSED, answer: 'fenced' };
    if (versions.some(([key, version]) => version !== (this.maps.get(map, key)?.version ?? 0)))
      return REFUSED;
    const keys = writes.flatMap(
      (write) => this.maps.set({ ...write, type: 'set', map, maxBytes }, index, session) ?? [],
    );
    return { answer: 'done', changes: keys.map((key) => ({ type: 'written', map, key })) };
  }

  #open({ session, directory, ttlMs, after }: OpenCommand, index: number): Outcome {
    const former = [...this.sessions].filter(([, each]) => each.directory === directory);
    if (former.some(([, { openedAt }]) => openedAt > after)) return REFUSED;
    const ended = former.flatMap(([each]) => this.#end(each, index));
    this.sessions.set(session, { directory, openedAt: index, ttlMs, renewals: 0 });
    return { answer: 'done', changes: [...ended, { type: 'renewed', session }] };
  }

  #end(session: string, index: number): readonly StateChange[] {
    this.sessions.delete(session);
    return [
      { type: 'ended', session },
      ...this.locks.removeSession(session, index),
      ...this.maps.removeSession(session),
    ];
  }
}
