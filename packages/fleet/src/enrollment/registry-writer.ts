/** Writes changes of the registry that this member has checked, also if another member is the leader. */
import { journal, VALIDATION_CODE_KEY } from '@pact-journal/journal-proto';
import { parseCommand, VALIDATION_CODES, type JournalCommand } from '@pact-journal/journal-state';
import { isNotLeaderError } from '@pact-journal/raft-core';
import { isRpcError } from '@pact-journal/rpc-server';
import {
  EARLIER_JOURNAL_CURSOR,
  invalid,
  START_OVER_CURSOR,
  validationError,
  type JournalWriter,
  type LeaderClient,
  type LeaderHold,
} from '@pact-journal/journal/internal/member';

const TYPES = [
  'EnrollNode',
  'RenewCertificate',
  'RecordCertificates',
  'PublishAuthority',
  'RecordOperation',
  'RecordActivity',
  'MoveCursor',
] as const;

/** The changes that members can make for themselves. */
export type MemberChange = Extract<JournalCommand, { readonly type: (typeof TYPES)[number] }>;

export class RegistryWriter {
  readonly #writer: Pick<JournalWriter, 'submit'>;
  readonly #leaderClient: Pick<LeaderClient, 'tell'>;
  readonly #leaderHold: LeaderHold;

  constructor(
    writer: Pick<JournalWriter, 'submit'>,
    leaderClient: Pick<LeaderClient, 'tell'>,
    leaderHold: LeaderHold,
  ) {
    this.#writer = writer;
    this.#leaderClient = leaderClient;
    this.#leaderHold = leaderHold;
  }

  /** Resolves when the change is committed. Waits for the end of an election. Rejects like the writer. */
  submit(command: MemberChange): Promise<void> {
    return this.#leaderHold.repeat(() => this.#submit(command), JSON.stringify(command).length);
  }

  async #submit(command: MemberChange): Promise<void> {
    try {
      await this.#writer.submit(command, undefined);
    } catch (error) {
      if (!isNotLeaderError(error)) throw error;
      const request = { command: Buffer.from(JSON.stringify(command)) };
      const method = journal.MemberServiceDefinition.changeRegistry;
      const { refusedCode, refusedReason } = await this.#leaderClient.tell(error, method, request);
      const code = VALIDATION_CODES.find((each) => each === refusedCode);
      if (code !== undefined) throw validationError({ type: 'ValidationError', code, reason: refusedReason });
    }
  }

  /** Makes a change for another member, on the leader. */
  async receive({ command }: journal.ChangeRegistryRequest): Promise<journal.ChangeRegistryResponse> {
    try {
      await this.#writer.submit(parseChange(command), undefined);
      return { refusedCode: '', refusedReason: '' };
    } catch (error) {
      const refusedCode = isRpcError(error) ? error.trailers[VALIDATION_CODE_KEY] : undefined;
      if (!isRpcError(error) || refusedCode === undefined) throw error;
      return { refusedCode, refusedReason: error.message };
    }
  }
}

export function parseChange(bytes: Uint8Array): MemberChange {
  const command = parseCommand(JSON.parse(Buffer.from(bytes).toString()) as unknown);
  if (isMemberChange(command)) return command;
  throw invalid(`command: members cannot send ${command.type}`);
}

const isMemberChange = (command: JournalCommand): command is MemberChange =>
  TYPES.some((type) => type === command.type) &&
  (command.type !== 'MoveCursor' ||
    [EARLIER_JOURNAL_CURSOR, START_OVER_CURSOR].includes(command.cursor.name)) &&
  (command.type !== 'RecordOperation' || command.operation.operation_type === 'Enrollment');
