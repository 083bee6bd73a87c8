import type { Entry } from '../../core/types.ts';
import { RaftError } from '../errors.ts';
import type { StateMachine } from '../interfaces.ts';
import { findUnknownOption } from '../unknown-option.ts';
import { copyResult } from './copy-value.ts';
import { ObjectGraph } from './object-graph.ts';
import { decodeValue, encodeValue } from './plain-value.ts';
import { VersionedState } from './versioned-state.ts';

/** The key names the version of the format. */
const SECTION = 'plain-value/1';
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** The result of {@link createStateMachine}. */
export interface SmallStateMachine<State, Result> extends StateMachine<Result> {
  /** The current state. Only `apply` may change it. A snapshot replaces it, so keep no reference to it. */
  readonly state: State;
  /** Replaces the state. A machine that succeeds this one can pass it the section `plain-value/1`. */
  restore(
    sections: AsyncIterable<Section> | Iterable<Section>,
    snapshot?: Parameters<StateMachine<Result>['restore']>[1],
  ): Promise<void>;
}

type Section = { readonly key: string; readonly records: AsyncIterable<Uint8Array> };

/**
 * Returns a state machine for a state in memory. Each snapshot captures the whole state at once. Throws `invalidArgument`.
 *
 * - `state` is the initial state, and is copied. It consists of plain objects, arrays, maps, sets, dates, bytes and primitives.
 * - `apply` changes the state for one command, which it gets as UTF-8 text, and returns the result. The caller gets a copy of
 *   the result. If `apply` throws, the node stops.
 * - `machineVersion` and `version` work as in {@link StateMachine}.
 * - `migrate` converts the state of an existing group at the entry that raises its version. It changes `state`, or returns a new
 *   one. It runs once for each `version` on the way, or only for the last one if that is above 100, such as a date.
 */
export function createStateMachine<State extends object, Result>(options: {
  readonly state: State;
  readonly apply: (state: State, command: string, entry: Entry, version: number) => Result;
  readonly machineVersion?: number;
  readonly migrate?: (state: State, version: number, previous: number) => unknown;
}): SmallStateMachine<State, Result> {
  const { apply, machineVersion, migrate, state: initial } = { ...options };
  if (typeof apply !== 'function') refuse('pass { state, apply }, where apply is a function');
  if (isAsync(apply)) refuse('apply must not be async; for a database, write an AsyncStateMachine');
  if (Object(initial) !== initial) refuse('state must be an object that apply changes, such as { total: 0 }');
  const unknown = findUnknownOption(options, ['state', 'apply', 'machineVersion', 'migrate']);
  if (unknown !== undefined) refuse(unknown);
  if (migrate !== undefined && (typeof migrate !== 'function' || isAsync(migrate)))
    refuse('migrate must be a function that is not async');
  if (migrate !== undefined && machineVersion === undefined)
    refuse('migrate runs when the version rises, so set machineVersion too');
  const state = new VersionedState(initial, machineVersion ?? 0, migrate);
  let isAwaited: (entry: Entry) => boolean = () => true;
  return {
    ...(machineVersion === undefined ? {} : { machineVersion }),
    get state() {
      return state.value;
    },
    apply(entries, version = 0) {
      state.advance(version, true);
      return entries.map((entry) => {
        // The state may keep these bytes, so they must not be the log's memory, and must have one type on all members.
        const data = new Uint8Array(entry.data);
        const result = apply(state.value, decoder.decode(entry.data), { ...entry, data }, version);
        return isAwaited(entry) ? copyResult(result) : result;
      });
    },
    snapshot: () => ({
      sections: [{ key: SECTION, sealed: false, ...encodeValue(state.value, state.metadata()) }],
      release: () => undefined,
    }),
    async restore(sections) {
      let stored: Awaited<ReturnType<typeof decodeValue>>;
      for await (const { key, records } of sections) {
        if (key !== SECTION)
          refuse(`the snapshot has the section ${JSON.stringify(key)} of another state machine`);
        stored = await decodeValue(records);
      }
      if (stored === undefined) refuse('the snapshot is from another state machine');
      state.restore(stored.root as State, stored.metadata);
    },
    smallMachineHooks: {
      hasMigrate: migrate !== undefined,
      setVersion: (version, migrates) => state.advance(version, migrates),
      copyResultsIf: (test) => void (isAwaited = test),
      checkState: () => new ObjectGraph(state.value).addDetails(),
      takeWarnings: () => state.takeWarnings(),
      currentWarnings: () => state.currentWarnings(),
    },
  };
}

const isAsync = (work: unknown): boolean => Object.prototype.toString.call(work) === '[object AsyncFunction]';

function refuse(problem: string): never {
  throw new RaftError('invalidArgument', `createStateMachine: ${problem}`);
}
