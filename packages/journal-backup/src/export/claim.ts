/**
 * Ties a cluster to its backup. An empty mount point looks like a new store, so the cluster remembers which backup it has
 * exported to at each address. The creation time in `backup.json` identifies a backup.
 *
 * The memory is an export cursor in the replicated state. Its detail lists pairs of hashes, `ADDRESS=BACKUP`, newest
 * first. Its position counts the changes of this list, because a cursor changes only if it moves forward.
 */
import { createHash } from 'node:crypto';
import type { ExportCursor, JournalState } from '@pact-journal/journal-state';
import { BackupError } from '../errors.ts';
import { IDENTITY_KEY } from '../format/keys.ts';
import type { BackupIdentity } from '../format/repository.ts';
import { requireOwnHistory, type HistorySources } from './own-history.ts';

const CURSOR = 'backup';
/** This many pairs fit into the detail of a cursor. */
const ADDRESSES_MAX = 30;

export interface ClaimOptions extends HistorySources {
  readonly journal: () => Pick<JournalState, 'cursor' | 'entry' | 'entryCount' | 'headHash'>;
  /** Commits the cursor. Rejects if this member is not the leader. */
  readonly moveCursor: (cursor: ExportCursor) => Promise<unknown>;
}

export class BackupClaim {
  readonly #options: ClaimOptions;
  readonly #prefix: string;
  /** The backup that this member uses. It overrides the cluster's memory as long as that is `insteadOf`. */
  #accepted: { readonly pair: string; readonly insteadOf: string | undefined } | undefined;
  #recording = false;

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
    if (this.#expected() === undefined) return found ?? this.take();
    if (found === undefined) {
      throw new BackupError(
        'replaced',
        `${repository.url} has no ${IDENTITY_KEY}, although this cluster has exported to it: mount the store or put the backup back, or run "pact-journal backup start" to start a new backup there`,
      );
    }
    // While the cursor cannot move, it can lack a backup that an operator has started.
    if (this.#pairOf(found) === this.#expected() || this.#nextPosition() === undefined) return found;
    throw new BackupError(
      'replaced',
      `${repository.url} contains a backup from ${found.createdAt}, but this cluster has exported to another one: mount the right store, or run "pact-journal backup start" to use this one`,
    );
  }

  /** Expects this backup from now on. */
  accept(identity: BackupIdentity): void {
    this.#accepted = { pair: this.#pairOf(identity), insteadOf: this.#remembered() };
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
    this.#options.moveCursor({ name: CURSOR, next_sequence: position, detail }).then(done, done);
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
    return this.#options.journal().cursor(CURSOR)?.detail.split(' ') ?? [];
  }

  #pairOf({ createdAt }: BackupIdentity): string {
    return this.#prefix + shortHash(createdAt);
  }

  /** Returns undefined if the journal needs another entry first, because a cursor cannot pass its end. */
  #nextPosition(): number | undefined {
    const journal = this.#options.journal();
    const position = (journal.cursor(CURSOR)?.next_sequence ?? -1) + 1;
    return position <= journal.entryCount ? position : undefined;
  }
}

function shortHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
