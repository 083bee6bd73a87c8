/** Makes each kind of request that the export and a restore make, with temporary objects. */
import { randomBytes, randomUUID } from 'node:crypto';
import { BackupError, isBackupError } from '../errors.ts';
import { sourceOf, type ObjectStore } from './object-store.ts';

/** Open the store with these sizes, so that a few objects need several pages and parts. S3 allows no smaller part. */
export const CHECK_SIZES = { partSizeBytes: 5 * 1024 * 1024, keysPerPage: 1 } as const;

/** Rejects with `unusable` if the store returns a wrong result, or with the error of a request. */
export async function checkStore(store: ObjectStore): Promise<void> {
  const name = `probe-${randomUUID()}`;
  const small = `${name}-1`;
  const large = `${name}-2`;
  const keys = [`${name}-0`, small, large] as const;
  const bytes = randomBytes(CHECK_SIZES.partSizeBytes + 1);
  const start = bytes.subarray(0, 100);
  const require = (isRight: boolean, ability: string): void => {
    if (!isRight) throw new BackupError('unusable', `${store.url} does not ${ability}: use another server`);
  };
  try {
    await store.create(keys[0], start);
    require(await rejects(store.create(keys[0], start), 'exists'), 'keep an existing object');
    require(await rejects(store.get(small, 1), 'notFound'), 'report a missing object');
    await store.write(small, sourceOf(bytes.subarray(0, 1)));
    await store.write(small, sourceOf(start));
    require(start.equals(await store.get(small, start.length)), 'return what was written');
    require(start.subarray(90).equals(await store.read(small, 90, 1_000)), 'return the end of an object');
    await store.write(large, sourceOf(bytes));
    const offset = bytes.length - 10;
    require(bytes
      .subarray(offset)
      .equals(await store.read(large, offset, 10)), 'join the parts of an object');
    require((await listed(store, name, keys[0])).join() ===
      [small, large].join(), 'list all objects in order');
  } catch (error) {
    // The first error is the one that helps.
    await store.remove(keys).catch(() => undefined);
    throw error;
  }
  await store.remove(keys);
  require(await rejects(store.get(small, start.length), 'notFound'), 'delete objects');
}

async function rejects(request: Promise<unknown>, code: 'exists' | 'notFound'): Promise<boolean> {
  try {
    await request;
    return false;
  } catch (error) {
    if (isBackupError(error, code)) return true;
    throw error;
  }
}

/** Returns the first two keys of this check after a key. It stops there, because each page has only one object. */
async function listed(store: ObjectStore, name: string, after: string): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { key } of store.list('', after)) {
    if (key.startsWith(name)) keys.push(key);
    if (keys.length === 2) break;
  }
  return keys;
}
