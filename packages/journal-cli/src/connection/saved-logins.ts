/** The file with the tokens of `pact-journal login`. Only its owner can read it. */
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { replaceFile } from '@pact-journal/utilities/internal/system';
import type { Environment } from '../context.ts';
import { settingsFolder } from './contexts.ts';

export interface Login {
  /** The servers that get the token. */
  readonly endpoints: readonly string[];
  readonly issuer: string;
  readonly client_id: string;
  readonly access_token: string;
  /** Missing if the provider has issued none. */
  readonly refresh_token?: string;
  /** In milliseconds since 1970. */
  readonly expires_at_ms: number;
}

export class SavedLogins {
  readonly path: string;

  constructor(env: Environment) {
    this.path = join(settingsFolder(env), 'logins.json');
  }

  /**
   * Returns the login for these endpoints. All of them must belong to it, because another server could use the token in
   * your name.
   */
  async find(endpoints: readonly string[]): Promise<Login | undefined> {
    const logins = await this.#read();
    return logins.find((login) => endpoints.every((endpoint) => login.endpoints.includes(endpoint)));
  }

  /** Replaces the logins for the same endpoints. */
  async save(login: Login): Promise<void> {
    await this.#locked(() => this.#replace(login));
  }

  /**
   * Replaces the login for these endpoints with the result of `renew`, and returns it. Other commands wait meanwhile, because
   * a refresh token can work only once. Returns undefined if there is no login.
   */
  async update(
    endpoints: readonly string[],
    renew: (login: Login) => Promise<Login>,
  ): Promise<Login | undefined> {
    return this.#locked(async () => {
      const login = await this.find(endpoints);
      const renewed = login && (await renew(login));
      if (renewed !== undefined && renewed !== login) await this.#replace(renewed);
      return renewed;
    });
  }

  /** Removes the logins for these endpoints, and returns them. */
  async remove(endpoints: readonly string[]): Promise<readonly Login[]> {
    if ((await this.#read()).length === 0) return [];
    return this.#locked(async () => {
      const logins = await this.#read();
      const removed = logins.filter((login) => overlaps(login, endpoints));
      if (removed.length > 0) await this.#write(logins.filter((login) => !removed.includes(login)));
      return removed;
    });
  }

  async #locked<Result>(work: () => Promise<Result>): Promise<Result> {
    await mkdir(dirname(this.path), { recursive: true, mode: 0o700 });
    const { withFileLock } = await import('./file-lock.ts');
    return withFileLock(`${this.path}.lock`, work);
  }

  async #replace(login: Login): Promise<void> {
    await this.#write([login, ...(await this.#read()).filter((other) => !overlaps(other, login.endpoints))]);
  }

  async #read(): Promise<readonly Login[]> {
    const text = await readFile(this.path, 'utf8').catch((error: unknown) => {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return '[]';
      throw error;
    });
    return JSON.parse(text) as readonly Login[];
  }

  async #write(logins: readonly Login[]): Promise<void> {
    await replaceFile(this.path, `${JSON.stringify(logins, undefined, 2)}\n`, 0o600);
  }
}

const overlaps = (login: Login, endpoints: readonly string[]): boolean =>
  login.endpoints.some((endpoint) => endpoints.includes(endpoint));
