import type { Entry } from '../../core/types.ts';
import { ownDigest } from '../../runtime/comparison/digest.ts';
import { describeError } from '../../runtime/errors.ts';
import type { AsyncStateMachine } from '../../runtime/interfaces.ts';
import { mixSeeds } from '../../runtime/random.ts';
import { COUNTED_VERSION_MAX } from '../../runtime/small-machine/versioned-state.ts';
import { copyOf, usingSnapshot } from '../../runtime/storage/machine-snapshot.ts';
import type { TakenSnapshot } from '../../runtime/storage/machine-snapshot.ts';
import type { SimulationOptions } from './options.ts';
import { withSurroundings } from './surroundings.ts';
import type { Upgrade } from './upgrade.ts';

interface Step {
  readonly index: number;
  /** For example `after command "a 1" (entry 3)`. */
  readonly when: string;
  /** The version of the group. */
  readonly version: number | undefined;
  readonly result: string;
  readonly state: readonly string[];
  /** The state of the previous release, until the upgrade is complete. */
  readonly previousState: readonly string[] | undefined;
}

const SHOWN_CHARACTERS = 200;
/** The version rises within this many commands. */
const RISE_COMMANDS_MAX = 60;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Applies each command once to a machine without faults, and throws if a member differs from it. */
export class Reference<Machine extends AsyncStateMachine<unknown>> {
  readonly #machine: Machine;
  readonly #invariants: SimulationOptions<Machine>['invariants'];
  readonly #seed: number;
  readonly #steps: [Step, ...Step[]];

  readonly upgrade: Upgrade | undefined;

  /** `states` has the results of `stateOf` for the machines. */
  constructor(
    machine: Machine,
    states: Pick<Step, 'state' | 'previousState'>,
    { invariants }: SimulationOptions<Machine>,
    seed: number,
    upgrade: Upgrade | undefined,
  ) {
    this.#machine = machine;
    this.#invariants = invariants;
    this.#seed = seed;
    this.upgrade = upgrade;
    const version = upgrade?.previous.machineVersion ?? 0;
    this.#steps = [{ index: 0, when: 'before the first command', version, result: '', ...states }];
  }

  get commands(): number {
    return this.#steps.length - 1;
  }

