/**
 * Lets no commit replace a secret with a public content, unless its author has asked for that. An upload does not
 * name its scope, and a commit has only hashes. So the leader remembers recent uploads. A new leader lacks them, and refuses.
 */
import {
  authorOf,
  PLATFORM_ADMIN,
  SYSTEM_IDENTITY,
  type CommandEnvelope,
  type JournalCommand,
  type JournalState,
} from '@pact-journal/journal-state';
import { filePlanOf, fileTargets, type FilePlan } from '@pact-journal/journal-state/internal/commands';
import { LRUCache } from 'lru-cache';
import { validationError } from '../rpc/grpc-status.ts';
import type { JournalWriter } from './writer.ts';
import { storeCommand, type SecretKeys } from './store-command.ts';

/**
 * - `public`: the author has stated that the content is no secret.
 * - `undecided`: the author has stored a new content, and has neither stated that nor committed it.
 * - `awaited`: its hash has replaced a secret before the upload.
 * - `refused`: a commit lacked the statement `public`.
 */
type Note = 'public' | 'undecided' | 'awaited' | 'refused';

export interface SecrecyGuardOptions {
  readonly journal: () => JournalState;
  readonly leads: () => boolean;
  readonly writer: Pick<JournalWriter, 'submit'>;
  readonly keys: SecretKeys;
}

/** This many notes need about 20 MB. */
const NOTES_MAX = 100_000;
const DECLARING = ['Commit', 'BootConfig', 'AutoConverge', 'PendingApproval'];
const CHOICES = 'pass the content with --secret or --no-secret, or write secret = true or false';

export const unclearSecrecy = (path: string): string => `${path} is secret in some scopes: ${CHOICES}`;

export const alreadyPublic = (path: string): string =>
  `${path} is secret, but its new content is already public in the journal: use another value, or ${CHOICES}`;

export class SecrecyGuard {
  readonly #options: SecrecyGuardOptions;
  readonly #notes = new LRUCache<string, { note: Note; principal: string }>({ maxSize: NOTES_MAX });
  /** Settles when the contents of a commit have become secret, and the commit is proposed. */
  #hiding: Promise<unknown> | undefined;

  constructor(options: SecrecyGuardOptions) {
    this.#options = options;
  }

  note(hash: string, principal: string, note: Note): void {
    this.#notes.set(hash, { note, principal }, { size: 1 });
  }

  /** Returns the newest note about a content. With `principal`, returns undefined if the note is about another author. */
  noteOf(hash: string, principal?: string): Note | undefined {
    const found = this.#notes.peek(hash);
    return (principal ?? found?.principal) === found?.principal ? found?.note : undefined;
  }

  /** Removes this note about a content. Returns false if the content has another one, or none. */
  take(hash: string, note: Note): boolean {
    return this.noteOf(hash) === note && this.#notes.delete(hash);
  }

  /** Calls `propose` when no content of the command can expose a secret, or rejects. */
  check<Outcome>(propose: () => Promise<Outcome>, envelope: CommandEnvelope): Promise<Outcome> {
    const { command } = envelope;
    if (command.type !== 'AppendEntry' && command.type !== 'CommitChange') return propose();
    // The commits of a stream keep their order.
    if (this.#hiding !== undefined) return this.#hiding.then(() => this.check(propose, envelope));
    const plan = this.#options.leads() ? planOf(command) : undefined;
    if (plan === undefined) return propose();
    const exposed = this.#exposedBy(envelope, plan);
    if (typeof exposed === 'string')
      return Promise.reject(
        validationError({ type: 'ValidationError', code: 'malformed', reason: `files: ${exposed}` }),
      );
    for (const { delta } of plan.parts)
      for (const { value } of delta.files) this.take(value ?? '', 'undecided');
    if (exposed.length === 0) return propose();
    const hidden = this.#hide(exposed);
    const outcome = hidden.then(propose);
    const end = (): void => (this.#hiding = undefined);
    this.#hiding = hidden.then(end, end);
    return outcome;
  }

  /** Returns the contents that must become secret first, or the reason to refuse the command. */
  #exposedBy(envelope: CommandEnvelope, plan: FilePlan): readonly string[] | string {
    const state = this.#options.journal();
    if (state.secrets.count === 0) return [];
    const { secrecy } = state.secrets;
    const isSecret = (hash: string): boolean => state.contentAccess(hash) === 'secret';
    const secrets = fileTargets(plan, (_, hash) => isSecret(hash));
    const paths = new Set(secrets.map(({ path }) => path));
    const targets = fileTargets(
      plan,
      (path, hash) => (paths.has(path) || secrecy.mayBeSecret(path)) && !isSecret(hash),
    );
    if (targets.length === 0 || state.knowsRequest(envelope)) return [];

    const principal = authorOf(envelope.command)?.principal ?? '';
    const judge = secrecy.judge(secrets);
    const items = plan.parts.flatMap(({ delta }) => delta.files);
    const unset = new Set(items.flatMap(({ action, key }) => (action === 'Unset' ? key : [])));
    const exposed = new Map<string, string>();
    let refusal: string | undefined;
    for (const target of targets) {
      const { hash, path } = target;
      const [verdict, note] = [judge(target), this.noteOf(hash, principal)];
      // A wider scope replaces a secret only if the narrower one gives it up.
      if (verdict === 'public' || note === 'public' || (verdict === 'unclear' && !unset.has(path))) continue;
      if (state.secrets.sizeOf(hash) === 0) this.note(hash, principal, 'awaited');
      else if (note === 'undecided') exposed.set(hash, path);
      else {
        refusal ??= alreadyPublic(path);
        this.note(hash, principal, 'refused');
      }
    }
    // A content is secret in all files that have it, and other files must keep their readers and their mode.
    for (const hash of state.secrets.usedAmong(exposed)) {
      refusal ??= alreadyPublic(exposed.get(hash) ?? '');
      this.note(hash, principal, 'refused');
    }
    return refusal ?? [...exposed.keys()];
  }

  async #hide(hashes: readonly string[]): Promise<void> {
    const { journal, keys, writer } = this.#options;
    const author = { ...SYSTEM_IDENTITY, role: PLATFORM_ADMIN };
    for (const hash of hashes) {
      const content = journal().fileContent(hash);
      if (content !== undefined)
        await writer.submit(
          await storeCommand({ author, content, hash, secret: true }, journal, keys),
          undefined,
        );
    }
  }
}

/** Returns undefined for a command without new files. A rollback restores each file with the access that it had. */
function planOf(command: JournalCommand): FilePlan | undefined {
  if (command.type === 'CommitChange')
    return command.change.undoes === undefined ? filePlanOf(command) : undefined;
  if (command.type !== 'AppendEntry' || !command.entry.state_delta?.files.length) return undefined;
  return DECLARING.includes(command.entry.entry_type) ? filePlanOf(command.entry) : undefined;
}
