import type { Entry, SnapshotContent, StateMachine } from '@pact-journal/raft-core';
import type { Answer, StateChange } from './state/commands.ts';
import { CoordinationState, knownLevel } from './state/coordination-state.ts';
import type { SessionRecord } from './state/coordination-state.ts';
import type { QueuedRequest } from './state/locks.ts';
import type { StoredValue } from './state/maps.ts';
import { parseCommand } from './state/parse-command.ts';
import type { ClaimedRuns } from './state/claimed-runs.ts';

type Records = AsyncIterable<{ readonly key: string; readonly records: AsyncIterable<Uint8Array> }>;

/** Absent at level 0. */
const LEVEL_SECTION = 'level';
const FIRST_SECTIONS = ['sessions', 'locks', 'jobs', 'maps', LEVEL_SECTION];
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Connects the state to Raft. */
export class CoordinationMachine implements StateMachine<Answer> {
  readonly state = new CoordinationState();
  readonly #onChange: (change: StateChange) => void;
  readonly #onRestored: () => void;

  constructor(onChange: (change: StateChange) => void, onRestored: () => void) {
    this.#onChange = onChange;
    this.#onRestored = onRestored;
  }

  apply(entries: readonly Entry[]): readonly Answer[] {
    return entries.map(({ data, index }) => {
      // A value that is too deep for a new proposal still applies, because a stored log can have acknowledged it.
      const command = parseCommand(decoder.decode(data));
      if (command === undefined) return 'refused';
      const outcome = this.state.apply(command, index);
      for (const change of outcome.changes) this.#onChange(change);
      // Only the queue proposes `sets`, and it takes the array apart.
      return (outcome.answers ?? outcome.answer) as Answer;
    });
  }

  snapshot(): SnapshotContent {
    const { sessions, locks, runs, maps, level } = this.state;
    const [savedSessions, requests, jobs, values] = [[...sessions], locks.save(), runs.save(), maps.save()];
    const section = (key: string, items: readonly unknown[]): SnapshotContent['sections'][number] => ({
      key,
      sealed: false,
      *records() {
        for (const item of items) yield encoder.encode(JSON.stringify(item));
      },
    });
    return {
      sections: [
        section('sessions', savedSessions),
        section('locks', requests),
        section('jobs', jobs),
        section('maps', values),
        ...(level === 0 ? [] : [section(LEVEL_SECTION, [level])]),
      ],
      release: () => undefined,
    };
  }

  async restore(sections: Records): Promise<void> {
    const { sessions, locks, runs, maps } = this.state;
    const savedSessions: [string, SessionRecord][] = [];
    const values: [string, string, StoredValue][] = [];
    const requests: QueuedRequest[] = [];
    const jobs: ReturnType<ClaimedRuns['save']>[number][] = [];
    let level = 0;
    let isOwnKind = false;
    for await (const { key, records } of sections) {
      // A newer version adds its sections after the known ones.
      isOwnKind ||= FIRST_SECTIONS.includes(key);
      if (!isOwnKind)
        throw new Error(
          'the backup or the directory belongs to another kind of state machine: use it with startRaft and that machine',
        );
      for await (const record of records) {
        const item: unknown = JSON.parse(decoder.decode(record));
        if (key === 'sessions') savedSessions.push(item as [string, SessionRecord]);
        else if (key === 'locks') requests.push(item as QueuedRequest);
        else if (key === 'jobs') jobs.push(item as (typeof jobs)[number]);
        else if (key === 'maps') values.push(item as [string, string, StoredValue]);
        else if (key === LEVEL_SECTION) level = knownLevel(item as number);
        else throw new Error(`unknown section "${key}": upgrade this member to the version of the others`);
      }
    }
    // The program reads the state at any time, so it changes in one step.
    sessions.clear();
    maps.clear();
    for (const each of savedSessions) sessions.set(...each);
    for (const each of values) maps.load(...each);
    locks.load(requests);
    runs.load(jobs);
    this.state.level = level;
    this.#onRestored();
  }
}
