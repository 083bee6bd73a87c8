import type { ApplyOutcome } from '../apply/outcome.ts';
import { appendChecked } from '../apply/previous.ts';
import { encodeBase64 } from '../base64.ts';
import { decodeUtf8, encodeUtf8, formatHash } from '../canonical.ts';
import { nativeSha256 } from '../sha256.ts';
import { JournalStateError } from '../errors.ts';
import { fileOfNode } from '../file-of-node.ts';
import { fileSpecOf } from '../items/files.ts';
import { omissionOfPath } from '../items/paths.ts';
import type { JournalState, JournalStateOptions } from '../journal-state.ts';
import { canonicalKey } from '../parse/canonical-key.ts';
import { RULES_NEWEST } from '../parse/rules.ts';
import { timestampToMs, msToTimestamp } from '../timestamp.ts';
import type {
  BootOverlay,
  CommandEnvelope,
  CommandResult,
  ConfigState,
  EntrySeq,
  JournalCommand,
  NewAdminOperation,
  NewConfigEntry,
  Timestamp,
  VClusterPolicy,
} from '../types.ts';
import { RestoreBuilder } from '../import/restore-builder.ts';
import type { JournalSnapshot } from '../snapshot/capture.ts';
import { TEST_EPOCH, anEnvelope, anIdentity } from './builders.ts';
import { FixtureState } from './fixture-state.ts';

/**
 * A journal with a clock, for tests. It applies commands one second apart, and throws if one is refused. `log` contains
 * the applied commands, to apply them to another journal.
 */
export class JournalFixture {
  /** The default of `onWarning`. This folder has no I/O, so the entry point sets it. @internal */
  static printWarning: ((message: string) => void) | undefined;

  /** The state, for queries. To compare two journals, compare their `digest()`. */
  readonly journal: JournalState;
  /** The applied commands, including those that the journal has refused. */
  readonly log: CommandEnvelope[] = [];
  readonly #rules: number | undefined;
  readonly #isStrict: boolean;
  readonly #warn: ((message: string) => void) | undefined;
  #time: Timestamp;

  /** Creates an empty journal. For a new test, pass `{ rules: 'newest', strict: true }`. */
  constructor(
    options: JournalStateOptions & {
      /** The time of the first command. Default: `TEST_EPOCH`. */
      readonly time?: Timestamp;
      /** The feature level. A current server has `newest`. By default, each command gets the oldest rules that know it. */
      readonly rules?: number | 'newest';
      /**
       * `submit` and `append` throw instead of warning, so a test fails for an item that nodes do not get. A question about the
       * configuration or the history of an unknown node or virtual cluster throws too.
       */
      readonly strict?: boolean;
      /** Receives the warnings about items. By default, the console shows the first ten. */
      readonly onWarning?: (message: string) => void;
    } = {},
  ) {
    this.#isStrict = options.strict === true;
    this.#warn = options.onWarning ?? JournalFixture.printWarning;
    this.#rules = options.rules === 'newest' ? RULES_NEWEST : options.rules;
    this.journal = new FixtureState(options, this.#isStrict);
    this.#time = options.time ?? TEST_EPOCH;
  }

  /** The time of the next command. */
  get time(): Timestamp {
    return this.#time;
  }

  /** Moves the clock. */
  advance(seconds: number): void {
    this.#time = msToTimestamp((timestampToMs(this.#time) ?? 0) + seconds * 1000);
  }

  /** Applies a command and returns the result, even if it is refused. */
  try(command: JournalCommand, requestId?: string): ApplyOutcome {
    const envelope = {
      ...anEnvelope(command, this.#time, requestId),
      ...(this.#rules !== undefined && { rules: this.#rules }),
    };
    this.log.push(envelope);
    this.advance(1);
    const warnings = this.#warn ? this.#problemsOf(command) : [];
    const outcome = this.journal.apply(envelope);
    if (outcome.result.type !== 'ValidationError') for (const warning of warnings) this.#warn?.(warning);
    return outcome;
  }

  #problemsOf(command: JournalCommand): readonly string[] {
    const { mistake, warnings } = this.journal.validate(command);
    return mistake === undefined ? warnings : [mistake];
  }

  #do(command: JournalCommand): CommandResult {
    const problems = this.#isStrict ? this.#problemsOf(command) : [];
    if (problems.length > 0) throw new JournalStateError('malformed', problems.join('\n'));
    const { result } = this.try(command);
    if (result.type === 'ValidationError')
      throw new Error(`${command.type} was refused: ${result.code}: ${result.reason}`);
    return result;
  }

  #sequenceOf(command: JournalCommand): EntrySeq {
    const result = this.#do(command);
    if (result.type !== 'EntryAppended') throw new Error(`${command.type} appended no entry`);
    return result.sequence;
  }

