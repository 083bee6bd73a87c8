/** The promises of a store in a bucket, against a naive model of S3 on loopback. */
import { hash } from 'node:crypto';
import dns from 'node:dns';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listAll, openStore } from '../src/internal/backup.ts';
import { scratchDirectory } from './scratch.ts';

const PAGE_SIZE = 2;

type Reply = readonly [status: number, body: string, headers?: Record<string, string>];

const failure = (status: number, code: string): Reply => [status, `<Error><Code>${code}</Code></Error>`];

class Bucket {
  readonly objects = new Map<string, string>();
  honorsConditions = true;
  honorsRanges = true;
  /** Must match the signature's `Credential=KEY/DATE/REGION`. */
  credential = /./u;
  /** Like some providers, refuses a bucket in the path. */
  needsHostStyle = false;
  readonly requests: IncomingMessage[] = [];
  /** The reply to all requests. */
  outage: Reply | undefined;

  reply({ method, url = '', headers }: IncomingMessage, body: string): Reply {
    if (this.outage !== undefined) return this.outage;
    const { pathname, searchParams } = new URL(url, 'http://bucket');
    const isHostStyle = headers.host?.startsWith('bucket.') === true;
    if (isHostStyle !== this.needsHostStyle) return failure(403, 'AccessDenied');
    if (!this.credential.test(headers.authorization ?? '')) return failure(403, 'InvalidAccessKeyId');
    const key = pathname.slice((isHostStyle ? '/' : '/bucket/').length);
    if (searchParams.has('list-type')) return this.#list(searchParams);
    if (searchParams.has('delete')) {
      for (const [, name = ''] of body.matchAll(/<Key>(.*?)<\/Key>/gu)) this.objects.delete(name);
      return [200, '<DeleteResult></DeleteResult>'];
    }
    const present = this.objects.get(key);
    const [, from, to] = /(\d+)-(\d+)/u.exec(headers.range ?? '') ?? [];
    if (present !== undefined && from !== undefined && this.honorsRanges) {
      // Like rclone, sends the checksum of the whole object.
      const checksum = { 'x-amz-checksum-sha256': hash('sha256', present, 'base64') };
      const range = { 'content-range': `bytes ${from}-${to}/${present.length}` };
      return [206, present.slice(Number(from), Number(to) + 1), { ...checksum, ...range }];
    }
    if (method !== 'PUT') return present === undefined ? failure(404, 'NoSuchKey') : [200, present];
    if (this.honorsConditions && headers['if-none-match'] === '*' && present !== undefined)
      return failure(412, 'PreconditionFailed');
    this.objects.set(key, body);
    return [200, ''];
  }

  #list(query: URLSearchParams): Reply {
    const after = query.get('continuation-token') ?? query.get('start-after') ?? '';
    const keys = [...this.objects.keys()]
      .filter((key) => key.startsWith(query.get('prefix') ?? '') && key > after)
      .sort();
    const page = keys.slice(0, PAGE_SIZE);
    const contents = page.map((key) => `<Contents><Key>${key}</Key></Contents>`).join('');
    const next = `<IsTruncated>${keys.length > PAGE_SIZE}</IsTruncated><NextContinuationToken>${page.at(-1) ?? ''}</NextContinuationToken>`;
    return [200, `<ListBucketResult><Name>bucket</Name>${contents}${next}</ListBucketResult>`];
  }
}

