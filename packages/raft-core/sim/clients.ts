import type { SeededRandom } from '../src/core/index.ts';
import { isRaftError } from '../src/runtime/errors.ts';
import type { Host } from './host.ts';
import type { Oracle } from './oracle.ts';
import type { SimClock } from './sim-clock.ts';

/** The parts of the simulated cluster that clients use. */
export interface ClientView {
  readonly clock: SimClock;
  readonly random: SeededRandom;
  readonly oracle: Oracle;
  readonly hosts: () => readonly Host[];
  readonly leader: () => Host | undefined;
  /** Whether half of the writes use `forward`. */
  readonly forwards: boolean;
  /** Runs a check. An error that it throws ends the simulation. */
  readonly guard: (check: () => void) => void;
}

const encoder = new TextEncoder();

/** Sends random writes and reads, and checks every response. */
export class Client {
  readonly #view: ClientView;
  readonly #name: string;
  #count = 0;
  #stopped = false;

  constructor(view: ClientView, name: string) {
    this.#view = view;
    this.#name = name;
  }

  start(): void {
    const { clock, random } = this.#view;
    const turn = (): void => {
      if (this.#stopped) return;
      this.act();
      clock.schedule(1 + random.nextInt(24), turn);
    };
    clock.schedule(random.nextInt(20), turn);
  }

  stop(): void {
    this.#stopped = true;
  }

  act(): void {
    const { random, hosts, leader } = this.#view;
    const all = hosts();
    const forward = this.#view.forwards && random.nextInt(2) === 0;
    const host = !forward && random.nextInt(4) > 0 ? leader() : all[random.nextInt(all.length)];
    if (host?.node === undefined) return;
    if (random.nextInt(5) < 3) {
      const burst = random.nextInt(8) === 0 ? 10 : 1;
      for (let i = 0; i < burst; i += 1) void this.write(host, forward);
    } else {
      // Always read from nodes that consider themselves leaders, because an old leader could return old data.
      for (const reader of all) {
        if (reader.node !== undefined && (reader.leadsTerm > 0 || random.nextInt(4) === 0)) this.read(reader);
      }
    }
  }

  /** Resolves with true if the write was acknowledged. */
  write(host: Host, forward = false): Promise<boolean> {
    const { oracle, guard } = this.#view;
    const { node } = host;
    if (node === undefined) return Promise.resolve(false);
    this.#count += 1;
    const text = `${this.#name}-${this.#count}`;
    return node.propose(encoder.encode(text), { forward }).then(
      ({ index, term }) => {
        guard(() => oracle.acknowledged(text, index, term));
        return true;
      },
      (error: unknown) => {
        if (isRaftError(error) && error.outcome === 'notCommitted') guard(() => oracle.refused(text));
        return false;
      },
    );
  }

  read(host: Host): void {
    const { oracle, guard } = this.#view;
    const { node } = host;
    if (node === undefined) return;
    const floor = oracle.readFloor();
    // Keep the state machine of this process, because the host may restart before the response.
    const { machine } = host;
    node.linearizableRead().then(
      () => guard(() => oracle.read(host.id, floor, machine?.records.at(-1)?.index ?? 0)),
      () => undefined,
    );
  }
}
