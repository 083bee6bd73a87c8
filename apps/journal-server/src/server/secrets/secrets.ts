/**
 * Keeps secrets encrypted. Each member gets the keys that it lacks, and removes old copies from its disk. The leader
 * encrypts the secrets that the present key has not encrypted. All of it follows from the state, so it continues after a crash.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { journal } from '@pact-journal/journal-proto';
import type { SecretCommand } from '@pact-journal/journal-state/internal/commands';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { otherMembers, type FailureOutputs } from '@pact-journal/fleet/internal/server';
import type { BackupExport } from '../data-protection/backup-export.ts';
import { DiskPurge } from './disk-purge.ts';
import { keyIdOf, type KeyRing } from './key-ring.ts';
import type { ServerMember } from '../member.ts';

const ROUND_MS = 500;
const RETRY_MS = 5_000;
/** A member rewrites one segment per content, so a command with more would block it for too long. */
const RESEALED_MAX = 32;
const RESEALED_BYTES_MAX = 2 ** 20;
/** After this time, the backup gets a snapshot instead of the entries that it lacks. */
const EXPORT_WAIT_MS = 20_000;
const EXPORT_POLL_MS = 100;

export class Secrets {
  readonly keys: KeyRing;
  readonly outputs: FailureOutputs;
  readonly purge: DiskPurge;
  readonly #member: ServerMember;
  readonly #backup: BackupExport;
  #removals = 0;

  /** Its work in the background ends with the signal of the member. */
  constructor(member: ServerMember, backup: BackupExport, outputs: FailureOutputs) {
    const { config, group, machine } = member;
    this.#member = member;
    this.#backup = backup;
    this.keys = member.keys;
    this.outputs = outputs;
    this.purge = new DiskPurge({
      dataDir: config.node.dataDir,
      group,
      exported: (index) => this.#exported(index),
    });
    const attach = (): void => {
      machine.state.secrets.decryptWith(this.keys.decrypt);
    };
    attach();
    machine.onReplaced(attach);
  }

  /** Resolves when this member has read the keys on its disk. */
  async start(): Promise<void> {
    await this.keys.loadAll((error) => {
      this.#member.log.warn(`cannot read a key for secret files: ${reasonOf(error)}`);
    });
    void this.#repeat('get the keys for secret files', () => this.findKeys());
    void this.#repeat('encrypt secrets, or remove old copies', () => this.#clean());
  }

  /** Returns the keys that this member needs and lacks. */
  missingKeys(): readonly string[] {
    const needed = this.#member.machine.state.secrets.keys().map(({ key_id }) => key_id);
    return needed.filter((keyId) => this.keys.get(keyId) === undefined);
  }

  async #repeat(what: string, round: () => Promise<void>): Promise<void> {
    const { signal } = this.#member;
    while (!signal.aborted) {
      await round().catch(async (error: unknown) => {
        if (!signal.aborted) this.#member.log.warn(`cannot ${what}, and will try again: ${reasonOf(error)}`);
        await this.#pause(RETRY_MS);
      });
      await this.#pause(ROUND_MS);
    }
  }

  #pause(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#member.signal, ref: false }).catch(() => undefined);
  }

  /** Gets the missing keys from the other members and from the disk, and updates the alarm. */
  async findKeys(): Promise<void> {
    const { alarms } = this.#member;
    try {
      for (const keyId of this.missingKeys()) {
        const asked = otherMembers(this.#member).map((ask) =>
          ask(journal.SecretServiceDefinition.getSecretKey, { keyId }),
        );
        const found = (await Promise.all(asked)).find((answer) => answer && keyIdOf(answer.key) === keyId);
        await (found === undefined ? this.keys.load(keyId) : this.keys.add(found.key));
      }
    } finally {
      const missing = this.missingKeys().join(', ');
      if (missing === '') alarms.clear('secretKeyMissing');
      else
        alarms.raise(
          'secretKeyMissing',
          `${this.keys.directory} lacks the key ${missing}, so this member cannot boot nodes with secret files: run "pact-journal secret add-key FILE". "pact-journal secret status" lists the files`,
        );
    }
  }

  async #clean(): Promise<void> {
    const { group, machine, writer } = this.#member;
    while (group.whoLeads() === undefined && !this.#member.signal.aborted) {
      const command = await this.#nextReseal();
      if (command === undefined) break;
      await writer.submit(command, undefined);
    }
    const { removals } = machine.state.secrets;
    // While the leader is at work, one snapshot at the end is enough.
    const isSteady = removals === this.#removals;
    this.#removals = removals;
    if (!isSteady || removals === 0 || removals <= (await this.purge.finished())) return;
    if (!(await this.purge.run(removals))) await this.#pause(RETRY_MS);
  }

  async #nextReseal(): Promise<SecretCommand | undefined> {
    const { state } = this.#member.machine;
    const { secrets } = state;
    const { keyId } = secrets;
    if (keyId === undefined || this.keys.get(keyId) === undefined) return undefined;
    const isOther = ({ key_id }: { readonly key_id: string }): boolean =>
      key_id !== keyId && this.keys.get(key_id) !== undefined;
    if (secrets.plainCount === 0 && !secrets.keys().some(isOther)) return undefined;
    const contents: { readonly hash: string; readonly data: string }[] = [];
    let sizeBytes = 0;
    for (const { hash, key_id } of secrets.unsealed()) {
      if (key_id !== undefined && !isOther({ key_id })) continue;
      sizeBytes += secrets.sizeOf(hash);
      if (contents.length > 0 && (contents.length === RESEALED_MAX || sizeBytes > RESEALED_BYTES_MAX)) break;
      const content = state.fileContent(hash);
      if (content !== undefined) contents.push({ hash, data: await this.keys.encrypt(keyId, hash, content) });
    }
    return { type: 'ResealContents', key_id: keyId, contents };
  }

  async #exported(index: number): Promise<void> {
    const [backup, { group }] = [this.#backup, this.#member];
    backup.hurry();
    for (let waitedMs = 0; waitedMs < EXPORT_WAIT_MS; waitedMs += EXPORT_POLL_MS) {
      const { url, exportedIndex = 0, failure } = backup.status();
      // During an election, this member can be the next one to export.
      const isFollower = (group.whoLeads()?.leaderId ?? 0) !== 0;
      if (url === '' || isFollower || failure !== undefined || exportedIndex >= index) return;
      await sleep(EXPORT_POLL_MS, undefined, { signal: this.#member.signal, ref: false });
    }
  }
}
