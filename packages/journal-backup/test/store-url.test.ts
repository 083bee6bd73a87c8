/** A small mistake in the URL of a store is never read as something else. */
import { expect, test } from 'vitest';
import { parseStoreUrl } from '../src/internal/backup.ts';

test.each([
  ['s3://b/p?path-style=True', { pathStyle: true }],
  ['s3://b/p?path-style=false', { pathStyle: false }],
  ['s3://b/p?kms-key=alias/k', { encryption: 'aws:kms', kmsKeyId: 'alias/k' }],
  ['s3://b/50%25%23@a/?region=r&region=r', { prefix: '50%#@a/', region: 'r' }],
  ['file:///mnt/a%20b?timeout=5', { path: '/mnt/a b', timeoutMs: 5_000 }],
  ['/mnt/50%#?', { path: '/mnt/50%#?' }],
])('%s is understood', (address, meaning) => {
  expect(parseStoreUrl(address)).toMatchObject(meaning);
});

test.each([
  ['s3://b/p?path-style=yes', 'path-style'],
  ['s3://b/p?kms-key=k&sse=AES256', 'without a kms-key'],
  ['s3://b/p?endpoint=http://a&endpoint=http://b', 'endpoint twice'],
  ['s3://b/p?endpoint=http://a?region=r', 'a second ?'],
  ['s3://b/50%', 'write it as %25'],
  ['s3://b/a#1?endpoint=http://a', 'write it as %23'],
  ['s3://host:9000/bucket', 'name of a bucket'],
  ['s3:/b/p', 'scheme'],
  ['file:///mnt/a#1', 'write it as %23'],
  ['file:///mnt/a?timout=5', 'unknown parameter timout'],
])('%s is refused', (address, reason) => {
  expect(() => parseStoreUrl(address)).toThrow(reason);
});

test.each(['s3://key:sec/ret@b/p', 's3://b/p?endpoint=https://key:secret@host'])(
  'the credentials in %s are refused, and not repeated',
  (address) => {
    expect(() => parseStoreUrl(address)).toThrow(/^the URL of a store must not contain credentials/u);
  },
);
