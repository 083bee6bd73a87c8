/**
 * Gets the public keys of an OpenID provider. They stay in use while the provider is down, and are renewed when it
 * changes them.
 */
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose';
import { reasonOf } from '@pact-journal/utilities/internal/system';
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
  /** Minimum time between two requests for keys with the same cause, in milliseconds. The default is 30,000. */
  readonly cooldownMs?: number;
  /** Keys are renewed in the background after this time, in milliseconds. The default is 60,000. */
  readonly maxAgeMs?: number;
  /** Keys are no longer used if they could not be renewed for this long, in milliseconds. The default is a day. */
  readonly staleMaxMs?: number;
}

/** The last request for keys has failed. */
export interface ProviderOutage {
  readonly issuer: string;
  readonly reason: string;
  /** The first failure after the last success. */
  readonly since: Date;
}

type KeySet = ReturnType<typeof createLocalJWKSet>;

/** Without any keys, every call waits for them, so requests are more frequent. */
const RETRY_MS = 1_000;
/** During an outage, the provider gets a request after this time even without calls. */
const PROBE_MS = 5_000;

export class IssuerKeys {
  readonly #options: Required<Omit<IssuerKeysOptions, 'file'>> & Pick<IssuerKeysOptions, 'file'>;
  #keys: KeySet | undefined;
  #text = '';
  /** The wrong setting of this server that prevented the last request for keys. */
  #fault: string | undefined;
  /** Milliseconds of performance.now. */
  #loadedMs = -Infinity;
  #askedMs = -Infinity;
  /** The last request because of an unknown key. */
  #soughtMs = -Infinity;
  #outage: ProviderOutage | undefined;
  #asking: Promise<void> | undefined;
  #restoring: Promise<void> | undefined;

  constructor(options: IssuerKeysOptions) {
    this.#options = { caFile: '', cooldownMs: 30_000, maxAgeMs: 60_000, staleMaxMs: 86_400_000, ...options };
  }

  /** For jose. Ignores `jku`, `x5u`, `jwk` and `x5c`, because a token must not decide where its key comes from. */
  readonly key: JWTVerifyGetKey = async (header, token) => {
    const find = async (keys: KeySet | undefined): Promise<Awaited<ReturnType<KeySet>> | undefined> =>
      keys?.(header, token).catch((error: unknown) => {
        if (error instanceof errors.JWKSNoMatchingKey) return undefined;
        throw error;
      });
    let found = await find(await this.#known());
    // A request that is already running can be older than the key. Then a second one follows.
    for (let round = 0; found === undefined && round < 2; round += 1) {
      await (this.#asking ?? this.#seek());
      found = await find(this.#keys);
      if (found === undefined && this.#outage !== undefined) throw this.#unavailable();
    }
    if (found === undefined) throw new errors.JWKSNoMatchingKey();
    return found;
  };

  get outage(): ProviderOutage | undefined {
    return this.#outage;
  }

  /**
   * Renews the keys at intervals, even without tokens, so that the stored keys are recent. Returns a function that
   * stops this.
   */
  keepFresh(): () => void {
    const { maxAgeMs } = this.#options;
    const renew = (): void => {
      void this.#restored().then(() =>
        this.#mayAsk(this.#outage === undefined ? maxAgeMs : RETRY_MS) ? this.#ask() : undefined,
      );
    };
    renew();
    const timer = setInterval(renew, Math.min(maxAgeMs, PROBE_MS)).unref();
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
      throw this.#unavailable();
    return this.#keys;
  }

  #unavailable(): AuthError {
    return new AuthError(
      'issuerUnavailable',
      this.#fault ?? 'the OpenID provider does not respond: try again later',
    );
  }

  /** Requests the keys because of an unknown one, unless that has just happened. Anyone can send such a token. */
  #seek(): Promise<void> | undefined {
    const intervalMs = this.#outage === undefined ? this.#options.cooldownMs : RETRY_MS;
    if (performance.now() - this.#soughtMs < intervalMs) return undefined;
    this.#soughtMs = performance.now();
    return this.#ask();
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
          this.#outage = undefined;
          this.#use(keys, performance.now());
          return this.#save(keys);
        },
        (error: unknown) => {
          this.#fault =
            error instanceof ProviderSettingError
              ? `this journal cannot check tokens, because its configuration is wrong: ${error.message}`
              : undefined;
          const since = this.#outage?.since ?? new Date();
          this.#outage = { issuer: this.#options.issuer, reason: reasonOf(error), since };
          this.#failed(error);
        },
      )
      .finally(() => {
        this.#asking = undefined;
      });
    return this.#asking;
  }
}
