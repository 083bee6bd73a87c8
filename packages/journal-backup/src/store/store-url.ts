/** Parses the URL of a store. It refuses every part that it would otherwise have to ignore or guess. */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BackupError } from '../errors.ts';
import { REQUEST_TIMEOUT_MS } from './object-store.ts';

export interface DirectoryUrl {
  readonly kind: 'directory';
  readonly path: string;
  /** Time limit without any progress, in milliseconds. */
  readonly timeoutMs: number;
}

export interface BucketUrl {
  readonly kind: 'bucket';
  readonly bucket: string;
  /** Is added before every key. Empty, or ends with `/`. */
  readonly prefix: string;
  /** Undefined for AWS or the settings of the SDK. */
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  /** True if the bucket is in the path instead of the host name. Undefined if the store finds that out. */
  readonly pathStyle: boolean | undefined;
  /** Undefined for the default of the bucket. */
  readonly encryption: 'AES256' | 'aws:kms' | undefined;
  readonly kmsKeyId: string | undefined;
  readonly caFile: string | undefined;
  /** Time limit without any data, in milliseconds. */
  readonly timeoutMs: number;
}

/** Explains the URL in help and errors. */
export const STORE_URL_HELP = 's3://BUCKET/PREFIX?endpoint=URL&region=R, or file:///DIRECTORY';

const BUCKET_PARAMETERS = ['endpoint', 'region', 'path-style', 'sse', 'kms-key', 'ca', 'timeout'];

/** Takes an `s3://` URL, a `file://` URL or a path. Throws `invalidUrl`. */
export function parseStoreUrl(address: string): DirectoryUrl | BucketUrl {
  if (address === '') throw invalidUrl(address, `is empty: use ${STORE_URL_HELP}`);
  if (address.startsWith('s3://')) return bucketOf(address, parseUrl(address));
  if (address.startsWith('file://')) return directoryOf(address, parseUrl(address));
  if (/^(?:[a-z][a-z0-9+.-]*:\/\/|s3:|file:)/iu.test(address))
    throw invalidUrl(address, `has an unknown scheme: use ${STORE_URL_HELP}`);
  return { kind: 'directory', path: resolve(address), timeoutMs: REQUEST_TIMEOUT_MS };
}

function parseUrl(address: string): URL {
  // This comes first, because the other messages repeat the address.
  if (hasCredentials(address)) {
    throw new BackupError(
      'invalidUrl',
      'the URL of a store must not contain credentials: use AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile or a role instead',
    );
  }
  if (address.includes('#')) throw invalidUrl(address, 'has a #, which would end the URL: write it as %23');
  const url = URL.parse(address);
  if (url === null) throw invalidUrl(address, `is invalid: use ${STORE_URL_HELP}`);
  try {
    decodeURIComponent(url.pathname);
  } catch (error) {
    throw invalidUrl(address, 'has a % that encodes no character: write it as %25', error);
  }
  return url;
}

function hasCredentials(address: string): boolean {
  const endpoints = URL.parse(address)?.searchParams.getAll('endpoint') ?? [];
  // A secret key can contain a slash.
  return [address, ...endpoints].some((url) => /^\w+:\/\/[^/?:]*(?::[^?]*)?@/u.test(url));
}

/** Returns the parameters that have a value. */
function parametersOf(address: string, url: URL, known: readonly string[]): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>();
  for (const [name, value] of url.searchParams) {
    if (!known.includes(name))
      throw invalidUrl(address, `has the unknown parameter ${name}: use ${known.join(', ')}`);
    if (value !== url.searchParams.get(name))
      throw invalidUrl(address, `has the parameter ${name} twice: remove one`);
    if (/\?[\w-]+=/u.test(value)) throw invalidUrl(address, 'has a second ?: separate its parameters with &');
    if (value !== '') parameters.set(name, value);
  }
  return parameters;
}

function directoryOf(address: string, url: URL): DirectoryUrl {
  const timeoutMs = timeoutOf(address, parametersOf(address, url, ['timeout']).get('timeout'));
  try {
    return { kind: 'directory', path: resolve(fileURLToPath(url)), timeoutMs };
  } catch (error) {
    throw invalidUrl(address, 'is not a local directory: use a URL such as file:///mnt/backup', error);
  }
}

function bucketOf(address: string, url: URL): BucketUrl {
  const parameters = parametersOf(address, url, BUCKET_PARAMETERS);
  const path = decodeURIComponent(url.pathname).replace(/^\/+|\/+$/gu, '');
  if (!/^[\w.-]+$/u.test(url.host))
    throw invalidUrl(address, `has no valid name of a bucket: use ${STORE_URL_HELP}`);
  if (path.split('/').some((part) => part === '.' || part === '..'))
    throw invalidUrl(address, 'has . or .. in its prefix');
  const kmsKeyId = parameters.get('kms-key');
  return {
    kind: 'bucket',
    bucket: url.host,
    prefix: path === '' ? '' : `${path}/`,
    endpoint: endpointOf(address, parameters.get('endpoint')),
    region: parameters.get('region'),
    pathStyle: pathStyleOf(address, parameters.get('path-style')),
    encryption: encryptionOf(address, parameters.get('sse'), kmsKeyId !== undefined),
    kmsKeyId,
    caFile: parameters.get('ca'),
    timeoutMs: timeoutOf(address, parameters.get('timeout')),
  };
}

function endpointOf(address: string, value: string | undefined): string | undefined {
  if (value === undefined || /^https?:$/u.test(URL.parse(value)?.protocol ?? '')) return value;
  throw invalidUrl(address, 'has an invalid endpoint: use a URL such as https://s3.example.org:9000');
}

function pathStyleOf(address: string, value: string | undefined): boolean | undefined {
  if (value === undefined) return undefined;
  if (/^(?:true|false)$/iu.test(value)) return value.toLowerCase() === 'true';
  throw invalidUrl(address, 'has an invalid path-style: use true or false');
}

function encryptionOf(address: string, value: string | undefined, hasKey: boolean): BucketUrl['encryption'] {
  if (value === undefined) return hasKey ? 'aws:kms' : undefined;
  if (value === 'aws:kms' || (value === 'AES256' && !hasKey)) return value;
  throw invalidUrl(address, 'has an invalid sse: use aws:kms, or AES256 without a kms-key');
}

function timeoutOf(address: string, value: string | undefined): number {
  if (value === undefined) return REQUEST_TIMEOUT_MS;
  const seconds = Number(value);
  if (seconds >= 1 && seconds <= 3_600) return seconds * 1_000;
  throw invalidUrl(address, 'has an invalid timeout: use 1 to 3600 seconds');
}

export function invalidUrl(address: string, what: string, cause?: unknown): BackupError {
  return new BackupError('invalidUrl', `the store ${JSON.stringify(address)} ${what}`, { cause });
}
