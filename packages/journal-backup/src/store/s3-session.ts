/** Keeps the client for a bucket. The SDK never reads credentials or settings twice, so a refusal leads to a new client. */
import type { S3Client } from '@aws-sdk/client-s3';
import { within } from '../deadline.ts';
import { BackupError, isBackupError } from '../errors.ts';
import { canList, createClient, differs } from './s3-client.ts';
import { isRefusal, isUnreachable, s3Error } from './s3-errors.ts';
import type { BucketUrl } from './store-url.ts';

export class S3Session {
  readonly #closed: AbortSignal;
  #url: BucketUrl;
  #client: Promise<S3Client> | undefined;
  #hasWorked = false;

  constructor(url: BucketUrl, closed: AbortSignal) {
    this.#url = url;
    this.#closed = closed;
  }

  client(): Promise<S3Client> {
    this.#client ??= createClient(this.#url, this.#closed);
    return this.#client;
  }

  /** Runs `work`, and repeats it once if it was refused and the credentials or settings have changed. */
  async run<Result>(
    doing: string,
    key: string,
    work: (client: S3Client) => Promise<Result>,
  ): Promise<Result> {
    const attempt = async (opening: Promise<S3Client>): Promise<Result> => {
      try {
        const client = await opening;
        await this.#limited(client.config.credentials());
        const result = await work(client);
        this.#hasWorked = true;
        return result;
      } catch (error) {
        throw error instanceof BackupError ? error : s3Error(error, doing, key);
      }
    };
    const used = this.client();
    try {
      return await attempt(used);
    } catch (error) {
      if (!isBackupError(error)) throw error;
      // The endpoint can come from a file too.
      if (this.#client === used && isUnreachable(error)) this.#client = undefined;
      if (!isRefusal(error)) throw error;
      // Parallel requests share one new client.
      if (this.#client === used) this.#client = this.#renew();
      const next = this.client();
      const hasChanged = Promise.all([used, next]).then((clients) => differs(...clients));
      if (!(await this.#limited(hasChanged).catch(() => false))) throw error;
      return attempt(next);
    }
  }

  /** Most servers want the bucket in the path, but some providers accept it only in the host name. */
  async #renew(): Promise<S3Client> {
    const client = await createClient(this.#url, this.#closed);
    if (this.#hasWorked || this.#url.endpoint === undefined || this.#url.pathStyle !== undefined)
      return client;
    const url = { ...this.#url, pathStyle: false };
    const other = await createClient(url, this.#closed);
    const lists = (each: S3Client): Promise<boolean> => this.#limited(canList(each, url)).catch(() => false);
    if ((await lists(client)) || !(await lists(other))) return client;
    this.#url = url;
    return other;
  }

  /** The limit of the transport does not cover the sources of credentials, such as a program. */
  #limited<Result>(work: Promise<Result>): Promise<Result> {
    const { timeoutMs, bucket, prefix } = this.#url;
    return within(timeoutMs, `getting credentials for s3://${bucket}/${prefix}`, work);
  }
}
