/** Stores objects in a bucket, through the S3 API. */
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type PutObjectCommandInput,
  type S3Client,
} from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import { BackupError } from '../errors.ts';
import { USES_MD5 } from './s3-client.ts';
import { isTimeout } from './s3-errors.ts';
import { S3Session } from './s3-session.ts';
import type { TransportOptions } from './s3-transport.ts';
import { assertKey, isKey, type ByteSource, type ObjectInfo, type ObjectStore } from './object-store.ts';
import type { BucketUrl } from './store-url.ts';

/** At most this many parts of an object are in memory. */
const PARTS_IN_FLIGHT = 2;
const READ_SIZE_BYTES = 8 * 1024 * 1024;
const REMOVED_AT_ONCE = 1_000;

export interface S3Sizes {
  /** Larger objects are uploaded in parts. */
  readonly partSizeBytes: number;
  readonly keysPerPage: number;
}

export class S3Store implements ObjectStore {
  readonly url: string;
  readonly #options: BucketUrl;
  readonly #sizes: S3Sizes;
  readonly #session: S3Session;
  readonly #closing = new AbortController();
  /** True if the server supports If-None-Match. Undefined before the first object. */
  #conditional: boolean | undefined;

  /** The SDK finds the credentials: environment, shared files, web identity or instance metadata. */
  constructor(options: BucketUrl, sizes: S3Sizes = { partSizeBytes: 8 * 1024 * 1024, keysPerPage: 1_000 }) {
    this.#options = options;
    this.#sizes = sizes;
    setMaxListeners(0, this.#closing.signal);
    this.url = `s3://${options.bucket}/${options.prefix}`;
    this.#session = new S3Session(options, this.#closing.signal);
  }

  get exclusive(): boolean {
    return this.#conditional ?? true;
  }

  /** Rejects if there is no region. The SDK needs one for signing requests. */
  async requireRegion(): Promise<void> {
    await (await this.#session.client()).config.region();
  }

  async create(key: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    await this.#run('writing', key, async (client) => {
      const honoured = await this.#honoursConditions(client, signal);
      // This is not atomic, as the documentation says. The terms of the writers are the remaining protection.
      if (!honoured && (await this.#has(client, key, signal))) throw exists(key);
      await this.#create(client, key, bytes, honoured, signal);
    });
  }

  async #create(
    client: S3Client,
    key: string,
    bytes: Uint8Array,
    conditional: boolean,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const condition = conditional ? { IfNoneMatch: '*' } : {};
    await client.send(
      new PutObjectCommand({ ...this.#target(key), Body: bytes, ...condition }),
      this.#requestOptions(signal),
    );
  }

  /** Tests the server: it must refuse to create an object that exists. */
  async #honoursConditions(client: S3Client, signal: AbortSignal | undefined): Promise<boolean> {
    if (this.#conditional !== undefined) return this.#conditional;
    const probe = `probe-${randomUUID()}`;
    try {
      for (let attempt = 0; attempt < 2; attempt += 1)
        await this.#create(client, probe, Buffer.from('conditional\n'), true, signal);
      this.#conditional = false;
    } catch (error) {
      // Some servers ignore the condition, others refuse every request that has one.
      const refused = error instanceof Error && error.name === 'NotImplemented';
      if (!refused && !isPrecondition(error)) throw error;
      this.#conditional = !refused;
    } finally {
      await this.remove([probe]).catch(() => undefined);
    }
    return this.#conditional;
  }

  async #has(client: S3Client, key: string, signal: AbortSignal | undefined): Promise<boolean> {
    try {
      await client.send(new HeadObjectCommand(this.#at(key)), this.#requestOptions(signal));
      return true;
    } catch (error) {
      if (error instanceof Error && error.name === 'NotFound') return false;
      throw error;
    }
  }

  async write(key: string, source: ByteSource, signal?: AbortSignal): Promise<void> {
    await this.#run('writing', key, async (client) => {
      if (source.sizeBytes <= this.#sizes.partSizeBytes) {
        const bytes = Buffer.concat(await collect(source));
        await client.send(
          new PutObjectCommand({ ...this.#target(key), Body: bytes }),
          this.#requestOptions(signal),
        );
        return;
      }
      const upload = new Upload({
        client,
        params: { ...this.#target(key), Body: Readable.from(pieces(source)) },
        partSize: this.#sizes.partSizeBytes,
        queueSize: PARTS_IN_FLIGHT,
      });
      const abort = (): void => void upload.abort();
      signal?.addEventListener('abort', abort, { once: true });
      try {
        await upload.done();
      } finally {
        signal?.removeEventListener('abort', abort);
      }
    });
  }

  async get(key: string, maxBytes: number): Promise<Uint8Array> {
    const bytes = await this.#get(key, undefined, maxBytes);
    if (bytes.length <= maxBytes) return bytes;
    throw new BackupError('damaged', `${key}: is larger than ${String(maxBytes)} bytes`, {
      key,
    });
  }

  async read(key: string, offset: number, maxBytes: number): Promise<Uint8Array> {
    const range = `bytes=${String(offset)}-${String(offset + maxBytes - 1)}`;
    return this.#get(key, range, maxBytes).catch((error: unknown) => {
      if (error instanceof BackupError && error.cause instanceof Error && error.cause.name === 'InvalidRange')
        return new Uint8Array(0);
      throw error;
    });
  }

  #get(key: string, range: string | undefined, maxBytes: number): Promise<Uint8Array> {
    const limit: TransportOptions = { maxObjectBytes: maxBytes };
    return this.#run('reading', key, async (client) => {
      const { Body, ContentLength, ContentRange } = await client.send(
        new GetObjectCommand({ ...this.#at(key), ...(range === undefined ? {} : { Range: range }) }),
        { ...limit, ...this.#requestOptions() },
      );
      if (Body === undefined) return new Uint8Array(0);
      // The whole object is a right response only if the range covers it.
      const isWhole = range !== undefined && ContentRange === undefined;
      if (isWhole && (!range.startsWith('bytes=0-') || (ContentLength ?? 0) > maxBytes))
        throw new BackupError(
          'unusable',
          `${this.url} does not return a range of an object: use another server`,
        );
      if (ContentLength !== undefined && ContentLength > maxBytes) {
        const what = `has ${String(ContentLength)} bytes, but the maximum is ${String(maxBytes)}`;
        throw new BackupError('damaged', `${key}: ${what}`, { key });
      }
      return Body.transformToByteArray();
    });
  }

  async *list(prefix: string, after?: string): AsyncGenerator<ObjectInfo> {
    const { bucket, prefix: base } = this.#options;
    let token: string | undefined;
    do {
      const page = await this.#run('listing', prefix, (client) =>
        client.send(
          new ListObjectsV2Command({
            Bucket: bucket,
            Prefix: base + prefix,
            MaxKeys: this.#sizes.keysPerPage,
            ...(after === undefined || token !== undefined ? {} : { StartAfter: base + after }),
            ...(token === undefined ? {} : { ContinuationToken: token }),
          }),
          this.#requestOptions(),
        ),
      );
      for (const { Key = '', Size = 0, LastModified } of page.Contents ?? []) {
        const key = Key.slice(base.length);
        const direct = key.startsWith(prefix) && !key.slice(prefix.length).includes('/');
        if (direct && isKey(key) && (after === undefined || key > after))
          yield { key, sizeBytes: Size, modifiedMs: LastModified?.getTime() ?? 0 };
      }
      const next = page.IsTruncated === false ? undefined : page.NextContinuationToken;
      // Without `IsTruncated`, the response can be anything, such as the page of a proxy.
      if (page.IsTruncated !== false && (next === undefined || next === '' || next === token)) {
        throw new BackupError(
          'unavailable',
          `listing ${prefix} in ${this.url}: the response is incomplete, and does not lead to a next page: check that the server supports ListObjectsV2`,
        );
      }
      token = next;
    } while (token !== undefined);
  }

  async remove(keys: readonly string[]): Promise<void> {
    for (let from = 0; from < keys.length; from += REMOVED_AT_ONCE) {
      const some = keys.slice(from, from + REMOVED_AT_ONCE);
      await this.#run('removing', some[0] ?? '', (client) =>
        this.#removeTogether(client, some).catch(async (error: unknown) => {
          // Some servers can delete only single objects.
          if (!(error instanceof Error) || error.name !== 'NotImplemented') throw error;
          for (const key of some)
            await client.send(new DeleteObjectCommand(this.#at(key)), this.#requestOptions());
        }),
      );
    }
  }

  async #removeTogether(client: S3Client, keys: readonly string[]): Promise<void> {
    const command = new DeleteObjectsCommand({
      Bucket: this.#options.bucket,
      Delete: { Objects: keys.map((key) => ({ Key: this.#options.prefix + key })), Quiet: true },
    });
    const { Errors: [first] = [] } = await client.send(command, this.#requestOptions());
    if (first === undefined) return;
    const { Key = 'an object', Code = 'an error' } = first;
    throw Object.assign(new Error(`the store reports ${Code} for ${Key}`), { name: Code });
  }

  /** Does nothing, because unfinished uploads are not objects. A lifecycle rule of the bucket deletes them. */
  removeUnfinished(): Promise<void> {
    return Promise.resolve();
  }

  close(): void {
    this.#closing.abort();
  }

  #requestOptions(signal: AbortSignal = this.#closing.signal): { readonly abortSignal: AbortSignal } {
    return { abortSignal: signal };
  }

  #at(key: string): { readonly Bucket: string; readonly Key: string } {
    assertKey(key);
    return { Bucket: this.#options.bucket, Key: this.#options.prefix + key };
  }

  /** The server verifies a checksum, and encrypts the object. */
  #target(key: string): PutObjectCommandInput {
    const { encryption, kmsKeyId } = this.#options;
    return {
      ...this.#at(key),
      ...(USES_MD5 ? {} : { ChecksumAlgorithm: 'SHA256' }),
      ...(encryption === undefined ? {} : { ServerSideEncryption: encryption }),
      ...(kmsKeyId === undefined ? {} : { SSEKMSKeyId: kmsKeyId }),
    };
  }

  async #run<Result>(
    doing: string,
    key: string,
    work: (client: S3Client) => Promise<Result>,
  ): Promise<Result> {
    try {
      return await this.#session.run(`${doing} ${key} in ${this.url}`, key, work);
    } catch (error) {
      if (error instanceof BackupError && isPrecondition(error.cause)) throw exists(key, error.cause);
      throw error;
    }
  }
}

function exists(key: string, cause?: unknown): BackupError {
  return new BackupError('exists', `writing ${key}: the object already exists`, { key, cause });
}

/** Returns true for 412 (the object exists) and 409 (another request is creating it). */
function isPrecondition(error: unknown): boolean {
  return (
    error instanceof Error &&
    !isTimeout(error) &&
    (error.name === 'PreconditionFailed' || error.name === 'ConditionalRequestConflict')
  );
}

async function* pieces(source: ByteSource): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < source.sizeBytes;) {
    const bytes = await source.read(offset, READ_SIZE_BYTES);
    // Copy the bytes, because the source can reuse its memory.
    yield Uint8Array.from(bytes);
    offset += bytes.length;
  }
}

async function collect(source: ByteSource): Promise<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for await (const piece of pieces(source)) parts.push(piece);
  return parts;
}
