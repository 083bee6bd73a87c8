import { readFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { NextTags } from './next-tags.ts';
import type { TagRecord } from './next-tags.ts';
import type { SharedMap } from './shared-map.ts';

/** What the cache stores per page or request. */
type CacheRecord = {
  readonly data: string;
  readonly modifiedMs: number;
  readonly tags: readonly string[];
  readonly cacheControl?: { readonly revalidate: number | false; readonly expire?: number } | undefined;
};

/** The answer for Next.js. */
export interface NextCacheEntry {
  /** The value that Next.js has stored. */
  readonly value: unknown;
  /** When it was stored, in milliseconds since 1970. */
  readonly lastModified: number;
  /** Its tags. */
  readonly tags: readonly string[];
}

/** What Next.js expects of the class in its option `cacheHandler`. */
export interface NextCacheHandler {
  /**
   * Returns an entry, or null if there is none or one of its tags was revalidated. `prerendered` reads what `next build`
   * has stored.
   */
  get(
    key: string,
    context?: { readonly tags?: readonly string[]; readonly softTags?: readonly string[] },
    prerendered?: () => Promise<Omit<NextCacheEntry, 'tags'> | null>,
  ): Promise<NextCacheEntry | null>;
  /** Stores an entry in the background. Null deletes it, unless Next.js gives it a lifetime: then it is a page that was not found. */
  set(key: string, value: unknown, context?: { readonly tags?: readonly string[] }): Promise<void>;
  /** Makes all entries with these tags invalid, on all processes. With `durations`, they are only stale at first. */
  revalidateTag(tags: string | readonly string[], durations?: { readonly expire?: number }): Promise<void>;
  /** Does nothing: no entry belongs to one request. */
  resetRequestCache(): void;
}

/** Options of `nextCacheHandler`. */
export interface NextCacheOptions {
  /** The cache keeps the entries that were written last, up to this size. Default 64 MiB. */
  readonly maxBytes?: number;
  /** Each build has its own pages. Default: the content of `.next/BUILD_ID`. */
  readonly buildId?: string;
  /** The map of Next.js with this name. Without it, a stale entry is created again before it is shown. */
  readonly tagsManifest?: Map<string, { stale?: number; expired?: number }>;
}

/** Next.js sends the tags of a page in this header. */
const TAGS_HEADER = 'x-next-cache-tags';
const MAX_BYTES = 64 * 1024 * 1024;
/** A process that starts waits so long for what it has missed. */
const CATCH_UP_MAX_MS = 5_000;

/** Creates a cache for Next.js that all processes share. */
export function createNextCacheHandler(
  entries: SharedMap<CacheRecord>,
  revalidated: SharedMap<TagRecord>,
  { maxBytes = MAX_BYTES, buildId = readBuildId(), tagsManifest }: NextCacheOptions,
): NextCacheHandler {
  const tags = new NextTags(revalidated, tagsManifest);
  const caughtUp = entries.get('', { signal: AbortSignal.timeout(CATCH_UP_MAX_MS) }).catch(() => undefined);
  /** The entries that are on their way to the group. */
  const writing = new Map<string, CacheRecord>();
  // Fetched data outlives a build, as in the built-in cache.
  const pageKey = (key: string): string => `page ${buildId} ${key}`;
  const find = (key: string): { value: CacheRecord | undefined; version: number } =>
    writing.has(key) ? { value: writing.get(key), version: Infinity } : entries.peek(key);
  return {
    async get(key, context, prerendered) {
      await caughtUp;
      const asked = [...(context?.tags ?? []), ...(context?.softTags ?? [])];
      for (const storedKey of [pageKey(key), key]) {
        const { value: record, version } = find(storedKey);
        if (record === undefined) continue;
        const value: unknown = deserialize(Buffer.from(record.data, 'base64'));
        if (storedKey === key && !isFetch(value)) continue;
        const { modifiedMs: lastModified, cacheControl } = record;
        if (tags.haveExpired([...record.tags, ...asked], { version, lastModified })) return null;
        return { value, lastModified, tags: record.tags, ...(cacheControl && { cacheControl }) };
      }
      const built = await prerendered?.();
      if (built === undefined || built === null) return null;
      const own = tagsOf(built.value);
      const replaced = isFetch(built.value) ? key : pageKey(key);
      const isOver = tags.isMarked(replaced) || tags.haveExpired([...own, ...asked], built);
      return isOver ? null : { ...built, tags: own };
    },
    async set(key, value, context: Partial<Pick<CacheRecord, 'tags' | 'cacheControl'>> = {}) {
      const storedKey = isFetch(value) ? key : pageKey(key);
      tags.begin();
      if (value === undefined || (value === null && context.cacheControl === undefined)) {
        for (const each of [storedKey, key]) writing.delete(each);
        tags.mark(storedKey);
        await Promise.all([entries.delete(storedKey), entries.delete(key)]);
        return;
      }
      const record = {
        data: serialize(value).toString('base64'),
        modifiedMs: Date.now(),
        tags: [...new Set([...(context.tags ?? []), ...tagsOf(value)])],
        // A map refuses Infinity, which a page can use as a lifetime.
        cacheControl:
          context.cacheControl &&
          (JSON.parse(JSON.stringify(context.cacheControl)) as typeof context.cacheControl),
      };
      writing.set(storedKey, record);
      const done = (): boolean => writing.get(storedKey) === record && writing.delete(storedKey);
      // A visitor does not wait for it. If the entry is lost, Next.js creates the page again.
      // A page that is too large must not leave its older version.
      entries
        .set(storedKey, record, { maxBytes })
        .catch(() => entries.delete(storedKey))
        .then(done, done);
      // If the entry is evicted later, the older one of the build must not return.
      tags.mark(storedKey);
    },
    async revalidateTag(names, durations) {
      writing.clear();
      await tags.revalidate([names].flat(), durations);
    },
    resetRequestCache: () => undefined,
  };
}

function isFetch(value: unknown): boolean {
  return (value as { readonly kind?: unknown } | null | undefined)?.kind === 'FETCH';
}

function tagsOf(value: unknown): readonly string[] {
  const tags = (value as { readonly headers?: Readonly<Record<string, unknown>> } | null)?.headers?.[
    TAGS_HEADER
  ];
  return typeof tags === 'string' ? tags.split(',') : [];
}

function readBuildId(): string {
  try {
    return readFileSync('.next/BUILD_ID', 'utf8').trim();
  } catch {
    return '';
  }
}
