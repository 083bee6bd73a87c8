/** Stores objects in a bucket, through the S3 API. */
import { getFips, hash, randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { Readable } from 'node:stream';
import {
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  type PutObjectCommandInput,
} from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import type { ExtraAuthority } from '@pact-journal/outgoing-http/internal/requests';
import { within } from '../deadline.ts';
import { BackupError } from '../errors.ts';
import { isTimeout, s3Error } from './s3-errors.ts';
import { S3Transport, type TransportOptions } from './s3-transport.ts';
import { assertKey, isKey, type ByteSource, type ObjectInfo, type ObjectStore } from './object-store.ts';

/** Larger objects are uploaded in parts. At most {@link PARTS_IN_FLIGHT} of them are in memory. */
const PART_SIZE_BYTES = 8 * 1024 * 1024;
const PARTS_IN_FLIGHT = 2;
const REMOVED_AT_ONCE = 1_000;

export interface S3StoreOptions {
  readonly bucket: string;
  /** Is added before every key. Empty, or ends with `/`. */
  readonly prefix: string;
  /** Undefined for AWS or the settings of the SDK. */
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  /** True if the bucket is in the path instead of the host name. Most other servers than AWS need this. */
  readonly pathStyle: boolean;
  /** Undefined for the default of the bucket. */
  readonly encryption: 'AES256' | 'aws:kms' | undefined;
  readonly kmsKeyId: string | undefined;
  readonly authority: ExtraAuthority;
  /** Time limit without any data, in milliseconds. */
  readonly requestTimeoutMs: number;
}

export class S3Store implements ObjectStore {
  readonly url: string;
  readonly #options: S3StoreOptions;
  readonly #client: S3Client;
  readonly #closing = new AbortController();
  /** True if the server supports If-None-Match. Undefined before the first object. */
  #conditional: boolean | undefined;

  /** The SDK finds the credentials: environment, shared files, web identity or instance metadata. */
  constructor(options: S3StoreOptions) {
    const { bucket, prefix, endpoint, region, pathStyle, authority, requestTimeoutMs } = options;
    this.#options = options;
    setMaxListeners(0, this.#closing.signal);
    this.url = `s3://${bucket}/${prefix}`;
    this.#client = new S3Client({
      ...(endpoint === undefined ? {} : { endpoint }),
      ...(region === undefined ? {} : { region }),
      forcePathStyle: pathStyle,
      maxAttempts: 2,
      // The transport does not support this header.
      expectContinueHeader: false,
      requestHandler: new S3Transport(authority, requestTimeoutMs, this.#closing.signal),
    });
  }

  get exclusive(): boolean {
    return this.#conditional ?? true;
  }

  /** Rejects if there is no region. The SDK needs one for signing requests. */
  async requireRegion(): Promise<void> {
    await this.#client.config.region();
  }

  async create(key: string, bytes: Uint8Array, signal?: AbortSignal): Promise<void> {
    await this.#run('writing', key, async () => {
      const honoured = await this.#honoursConditions(signal);
      // This is not atomic, as the documentation says. The terms of the writers are the remaining protection.
      if (!honoured && (await this.#has(key, signal))) throw exists(key);
      await this.#create(key, bytes, honoured, signal);
    });
  }

  async #create(
    key: string,
    bytes: Uint8Array,
    conditional: boolean,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const condition = conditional ? { IfNoneMatch: '*' } : {};
    await this.#client.send(
      new PutObjectCommand({ ...this.#target(key), Body: bytes, ...condition }),
      this.#requestOptions(signal),
    );
  }

  /** Tests the server: it must refuse to create an object that exists. */
  async #honoursConditions(signal: AbortSignal | undefined): Promise<boolean> {
    if (this.#conditional !== undefined) return this.#conditional;
    const probe = `probe-${randomUUID()}`;
    try {
      for (let attempt = 0; attempt < 2; attempt += 1)
        await this.#create(probe, Buffer.from('conditional\n'), true, signal);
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

  async #has(key: string, signal: AbortSignal | undefined): Promise<boolean> {
    try {
      await this.#client.send(new HeadObjectCommand(this.#at(key)), this.#requestOptions(signal));
      return true;
    } catch (error) {
      if (error instanceof Error && error.name === 'NotFound') return false;
      throw error;
    }
  }

  async write(key: string, source: ByteSource, signal?: AbortSignal): Promise<void> {
    await this.#run('writing', key, async () => {
      if (source.sizeBytes <= PART_SIZE_BYTES) {
        const bytes = Buffer.concat(await collect(source));
        await this.#client.send(
          new PutObjectCommand({ ...this.#target(key), Body: bytes }),
          this.#requestOptions(signal),
        );
        return;
      }
      const upload = new Upload({
        client: this.#client,
        params: { ...this.#target(key), Body: Readable.from(pieces(source)) },
        partSize: PART_SIZE_BYTES,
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
    return this.#run('reading', key, async () => {
      const { Body, ContentLength } = await this.#client.send(
        new GetObjectCommand({ ...this.#at(key), ...(range === undefined ? {} : { Range: range }) }),
        { ...limit, ...this.#requestOptions() },
      );
      if (Body === undefined) return new Uint8Array(0);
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
      const page = await this.#run('listing', prefix, () =>
        this.#client.send(
          new ListObjectsV2Command({
            Bucket: bucket,
            Prefix: base + prefix,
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
      await this.#run('removing', some[0] ?? '', () =>
        this.#removeTogether(some).catch(async (error: unknown) => {
          // Some servers can delete only single objects.
          if (!(error instanceof Error) || error.name !== 'NotImplemented') throw error;
          for (const key of some)
            await this.#client.send(new DeleteObjectCommand(this.#at(key)), this.#requestOptions());
        }),
      );
    }
  }

  async #removeTogether(keys: readonly string[]): Promise<void> {
    const command = new DeleteObjectsCommand({
      Bucket: this.#options.bucket,
      Delete: { Objects: keys.map((key) => ({ Key: this.#options.prefix + key })), Quiet: true },
    });
    // Older servers, such as MinIO before 2025, need this header. The SDK sends only a newer checksum.
    command.middlewareStack.add(
      (next) => (input) => {
        const { headers, body } = input.request as { headers: Record<string, string>; body: string };
        if (getFips() === 0) headers['content-md5'] = hash('md5', body, 'base64');
        return next(input);
      },
      { step: 'build' },
    );
    const { Errors: [first] = [] } = await this.#client.send(command, this.#requestOptions());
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
    this.#client.destroy();
  }

  #requestOptions(signal: AbortSignal = this.#closing.signal): { readonly abortSignal: AbortSignal } {
    return { abortSignal: signal };
  }

  #at(key: string): { readonly Bucket: string; readonly Key: string } {
    assertKey(key);
    return { Bucket: this.#options.bucket, Key: this.#options.prefix + key };
  }

  /** The server verifies a SHA-256 and encrypts the object. */
  #target(key: string): PutObjectCommandInput {
    const { encryption, kmsKeyId } = this.#options;
    return {
      ...this.#at(key),
      ChecksumAlgorithm: 'SHA256',
      ...(encryption === undefined ? {} : { ServerSideEncryption: encryption }),
      ...(kmsKeyId === undefined ? {} : { SSEKMSKeyId: kmsKeyId }),
    };
  }

  async #run<Result>(doing: string, key: string, work: () => Promise<Result>): Promise<Result> {
    try {
      // The limit of the transport does not cover the sources of credentials, such as a program.
      await within(
        this.#options.requestTimeoutMs,
        `getting credentials for ${this.url}`,
        this.#client.config.credentials(),
      );
      return await work();
    } catch (error) {
      if (error instanceof BackupError) throw error;
      if (isPrecondition(error)) throw exists(key, error);
      throw s3Error(error, `${doing} ${key} in ${this.url}`, key);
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
    const bytes = await source.read(offset, PART_SIZE_BYTES);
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
