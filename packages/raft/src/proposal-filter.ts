import type {
  AsyncStateMachine,
  Entry,
  SnapshotContent,
  StateMachine,
  StoredSnapshot,
} from '@pact-journal/raft-core';

/** The sender of a proposal: one running process. */
interface Sender {
  /** Proposals up to this number were answered. The sender never repeats them. */
  answered: number;
  /** Later proposals that were applied. */
  readonly applied: Set<number>;
}

/** Identifies a proposal. */
export interface ProposalNumber {
  /** A random name of the process. */
  readonly sender: string;
  readonly number: number;
  /** All earlier proposals of the process up to this number were answered. */
  readonly answered: number;
}

type Sections = Parameters<StateMachine<unknown>['restore']>[0];
type Taken = ReturnType<AsyncStateMachine<unknown>['snapshot']>;
type Results<Result> = readonly (Result | undefined)[];

const isPromise = (value: unknown): value is PromiseLike<unknown> =>
  !Array.isArray(value) && typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then === 'function';

/** Processes that are remembered. A proposal is repeated for less than a minute, so a group never needs as many. */
const SENDERS_MAX = 1000;
const SECTION = 'raft/senders';
/** The group's version is the `answered` of this sender. Its proposals have the number 0, so no machine gets them. */
export const VERSION_SENDER = 'raft/version';
const NEWLINE = 10;
const HEADER_BYTES_MAX = 80;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Adds the number of a proposal to its data. */
export function encodeProposal(
  { sender, number, answered }: ProposalNumber,
  data: Uint8Array | string,
): Uint8Array {
  const header = `${sender} ${number} ${answered}\n`;
  return typeof data === 'string' ? Buffer.from(header + data) : Buffer.concat([Buffer.from(header), data]);
}

/**
 * Returns the entry that raises the version of the state machine. It records whether the release has `migrate`, so that a
 * later release does not migrate at this entry when it replays the log.
 */
export function encodeVersion(version: number, migrates = false): Uint8Array {
  return encodeProposal({ sender: VERSION_SENDER, number: 0, answered: version }, migrates ? 'migrate' : '');
}

/** Returns undefined for an entry without a number. */
export function decodeProposal(
  data: Uint8Array,
): (ProposalNumber & { readonly data: Uint8Array }) | undefined {
  const end = data.subarray(0, HEADER_BYTES_MAX).indexOf(NEWLINE);
  const [, sender, number, answered] =
    /^(\S+) (\d+) (\d+)$/.exec(decoder.decode(data.subarray(0, end))) ?? [];
  if (end < 0 || sender === undefined) return undefined;
  return { sender, number: Number(number), answered: Number(answered), data: data.subarray(end + 1) };
}

/** The store reuses the memory of its records, but a state machine may keep them. */
async function* copies(records: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const record of records) yield new Uint8Array(record);
}

/**
 * Passes each proposal to a state machine once. So a member can repeat a proposal until it is answered, also when the
 * leader has changed. Its methods return a promise only if the state machine does.
 */
export class ProposalFilter<Result> implements AsyncStateMachine<Result | undefined> {
  readonly machineVersion: number;
  readonly stateDigest?: () => string;
  readonly smallMachineHooks?: NonNullable<StateMachine<Result>['smallMachineHooks']>;
  /** The leader's check of the proposals that other members send. */
  admitRepeatable?: (entry: Uint8Array) => Uint8Array;
  readonly #machine: AsyncStateMachine<Result>;
  readonly #onApplied: (proposal: ProposalNumber, entry: Entry, result: Result) => void;
  readonly #onRestored: () => void;
  /** The process that was silent for the longest time is the first one. */
  readonly #senders = new Map<string, Sender>();
  readonly #ownSender: string | undefined;
  /** The entries of the current batch that other processes have proposed. */
  readonly #foreign = new Set<number>();