/** Returns a store with the prefix `site`. */
async function aStore(parameters = '&region=test&path-style=true', prepare = (): void => undefined) {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'dummy');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'dummy');
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_PROFILE', undefined);
  for (const name of ['AWS_REGION', 'AWS_DEFAULT_REGION']) vi.stubEnv(name, undefined);
  for (const name of ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE'])
    vi.stubEnv(name, join(scratchDirectory(), 'none'));
  prepare();
  // All names lead to this server.
  const { lookup } = dns;
  const resolver = vi
    .spyOn(dns, 'lookup')
    .mockImplementation((_name, ...rest) => lookup('127.0.0.1', ...rest));
  const bucket = new Bucket();
  const server = createServer((request, response) => {
    void text(request).then((received) => {
      bucket.requests.push(request);
      const [status, body, headers] = bucket.reply(request, received);
      response.writeHead(status, { ...headers, 'content-length': body.length }).end(body);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const store = await openStore(`s3://bucket/site?endpoint=http://localhost:${port}${parameters}`);
  onTestFinished(() => {
    store.close();
    server.close();
    resolver.mockRestore();
    vi.unstubAllEnvs();
  });
  return { bucket, store };
}

test.each([true, false])(
  'an object is not overwritten; the bucket has conditional writes: %s',
  async (honors) => {
    const { bucket, store } = await aStore();
    bucket.honorsConditions = honors;
    await store.create('log/a', Buffer.from('first'));
    await expect(store.create('log/a', Buffer.from('second'))).rejects.toMatchObject({ code: 'exists' });
    expect([store.exclusive, [...bucket.objects]]).toEqual([honors, [['site/log/a', 'first']]]);
  },
);

test('a listing has all pages, and neither a listing nor a deletion reaches another prefix', async () => {
  const { bucket, store } = await aStore();
  for (const key of [
    'log/b',
    'site2/log/b',
    'site/log/nested/log/a',
    ...Array.from('abcd', (name) => `site/log/${name}`),
  ])
    bucket.objects.set(key, '');
  await store.remove(['log/b']);
  expect((await listAll(store, 'log/')).map(({ key }) => key)).toEqual(['log/a', 'log/c', 'log/d']);
  expect(bucket.objects.size).toBe(6);
});

test('a refused request is not taken for a missing object or an empty folder', async () => {
  const { bucket, store } = await aStore();
  await expect(store.get('backup.json', 100)).rejects.toMatchObject({ code: 'notFound' });
  bucket.outage = failure(403, 'AccessDenied');
  await expect(store.get('backup.json', 100)).rejects.toMatchObject({ code: 'denied' });
  await expect(listAll(store, 'log/')).rejects.toMatchObject({ code: 'denied' });
});

test.each([
  '<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>',
  '<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>a</NextContinuationToken></ListBucketResult>',
  '<html></html>',
  '',
])('the response %j is not taken for a complete listing', async (body) => {
  const { bucket, store } = await aStore();
  bucket.outage = [200, body];
  await expect(listAll(store, 'log/')).rejects.toMatchObject({ code: 'unavailable' });
});

test('a range is not compared with the checksum of the whole object, and is not confused with that object', async () => {
  const { bucket, store } = await aStore();
  bucket.objects.set('site/log/a', '0123456789');
  expect(Buffer.from(await store.read('log/a', 3, 4)).toString()).toBe('3456');
  bucket.honorsRanges = false;
  await expect(store.read('log/a', 3, 100)).rejects.toMatchObject({ code: 'unusable' });
});

test('requests use no optional feature, and each body has an MD5', async () => {
  const { bucket, store } = await aStore();
  await store.create('log/a', Buffer.from('a'));
  await store.get('log/a', 1);
  await store.remove(['log/a']);
  for (const { method, url, headers } of bucket.requests) {
    expect([url, ...Object.keys(headers)].join()).not.toMatch(/checksum|x-id|expect|trailer/u);
    expect('content-md5' in headers).toBe(method !== 'GET');
  }
});

test.each([false, true])(
  'an endpoint needs no region and no path-style; host style: %s',
  async (isNeeded) => {
    const { bucket, store } = await aStore('');
    bucket.needsHostStyle = isNeeded;
    bucket.objects.set('site/log/a', 'a');
    expect(await store.get('log/a', 1)).toHaveLength(1);
  },
);

test.each(['a file', 'a program'])(
  'after a refusal, the region and the keys from %s are read again',
  async (source) => {
    const directory = scratchDirectory();
    const path = (name: string): string => join(directory, name);
    const rotate = (name: string): void => {
      const keys = { Version: 1, AccessKeyId: name, SecretAccessKey: 'dummy' };
      const program = source === 'a program' ? `credential_process = cat ${path('keys')}` : '';
      writeFileSync(path('keys'), JSON.stringify(keys));
      writeFileSync(path('config'), `[default]\nregion = ${name}\n${program}\n`);
      if (program === '')
        writeFileSync(
          path('credentials'),
          `[default]\naws_access_key_id = ${name}\naws_secret_access_key = dummy\n`,
        );
    };
    const { bucket, store } = await aStore('&path-style=true', () => {
      vi.stubEnv('AWS_ACCESS_KEY_ID', undefined);
      vi.stubEnv('AWS_SECRET_ACCESS_KEY', undefined);
      vi.stubEnv('AWS_CONFIG_FILE', path('config'));
      vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', path('credentials'));
      rotate('first');
    });
    await listAll(store, 'log/');
    bucket.credential = /=second\/\d+\/second\//u;
    await expect(listAll(store, 'log/')).rejects.toMatchObject({ code: 'denied' });
    rotate('second');
    expect(await listAll(store, 'log/')).toEqual([]);
  },
);
