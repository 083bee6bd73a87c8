/** The promises of a store in a bucket, against a naive model of S3 on loopback. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listAll, openStore } from '../src/internal/backup.ts';

const PAGE_SIZE = 2;

type Reply = readonly [status: number, body: string];

const failure = (status: number, code: string): Reply => [status, `<Error><Code>${code}</Code></Error>`];

class Bucket {
  readonly objects = new Map<string, string>();
  honorsConditions = true;
  /** The reply to all requests. */
  outage: Reply | undefined;

  reply({ method, url = '', headers }: IncomingMessage, body: string): Reply {
    if (this.outage !== undefined) return this.outage;
    const { pathname, searchParams } = new URL(url, 'http://bucket');
    const key = pathname.slice('/bucket/'.length);
    if (searchParams.has('list-type')) return this.#list(searchParams);
    if (searchParams.has('delete')) {
      for (const [, name = ''] of body.matchAll(/<Key>(.*?)<\/Key>/gu)) this.objects.delete(name);
      return [200, '<DeleteResult></DeleteResult>'];
    }
    const present = this.objects.get(key);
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
    return [200, `<ListBucketResult>${contents}${next}</ListBucketResult>`];
  }
}

/** Returns a store with the prefix `site`. */
async function aStore() {
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'dummy');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'dummy');
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_PROFILE', undefined);
  const bucket = new Bucket();
  const server = createServer((request, response) => {
    void text(request).then((received) => {
      const [status, body] = bucket.reply(request, received);
      response.writeHead(status, { 'content-length': body.length }).end(body);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const store = await openStore(
    `s3://bucket/site?endpoint=http://127.0.0.1:${port}&region=test&path-style=true`,
  );
  onTestFinished(() => {
    store.close();
    server.close();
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