  constructor(
    machine: AsyncStateMachine<Result>,
    onApplied: (proposal: ProposalNumber, entry: Entry, result: Result) => void,
    onRestored: () => void,
    ownSender?: string,
  ) {
    this.#ownSender = ownSender;
    this.#machine = machine;
    this.#onApplied = onApplied;
    this.#onRestored = onRestored;
    this.machineVersion = machine.machineVersion ?? 0;
    if (typeof machine.stateDigest === 'function') this.stateDigest = machine.stateDigest.bind(machine);
    const hooks = machine.smallMachineHooks;
    if (hooks === undefined) return;
    // A caller can wait on a follower too, so the filter decides this instead of the node.
    hooks.copyResultsIf(({ index }) => !this.#foreign.has(index));
    this.smallMachineHooks = { ...hooks, copyResultsIf: () => undefined };
  }

  get wrappedMachine(): AsyncStateMachine<unknown> {
    return this.#machine;
  }

  /** The version of the state machine that is in effect. */
  get version(): number {
    return this.answeredBy(VERSION_SENDER);
  }

  answeredBy(sender: string): number {
    return this.#senders.get(sender)?.answered ?? 0;
  }

  blockingMs(entry: Entry): number {
    // Without the method, the argument is not evaluated.
    return (
      this.#machine.blockingMs?.({ ...entry, data: decodeProposal(entry.data)?.data ?? entry.data }) ?? 0
    );
  }

  appliedIndexOnDisk(): number | PromiseLike<number> {
    return this.#machine.appliedIndexOnDisk === undefined ? 0 : this.#machine.appliedIndexOnDisk();
  }

  /** Restores only the senders, which are the first section. */
  async skipRestore(sections: Sections): Promise<void> {
    for await (const { key, records } of sections) {
      if (key === SECTION) await this.#readSenders(records);
      return;
    }
  }

  /** Records the proposals that the state machine already contains. */
  skipEntries(entries: readonly Entry[]): void {
    for (const { data } of entries) {
      const proposal = decodeProposal(data);
      if (proposal !== undefined) this.#accept(proposal);
    }
  }

  /** Returns true if a proposal was applied that was not yet answered. */
  hasApplied({ sender, number }: ProposalNumber): boolean {
    return this.#senders.get(sender)?.applied.has(number) ?? false;
  }

  apply(entries: readonly Entry[]): Results<Result> | PromiseLike<Results<Result>> {
    const proposals = entries.map((entry) => decodeProposal(entry.data));
    // All entries of a call have the same version.
    if (entries.length > 1 && proposals.some((proposal) => proposal?.sender === VERSION_SENDER))
      return this.#applyEach(entries.values(), []);
    const isNew = proposals.map((proposal) => proposal === undefined || this.#accept(proposal));
    if (this.smallMachineHooks !== undefined) this.#prepareSmallMachine(entries, proposals);
    const passed = entries.flatMap((entry, at) =>
      isNew[at] === true ? [{ ...entry, data: proposals[at]?.data ?? entry.data }] : [],
    );
    const results =
      passed.length === 0
        ? []
        : this.#machine.apply(passed, this.machineVersion > 0 ? this.version : undefined);
    return isPromise(results)
      ? Promise.resolve(results).then((later) =>
          this.#report(entries, proposals, isNew, passed.length, later),
        )
      : this.#report(entries, proposals, isNew, passed.length, results);
  }

  #prepareSmallMachine(
    entries: readonly Entry[],
    proposals: readonly ReturnType<typeof decodeProposal>[],
  ): void {
    this.#foreign.clear();
    for (const [at, { index }] of entries.entries()) {
      const proposal = proposals[at];
      if (proposal?.sender === VERSION_SENDER)
        this.smallMachineHooks?.setVersion(this.version, proposal.data.length > 0);
      else if (proposal !== undefined && proposal.sender !== this.#ownSender) this.#foreign.add(index);
    }
  }

  #applyEach(rest: Iterator<Entry>, done: Results<Result>[]): Results<Result> | PromiseLike<Results<Result>> {
    for (let next = rest.next(); next.done !== true; next = rest.next()) {
      const results = this.apply([next.value]);
      if (!isPromise(results)) done.push(results);
      else return results.then((later) => (done.push(later), this.#applyEach(rest, done)));
    }
    return done.flat();
  }

  #report(
    entries: readonly Entry[],
    proposals: readonly (ProposalNumber | undefined)[],
    isNew: readonly boolean[],
    count: number,
    results: readonly Result[],
  ): Results<Result> {
    // The node reports it as a fatal error.
    if (!Array.isArray(results) || results.length !== count) return results;
    let next = 0;
    return entries.map((entry, at) => {
      if (isNew[at] !== true) return undefined;
      const result = results[next++] as Result;
      const proposal = proposals[at];
      if (proposal !== undefined) this.#onApplied(proposal, entry, result);
      return result;
    });
  }

  snapshot(): Taken {
    const taken = this.#machine.snapshot();
    if (!isPromise(taken)) return this.#withSenders(taken) as SnapshotContent;
    return Promise.resolve(taken).then((content) => this.#withSenders(content));
  }

  #withSenders(content: Awaited<Taken>): Awaited<Taken> {
    // The node reports the wrong shape.
    const { sections, release }: Partial<typeof content> = Object(content) as object;
    if (typeof release !== 'function' || sections?.[Symbol.iterator] === undefined) return content;
    const lines = [...this.#senders].map(([sender, { answered, applied }]) =>
      encoder.encode(JSON.stringify([sender, answered, [...applied]])),
    );
    return {
      sections: [{ key: SECTION, sealed: false, records: () => lines }, ...sections],
      release: () => content.release(),
    };
  }

  async restore(sections: Sections, snapshot?: StoredSnapshot): Promise<void> {
    this.#senders.clear();
    await this.#machine.restore(this.#withoutSenders(sections), snapshot);
    this.smallMachineHooks?.setVersion(this.version, false);
    this.#onRestored();
  }

  async *#withoutSenders(sections: Sections): Sections {
    for await (const section of sections) {
      if (section.key === SECTION) await this.#readSenders(section.records);
      else yield { key: section.key, records: copies(section.records) };
    }
  }

  async #readSenders(lines: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const line of lines) {
      const [sender, answered, applied] = JSON.parse(decoder.decode(line)) as [string, number, number[]];
      if (sender === VERSION_SENDER) this.#checkVersion(answered);
      this.#senders.set(sender, { answered, applied: new Set(applied) });
    }
  }

  #checkVersion(version: number): void {
    if (version <= this.machineVersion) return;
    throw new Error(
      `the group uses machineVersion ${version}, but this member has ${this.machineVersion}: upgrade it`,
    );
  }

  /** Returns false if the proposal was applied before. */
  #accept({ sender: name, number, answered }: ProposalNumber): boolean {
    if (name === VERSION_SENDER) this.#checkVersion(answered);
    const sender = this.#senders.get(name) ?? { answered: 0, applied: new Set<number>() };
    this.#senders.delete(name);
    this.#senders.set(name, sender);
    const [first, second] = this.#senders.size > SENDERS_MAX ? this.#senders.keys() : [];
    const oldest = first === VERSION_SENDER ? second : first;
    if (oldest !== undefined) this.#senders.delete(oldest);
    const isNew = number > sender.answered && !sender.applied.has(number);
    if (isNew) sender.applied.add(number);
    if (answered <= sender.answered) return isNew;
    // The proposals of a batch have the same `answered`, so this happens once per batch.
    if (Number.isSafeInteger(answered) && answered - sender.answered < sender.applied.size)
      for (let each = sender.answered + 1; each <= answered; each += 1) sender.applied.delete(each);
    else for (const each of sender.applied) if (each <= answered) sender.applied.delete(each);
    sender.answered = answered;
    return isNew;
  }
}
