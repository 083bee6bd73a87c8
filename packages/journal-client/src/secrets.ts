import { identityToWire, journal } from '@pact-journal/journal-proto';
import type { Identity } from '@pact-journal/journal-state';
import type { FileTarget } from '@pact-journal/journal-state/internal/commands';
import type { Calls } from './calls.ts';

const secrets = journal.SecretServiceDefinition;
const TARGETS_PER_CALL = 5_000;
/** A member can need a key before it has a majority. */
const REPEATED = { repeat: 'read', consistency: 'local' } as const;

/** The keys of secret files, and erasing contents. A second attempt changes nothing, so all calls are repeated like reads. @internal */
export class SecretCalls {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Returns one verdict per asked file, or fewer if there is no leader. `secret`: the secret files of the same change. */
  async verdicts(
    asked: readonly FileTarget[],
    secret: readonly FileTarget[],
  ): Promise<readonly journal.TargetVerdict[]> {
    const toWire = (target: FileTarget): journal.FileTarget => ({ ...target, scopes: [...target.scopes] });
    const call = { doing: 'finding replaced secrets', ...REPEATED } as const;
    const { findMissingContents } = journal.FileServiceDefinition;
    const ask = (targets: journal.FileTargets): Promise<journal.TargetVerdicts | undefined> =>
      this.#calls.unary(findMissingContents, { hashes: [], targets }, call, ({ verdicts }) => verdicts);
    const found: journal.TargetVerdict[] = [];
    for (let at = 0; at < asked.length && at === found.length; at += TARGETS_PER_CALL) {
      const answer = await ask({
        asked: asked.slice(at, at + TARGETS_PER_CALL).map(toWire),
        secret: secret.map(toWire),
      });
      found.push(...(answer?.each ?? []));
    }
    return found;
  }

  /** Returns the ID of the key. */
  async useKey(key: Buffer, author: Identity): Promise<string> {
    const request = { key, author: identityToWire(author) };
    const call = { doing: 'setting the key for secrets', ...REPEATED } as const;
    return await this.#calls.unary(secrets.useSecretKey, request, call, ({ keyId }) => keyId);
  }

  async addKey(key: Buffer): Promise<journal.AddSecretKeyResponse> {
    const call = { doing: 'adding a key for secrets', ...REPEATED } as const;
    return await this.#calls.unary(secrets.addSecretKey, { key, onlyThisMember: false }, call, (it) => it);
  }

  async status(): Promise<journal.GetSecretStatusResponse> {
    const call = { doing: 'asking how secrets are stored', ...REPEATED } as const;
    return await this.#calls.unary(secrets.getSecretStatus, { onlyThisMember: false }, call, (it) => it);
  }

  /** Returns the entry that records it, or undefined if the content was already erased. */
  async erase(hash: string, author: Identity, message: string): Promise<number | undefined> {
    const request = { hash, author: identityToWire(author), message };
    const call = { doing: 'erasing a content', ...REPEATED } as const;
    return await this.#calls.unary(secrets.eraseContent, request, call, ({ sequence }) => sequence);
  }
}