  /** True for a small machine whose state is still the initial one after each command. */
  get isUnchanged(): boolean {
    if (this.#machine.smallMachineHooks === undefined) return false;
    return this.#steps.every(({ state }) => String(state) === String(this.#steps[0].state));
  }

  /** Returns the last step up to an index. */
  at(index: number): Step {
    return this.#steps.findLast((step) => step.index <= index) ?? this.#steps[0];
  }

  /** Applies entries to a member's machine, and checks it. Like a node, it never opens a second snapshot. */
  async apply(
    machine: Machine,
    id: number,
    who: string,
    entries: readonly Entry[],
    isSaving: boolean,
  ): Promise<void> {
    for (const entry of entries) if (entry.index > this.at(Infinity).index) await this.#extend(entry);
    const last = this.at(entries.at(-1)?.index ?? 0);
    const name = entries.length > 1 ? `${who}, in a batch of ${entries.length},` : who;
    const versions = entries.map(({ index }) => this.at(index).version);
    const results: string[] = [];
    for (const version of new Set(versions)) {
      const batch = entries.filter((_, at) => versions[at] === version);
      results.push(
        ...(await explained(`${name} failed ${last.when}`, () => this.#results(machine, id, batch, version))),
      );
    }
    for (const [at, { index }] of entries.entries()) {
      const { when, result } = this.at(index);
      ensureSame(results.slice(at, at + 1), [result], `${name} returns another result ${when}`);
    }
    if (isSaving) await this.#checkInvariants(machine, last.index, `on ${name} ${last.when}`);
    else await this.check(machine, name, last.index);
  }

  /** Checks a machine that must contain exactly the entries up to `index`. */
  async check(machine: Machine, who: string, index: number): Promise<void> {
    const { when, state, previousState = state } = this.at(index);
    const expected = this.upgrade?.oldMachines.has(machine) === true ? previousState : state;
    ensureSame(await stateOf(machine), expected, `${who} has another state ${when}`);
    await this.#checkInvariants(machine, index, `on ${who} ${when}`);
  }

  async #extend(entry: Entry): Promise<void> {
    const { index, data } = entry;
    const version = this.#nextVersion();
    const place = `entry ${index}${version === this.#machine.machineVersion ? '' : `, version ${version}`}`;
    const when = `after command ${quoted(data)} (${place})`;
    const [result = ''] = await explained(`apply failed ${when}`, () =>
      this.#results(this.#machine, 0, [entry], version),
    );
    const previous = this.upgrade?.isComplete === false ? this.upgrade.previous : undefined;
    if (previous !== undefined) {
      const expected = await explained(`the previous machine failed ${when}`, () =>
        this.#results(previous, 0, [entry], version),
      );
      ensureSame([result], expected, `the machine returns another result than the previous one ${when}`);
    }
    const [warning] = this.#machine.smallMachineHooks?.takeWarnings() ?? [];
    if (warning !== undefined) throw new Error(warning);
    const state = await explained(`snapshot failed ${when}`, () => stateOf(this.#machine));
    this.#steps.push({
      index,
      when,
      version,
      result,
      state,
      previousState: previous && (await stateOf(previous)),
    });
    await this.#checkInvariants(this.#machine, index, when);
  }

  /** A group begins with version 0. */
  #nextVersion(): number | undefined {
    const newest = this.#machine.machineVersion;
    if (newest === undefined) return undefined;
    if (this.upgrade !== undefined) return this.upgrade.isComplete ? newest : this.#steps[0].version;
    // The older rules are written for an older shape, which a new group never has.
    if (this.#machine.smallMachineHooks?.hasMigrate === true) return newest;
    const share = Math.min(1, this.commands / (10 + (this.#seed % RISE_COMMANDS_MAX)));
    return newest > COUNTED_VERSION_MAX ? newest * Math.floor(share) : Math.floor(newest * share);
  }

  async #results(
    machine: AsyncStateMachine<unknown>,
    id: number,
    entries: readonly Entry[],
    version: number | undefined,
  ): Promise<readonly string[]> {
    const seed = mixSeeds(this.#seed, id, entries[0]?.index ?? 0);
    const copies = entries.map((entry) => ({ ...entry, data: entry.data.slice() }));
    const results = await withSurroundings(seed, () =>
      machine.apply(copies, machine.machineVersion === undefined ? undefined : version),
    );
    if (!Array.isArray(results) || results.length !== entries.length)
      throw new Error('apply must return an array with one result per entry');
    return results.map((result) => JSON.stringify(result, toJson) ?? 'undefined');
  }

  async #checkInvariants(machine: Machine, index: number, where: string): Promise<void> {
    if (this.at(index).previousState !== undefined) return;
    for (const [name, holds] of Object.entries(this.#invariants ?? {})) {
      await explained(`the invariant "${name}" fails ${where}`, async () => {
        if ((await holds(machine)) === false) throw new Error('it returned false');
      });
    }
  }
}

/** Returns a line per record. */
export async function linesOf(sections: Awaited<TakenSnapshot>['sections']): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const section of sections) {
    for (const record of (await copyOf(section)).records()) lines.push(`${section.key}: ${textOf(record)}`);
  }
  return lines;
}

export const quoted = (command: Uint8Array): string =>
  JSON.stringify(textOf(command).slice(0, SHOWN_CHARACTERS));

/** Throws with the first line that differs. */
export function ensureSame(found: readonly string[], expected: readonly string[], problem: string): void {
  for (let at = 0; at < Math.max(found.length, expected.length); at += 1) {
    if (found[at] === expected[at]) continue;
    const [one, other] = [expected[at] ?? 'nothing', found[at] ?? 'nothing'];
    let common = 0;
    while (common < one.length && one[common] === other[common]) common += 1;
    const from = Math.max(0, common - SHOWN_CHARACTERS / 2);
    const part = (line: string): string => line.slice(from, from + SHOWN_CHARACTERS);
    throw new Error(`${problem}\n  expected ${part(one)}\n  found    ${part(other)}`);
  }
}

export async function stateOf(machine: AsyncStateMachine<unknown>): Promise<readonly string[]> {
  const digest = ownDigest(machine);
  if (digest !== undefined) return [digest];
  if (machine.stateDigest !== undefined)
    throw new Error('stateDigest must return a string, and must not be async');
  return await usingSnapshot(machine.snapshot(), ({ sections }) =>
    linesOf(Array.from(sections, (each) => (each.compared ? { ...each, ...each.compared } : each))),
  );
}

function textOf(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    return `bytes ${bytes.join(' ')}`;
  }
}

function toJson(_key: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value];
  return typeof value === 'bigint' || value instanceof Error ? String(value) : value;
}

async function explained<Value>(problem: string, work: () => Promise<Value>): Promise<Value> {
  try {
    return await work();
  } catch (cause) {
    throw new Error(`${problem}: ${describeError(cause)}`, { cause });
  }
}
