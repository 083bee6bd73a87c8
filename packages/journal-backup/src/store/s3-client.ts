/** Creates the client of the AWS SDK, with only those features of S3 that all servers have. */
import { getFips, hash } from 'node:crypto';
import { ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3';
import { S3Transport } from './s3-transport.ts';
import type { BucketUrl } from './store-url.ts';

/** Servers other than AWS usually accept this region, and the SDK needs one for its signatures. */
const DEFAULT_REGION = 'us-east-1';

/** FIPS forbids MD5. Only then does the SDK add its own checksums, which many servers do not know. */
export const USES_MD5 = getFips() === 0;

/** Reads the settings of the SDK from its files. Sends no request. `closed` cancels all requests of the client. */
export async function createClient(url: BucketUrl, closed: AbortSignal): Promise<S3Client> {
  const { endpoint, region, pathStyle, caFile, timeoutMs } = url;
  const authority = {
    file: caFile ?? process.env['AWS_CA_BUNDLE'] ?? '',
    setting: 'ca=FILE in the URL or AWS_CA_BUNDLE',
  };
  const settings = {
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(region === undefined ? {} : { region }),
    forcePathStyle: pathStyle ?? endpoint !== undefined,
    maxAttempts: 2,
    // The transport does not support this header.
    expectContinueHeader: false,
    // Some servers send the checksum of the whole object with a range. The backup has its own hashes.
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestChecksumCalculation: 'WHEN_REQUIRED',
    disableS3ExpressSessionAuth: true,
    requestHandler: new S3Transport(authority, timeoutMs, closed),
    // The SDK reads each of its files once per process. It passes this on to the readers of credentials and of the retry mode.
    ignoreCache: true,
  } as const;
  const client = new S3Client(settings);
  // This renews the cached files for the other settings.
  const { retryMode } = client.config;
  if (typeof retryMode === 'function') await retryMode();
  const hasRegion = await client.config.region().then(
    () => true,
    () => false,
  );
  if (!hasRegion && endpoint !== undefined && region === undefined)
    return createClient({ ...url, region: DEFAULT_REGION }, closed);
  client.middlewareStack.add(
    (next) => (input) => {
      simplify(input.request as SdkRequest);
      return next(input);
    },
    { step: 'build', priority: 'low' },
  );
  return client;
}

interface SdkRequest {
  headers: Record<string, string>;
  readonly query: Record<string, unknown>;
  readonly body?: string | Uint8Array;
}

/** Object Lock and the deletion of several objects need a checksum. `Content-MD5` is the one that all servers know. */
function simplify(request: SdkRequest): void {
  delete request.query['x-id'];
  if (!USES_MD5 || request.body === undefined) return;
  const plain = Object.entries(request.headers).filter(([name]) => !/^x-amz-(?:sdk-)?checksum-/u.test(name));
  request.headers = { ...Object.fromEntries(plain), 'content-md5': hash('md5', request.body, 'base64') };
}

/** Returns true if the server lists the bucket for this client. */
export async function canList(client: S3Client, { bucket, prefix }: BucketUrl): Promise<boolean> {
  const command = new ListObjectsV2Command({ Bucket: bucket, Prefix: prefix, MaxKeys: 1 });
  return client.send(command).then(
    ({ Name }) => Name === bucket,
    () => false,
  );
}

/** Returns true if another client has other credentials, another region or another style of address. */
export async function differs(one: S3Client, other: S3Client): Promise<boolean> {
  const describe = async ({ config }: S3Client): Promise<string> => {
    const { accessKeyId, secretAccessKey, sessionToken } = await config.credentials();
    return JSON.stringify([
      accessKeyId,
      secretAccessKey,
      sessionToken,
      await config.region(),
      config.forcePathStyle,
    ]);
  };
  return (await describe(one)) !== (await describe(other));
}
