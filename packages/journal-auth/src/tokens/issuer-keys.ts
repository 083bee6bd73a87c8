/**
 * Gets the public keys of an OpenID provider. They stay in use while the provider is down, and are renewed when it
 * changes them.
 */
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose';
import { reasonOf } from '@pact-journal/rpc-server/internal/host';
import { AuthError } from '../errors.ts';
import type { KeyFile } from './key-file.ts';
import { isPublicKey, readKeys } from './provider-keys.ts';
import { ProviderSettingError } from './provider-document.ts';

export interface IssuerKeysOptions {
  readonly issuer: string;
  /** PEM file with the authorities of the provider's certificate. The default is the authorities of the system. */
  readonly caFile?: string;
  /** Stores the keys for the next start. Without it, each start needs the provider. */
  readonly file?: KeyFile;
  /** Called when the keys cannot be read. */
  readonly onFailure: (reason: string) => void;
  /** Called when the provider has new keys. Tokens that were signed with removed keys become invalid. */
  readonly onChange: () => void;
  /** Minimum time between two requests for keys, in milliseconds. The default is 30,000. */
  readonly cooldownMs?: number;
  /** Keys are renewed in the background after this time, in milliseconds. The default is 600,000. */
  readonly maxAgeMs?: number;
  /** Keys are no longer used if they could not be renewed for this long, in milliseconds. The default is a day. */
  readonly staleMaxMs?: number;
}

type KeySet = ReturnType<typeof createLocalJWKSet>;

/** Without any keys, every call waits for them, so requests are more frequent. */
const RETRY_MS = 1_000;

export class IssuerKeys {
  readonly #options: Required<Omit<IssuerKeysOptions, 'file'>> & Pick<IssuerKeysOptions, 'file'>;
  #keys: KeySet | undefined;
  #text = '';
  /** The wrong setting of this server that prevented the last request for keys. */
  #fault: string | undefined;
  /** Milliseconds of performance.now. */
  #loadedMs = -Infinity;
  #askedMs = -Infinity;
  #asking: Promise<void> | undefined;
  #restoring: Promise<void> | undefined;

  constructor(options: IssuerKeysOptions) {
    this.#options = { caFile: '', cooldownMs: 30_000, maxAgeMs: 600_000, staleMaxMs: 86_400_000, ...options };
  }

  /** For jose. Ignores `jku`, `x5u`, `jwk` and `x5c`, because a token must not decide where its key comes from. */
  readonly key: JWTVerifyGetKey = async (header, token) => {
    const known = await this.#known();
    try {
      return await known(header, token);
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey) || !this.#mayAsk(this.#options.cooldownMs))
        throw error;
      await this.#ask();
      return (this.#keys ?? known)(header, token);
    }
  };

  /**
   * Renews the keys at intervals, even without tokens, so that the stored keys are recent. Returns a function that
   * stops this.
   */
  keepFresh(): () => void {
    const renew = (): void => {
      void this.#restored().then(() => (this.#mayAsk(this.#options.cooldownMs) ? this.#ask() : undefined));
    };
    renew();
    const timer = setInterval(renew, this.#options.maxAgeMs).unref();
    return () => {
      clearInterval(timer);
    };
  }

  async #known(): Promise<KeySet> {
    if (this.#keys === undefined) await this.#restored();
    const { cooldownMs, maxAgeMs, staleMaxMs } = this.#options;
    const ageMs = performance.now() - this.#loadedMs;
    if (this.#keys === undefined || ageMs > staleMaxMs) {
      if (this.#asking !== undefined || this.#mayAsk(RETRY_MS)) await this.#ask();
    } else if (ageMs > maxAgeMs && this.#mayAsk(cooldownMs)) void this.#ask();
    if (this.#keys === undefined || performance.now() - this.#loadedMs > staleMaxMs)
      throw new AuthError(
        'issuerUnavailable',
        this.#fault ?? 'the OpenID provider does not respond: try again later',
      );
    return this.#keys;
  }

  /** Loads the keys of the last run. They age while the server is stopped. */
  #restored(): Promise<void> {
    this.#restoring ??= this.#restore();
    return this.#restoring;
  }

  async #restore(): Promise<void> {
    const { file, issuer } = this.#options;
    const stored = await file?.read();
    if (stored === undefined || stored.issuer !== issuer || this.#keys !== undefined) return;
    const keys = stored.keys.filter(isPublicKey);
    if (keys.length > 0) this.#use({ keys }, performance.now() - Math.max(0, Date.now() - stored.loadedAtMs));
  }

  #use(keys: JSONWebKeySet, loadedMs: number): void {
    const text = JSON.stringify(keys);
    if (this.#keys !== undefined && text !== this.#text) this.#options.onChange();
    this.#text = text;
    this.#keys = createLocalJWKSet(keys);
    this.#loadedMs = loadedMs;
  }

  async #save({ keys }: JSONWebKeySet): Promise<void> {
    const { file, issuer } = this.#options;
    await file?.write({ issuer, loadedAtMs: Date.now(), keys }).catch((error: unknown) => {
      this.#failed(new Error('cannot store the keys for the next start', { cause: error }));
    });
  }

  #failed(error: unknown): void {
    const cause = error instanceof Error && error.cause instanceof Error ? `: ${error.cause.message}` : '';
    this.#options.onFailure(`${reasonOf(error)}${cause}`);
  }

  #mayAsk(intervalMs: number): boolean {
    return performance.now() - this.#askedMs >= intervalMs;
  }

  /** Requests the keys once for all waiting calls. Never rejects. */
  #ask(): Promise<void> {
    this.#askedMs = performance.now();
    this.#asking ??= readKeys(this.#options.issuer, this.#options.caFile)
      .then(
        (keys) => {
          this.#use(keys, performance.now());
          return this.#save(keys);
        },
        (error: unknown) => {
          this.#fault =
            error instanceof ProviderSettingError
              ? `this journal cannot check tokens, because its configuration is wrong: ${error.message}`
              : undefined;
          this.#failed(error);
        },
      )
      .finally(() => {
        this.#asking = undefined;
      });
    return this.#asking;
  }
}
