/** Opens a store by its URL. */
import { DirectoryStore } from './directory-store.ts';
import type { ObjectStore } from './object-store.ts';
import type { S3Sizes } from './s3-store.ts';
import { invalidUrl, parseStoreUrl } from './store-url.ts';

/** Does not connect yet, and loads the SDK only for S3. Rejects with `invalidUrl`. */
export async function openStore(address: string, sizes?: S3Sizes): Promise<ObjectStore> {
  const url = parseStoreUrl(address);
  if (url.kind === 'directory') return new DirectoryStore(url.path, url.timeoutMs);
  const { S3Store } = await import('./s3-store.ts');
  const store = new S3Store(url, sizes);
  try {
    await store.requireRegion();
  } catch (error) {
    store.close();
    throw invalidUrl(address, 'has no region: add ?region=R, or set AWS_REGION', error);
  }
  return store;
}

/** Returns undefined for a bucket. Throws `invalidUrl`. */
export function openDirectory(address: string): DirectoryStore | undefined {
  const url = parseStoreUrl(address);
  return url.kind === 'directory' ? new DirectoryStore(url.path, url.timeoutMs) : undefined;
}

/** Returns the directory of the URL, or undefined if it names none. Throws `invalidUrl`. */
export function localDirectory(address: string): string | undefined {
  if (address === '' || /^(?!file:)[a-z][a-z0-9+.-]*:\/\//iu.test(address)) return undefined;
  const url = parseStoreUrl(address);
  return url.kind === 'directory' ? url.path : undefined;
}
