import type { Entry } from '../core/types.ts';
import { RaftError } from './errors.ts';
import type { StateMachine } from './interfaces.ts';
import { decodeValue, encodeValue } from './storage/plain-value.ts';
import { findUnknownOption } from './unknown-option.ts';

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
 * Returns a state machine for a state in memory. Each snapshot encodes the whole state at once. Throws `invalidArgument`.
 *
 * - `state` is the initial state, and is copied. It consists of plain objects, arrays, maps, sets, dates and primitives.
 * - `apply` changes the state for one command, which it gets as UTF-8 text, and returns the result. If it throws, the node stops.
 * - `machineVersion` and `version` work as in {@link StateMachine}.
 */
export function createStateMachine<State extends object, Result>(options: {
  readonly state: State;
  readonly apply: (state: State, command: string, entry: Entry, version: number) => Result;
  readonly machineVersion?: number;
}): SmallStateMachine<State, Result> {
  const { apply, machineVersion, state: initial } = { ...options };
  if (typeof apply !== 'function') refuse('pass { state, apply }, where apply is a function');
  if (Object.prototype.toString.call(apply) === '[object AsyncFunction]')
    refuse('apply must not be async; for a database, write an AsyncStateMachine');
  if (Object(initial) !== initial) refuse('state must be an object that apply changes, such as { total: 0 }');
  const unknown = findUnknownOption(options, ['state', 'apply', 'machineVersion']);
  if (unknown !== undefined) refuse(unknown);
  let state = decodeValue(encodeValue(initial)) as State;
  return {
    ...(machineVersion === undefined ? {} : { machineVersion }),
    get state() {
      return state;
    },
    apply: (entries, version = 0) =>
      entries.map((entry) => apply(state, decoder.decode(entry.data), entry, version)),
    snapshot() {
      const lines = encodeValue(state);
      function* records(): Iterable<Uint8Array> {
        const encoder = new TextEncoder();
        for (const line of lines) yield encoder.encode(line);
      }
      return { sections: [{ key: SECTION, sealed: false, records }], release: () => undefined };
    },
    async restore(sections) {
      const lines: string[] = [];
      for await (const { key, records } of sections) {
        if (key !== SECTION)
          refuse(`the snapshot has the section ${JSON.stringify(key)} of another state machine`);
        for await (const record of records) lines.push(decoder.decode(record));
      }
      if (lines.length === 0) refuse('the snapshot is from another state machine');
      state = decodeValue(lines) as State;
    },
  };
}

function refuse(problem: string): never {
  throw new RaftError('invalidArgument', `createStateMachine: ${problem}`);
}