  /**
   * Validates an entry as the server and the command line do, appends it, and returns its sequence. It starts no rollout.
   *
   * @throws JournalStateError `malformed`, with the item and how to write it
   */
  submit(entry: NewConfigEntry): EntrySeq {
    const command = appendChecked(entry);
    const { mistake } = this.journal.validate(command);
    if (mistake !== undefined) throw new JournalStateError('malformed', mistake);
    return this.#sequenceOf(command);
  }

  /** Stores the content of a file, and returns its hash. The hash is the value of the file's item. */
  storeContent(content: string | Uint8Array): string {
    const bytes = typeof content === 'string' ? encodeUtf8(content) : content;
    this.#do({ type: 'StoreContent', author: anIdentity(), data: encodeBase64(bytes) });
    return formatHash(nativeSha256(bytes));
  }

  /**
   * Returns the text of a node's file, or undefined if the file is undeclared or absent.
   *
   * @throws JournalStateError `contentMissing` if the node gets no content, and for a Liquid template. In a strict fixture,
   * `malformed` for an unknown node
   */
  fileText(nodeId: string, path: string): string | undefined {
    const item = this.journal.effectiveItem({ Node: nodeId }, 'files', path);
    if (item === undefined || fileSpecOf(item).type === 'absent') return undefined;
    const isStoredSo = this.journal.effectiveConfig({ Node: nodeId }).files.has(path);
    const problem = omissionOfPath(isStoredSo ? path : canonicalKey('files', path), fileSpecOf(item));
    const file = problem === undefined ? fileOfNode(this.journal, nodeId, item) : { problem };
    if ('content' in file) return decodeUtf8(file.content);
    throw new JournalStateError('contentMissing', `files ${path} of ${nodeId}: ${file.problem}`);
  }

  /** Appends an entry and returns its sequence. Unlike `submit`, it ignores `previous`. Without `strict`, it only warns of a malformed item. */
  append(entry: NewConfigEntry): EntrySeq {
    return this.#sequenceOf({ type: 'AppendEntry', entry });
  }

  /** Sets the policy of its virtual cluster, and returns the sequence of the entry. */
  setPolicy(policy: VClusterPolicy, message?: string): EntrySeq {
    const words = message === undefined ? {} : { message };
    return this.#sequenceOf({
      type: 'SetPolicy',
      vcluster_id: policy.vcluster_id,
      policy,
      author: anIdentity(),
      ...words,
    });
  }

  /** Assigns a node without an entry. */
  assign(nodeId: string, vclusterId: string | null): void {
    this.#do({ type: 'AssignNode', node_id: nodeId, vcluster_id: vclusterId });
  }

  /** Moves a node by an entry, and returns its sequence. */
  move(nodeId: string, vclusterId: string | null, author = anIdentity()): EntrySeq {
    return this.#sequenceOf({ type: 'AssignNode', node_id: nodeId, vcluster_id: vclusterId, author });
  }

  /** Sets the state of a compute node. */
  setState(nodeId: string, state: ConfigState): void {
    this.#do({ type: 'UpdateNodeState', node_id: nodeId, state });
  }

  /** Stores an overlay, such as one from `anOverlay`. */
  setOverlay(overlay: BootOverlay): void {
    this.#do({ type: 'SetOverlay', overlay });
  }

  /** Adds a record to the audit log. */
  record(operation: NewAdminOperation): void {
    this.#do({ type: 'RecordOperation', operation });
  }

  /** Ends all expired TTLs, as the leader does, and returns the sequences of the Rollbacks. */
  expire(): readonly EntrySeq[] {
    return this.journal.dueExpirations(this.#time).map((command) => this.#sequenceOf(command));
  }
}

/** Restores a journal from a snapshot. */
export function restoreFrom(snapshot: JournalSnapshot, options: JournalStateOptions = {}): JournalState {
  const builder = new RestoreBuilder(options);
  for (const section of snapshot.sections) {
    builder.section(section.key);
    for (const record of section.records()) builder.record(record);
  }
  return builder.finish();
}
