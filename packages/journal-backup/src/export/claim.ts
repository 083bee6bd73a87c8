/**
 * Ties a cluster to its backup. An empty mount point looks like a new store, so the cluster remembers which backup it has
 * exported to at each address. The creation time in `backup.json` identifies a backup.
 *
 * The memory is an export cursor in the replicated state. Its detail lists pairs of hashes, `ADDRESS=BACKUP`, newest
 * first. Its position counts the changes of this list, because a cursor changes only if it moves forward.
 */
import type { ExportCursor, JournalState } from '@pact-journal/journal-state';
import { BackupError } from '../errors.ts';
import { BACKUP_CURSOR, namesOf, shortHash } from '../format/backup-names.ts';
import { IDENTITY_KEY } from '../format/keys.ts';
import type { BackupIdentity } from '../format/repository.ts';
import { provesOwnHistory, requireOwnHistory, type HistorySources } from './own-history.ts';

/** This many pairs fit into the detail of a cursor. */
const ADDRESSES_MAX = 30;

export interface ClaimOptions extends HistorySources {
  readonly journal: () => Pick<JournalState, 'cursor' | 'entry' | 'entryCount' | 'headHash'>;
  /** Commits the cursor. Rejects if this member is not the leader. */
  readonly moveCursor: (cursor: ExportCursor) => Promise<unknown>;
  /** Called after a lost `backup.json` was written again. */
  readonly onRepair?: (key: string) => void;
}

export class BackupClaim {
  readonly #options: ClaimOptions;
  readonly #prefix: string;
  /** The backup that this member uses. It overrides the cluster's memory as long as that is `insteadOf`. */
  #accepted: { readonly pair: string; readonly insteadOf: string | undefined } | undefined;
  #recording = false;
  /** The last `backup.json` that this member has confirmed. */
  #confirmed: BackupIdentity | undefined;

  constructor(options: ClaimOptions) {
    this.#options = options;
    this.#prefix = `${shortHash(options.repository.url)}=`;
  }

  /** Like `confirm`, but also compares the histories. Call it before the first write of each task. */
  async verify(): Promise<BackupIdentity> {
    if (this.#expected() === undefined) return this.take();
    const identity = await this.confirm();
    // A restored cluster continues the same backup, so the remembered identity does not prove the history.
    await requireOwnHistory(this.#options);
    return identity;
  }

  /**
   * Returns the backup in the store, even if the cluster remembers another one, or starts a backup. Rejects with
   * `foreignCluster`, and writes nothing, if the store contains another history.
   */
  async take(): Promise<BackupIdentity> {
    const { repository, clusterId } = this.#options;
    await repository.ownIdentity(clusterId);
    await requireOwnHistory(this.#options);
    return repository.claim(clusterId, new Date().toISOString());
  }

  /**
   * Checks that the store contains the backup of this cluster. Call it before every write. Starts a backup only at an
   * address that is new to the cluster. Rejects with `replaced` or `foreignCluster`.
   */
  async confirm(): Promise<BackupIdentity> {
    const { repository, clusterId } = this.#options;
    const found = await repository.ownIdentity(clusterId);
    const expected = this.#expected();
    if (expected === undefined) return found ?? this.take();
    if (found === undefined) return this.#repair(expected);
    // While the cursor cannot move, it can lack a backup that an operator has started.
    if (this.#matches(found, expected) || this.#nextPosition() === undefined) {
      this.#confirmed = found;
      return found;
    }
    throw new BackupError(
      'replaced',
      `${repository.url} contains a backup from ${found.createdAt}, but this cluster has exported to another one: mount the right store, or run "pact-journal backup start" to use this one`,
    );
  }

  /** Writes a lost `backup.json` again, if the other objects prove that they are the backup of this cluster. */
  async #repair(expected: string): Promise<BackupIdentity> {
    const { repository, clusterId, onRepair } = this.#options;
    if (!(await provesOwnHistory(this.#options))) {
      throw new BackupError(
        'replaced',
        `${repository.url} has no ${IDENTITY_KEY}, although this cluster has exported to it: mount the store or put the backup back, or run "pact-journal backup start" to start a new backup there`,
      );
    }
    // The cluster remembers only a hash of the creation time. With that name, all members accept the new object.
    const { createdAt, replaces } =
      this.#confirmed !== undefined && this.#matches(this.#confirmed, expected)
        ? this.#confirmed
        : { createdAt: new Date().toISOString(), replaces: expected.slice(this.#prefix.length) };
    const identity = await repository.claim(clusterId, createdAt, replaces);
    onRepair?.(IDENTITY_KEY);
    return identity;
  }

  /** Expects this backup from now on. */
  accept(identity: BackupIdentity): void {
    const pair = this.#prefix + (identity.replaces ?? shortHash(identity.createdAt));
    this.#accepted = { pair, insteadOf: this.#remembered() };
    this.#confirmed = identity;
  }

  /** Commits the accepted backup in the background, unless the cluster has it. The next call repeats a failed attempt. */
  record(): void {
    const [pair, position] = [this.#expected(), this.#nextPosition()];
    if (this.#recording || pair === undefined || pair === this.#remembered() || position === undefined)
      return;
    const others = this.#pairs().filter((other) => !other.startsWith(this.#prefix));
    const detail = [pair, ...others].slice(0, ADDRESSES_MAX).join(' ');
    const done = (): void => {
      this.#recording = false;
    };
    this.#recording = true;
    this.#options.moveCursor({ name: BACKUP_CURSOR, next_sequence: position, detail }).then(done, done);
  }

  #expected(): string | undefined {
    const remembered = this.#remembered();
    if (this.#accepted?.insteadOf !== remembered) this.#accepted = undefined;
    return this.#accepted?.pair ?? remembered;
  }

  #remembered(): string | undefined {
    return this.#pairs().find((pair) => pair.startsWith(this.#prefix));
  }

  #pairs(): readonly string[] {
    return this.#options.journal().cursor(BACKUP_CURSOR)?.detail.split(' ') ?? [];
  }

  #matches(identity: BackupIdentity, pair: string): boolean {
    return namesOf(identity).some((name) => this.#prefix + name === pair);
  }

  /** Returns undefined if the journal needs another entry first, because a cursor cannot pass its end. */
  #nextPosition(): number | undefined {
    const journal = this.#options.journal();
    const position = (journal.cursor(BACKUP_CURSOR)?.next_sequence ?? -1) + 1;
    return position <= journal.entryCount ? position : undefined;
  }
}
