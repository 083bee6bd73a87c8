import type { SharedMap } from './shared-map.ts';

/** When a tag was revalidated, in milliseconds since 1970, in the form of Next.js. Stored maps can also have `true`. */
export type TagRecord = true | Times;
type Times = { stale?: number; expired?: number };

const MAX_BYTES = 4 * 1024 * 1024;
/**
 * The map is limited, so it forgets the oldest tags. This key is evicted before all tags that were written after it. So it
 * shows since when the map is complete, and older entries count as expired.
 */
const SINCE = '';

/** The revalidated tags of Next.js, shared by all processes. */
export class NextTags {
  readonly #map: SharedMap<TagRecord>;
  readonly #knowsStale: boolean;

  /** Keeps `manifest` up to date. Next.js reads it to decide if an entry is stale. */
  constructor(map: SharedMap<TagRecord>, manifest: Map<string, Times> | undefined) {
    this.#map = map;
    this.#knowsStale = manifest !== undefined;
    if (manifest === undefined) return;
    const copy = ({ key, value }: { readonly key: string; readonly value: TagRecord | undefined }): void => {
      if (typeof value === 'object') manifest.set(key, value);
      else manifest.delete(key);
    };
    for (const key of map.keys()) copy(map.peek(key));
    map.watch(copy);
  }

  /** Only a shared entry has a `version`. An entry of the build has none. */
  haveExpired(
    tags: readonly string[],
    entry: { readonly version?: number; readonly lastModified: number },
  ): boolean {
    if (entry.version === Infinity) return false;
    if (this.#map.peek(SINCE).version === 0)
      return entry.version !== undefined || this.#map.keys().length > 0;
    return [SINCE, ...tags].some((tag) => {
      const { value, version } = this.#map.peek(tag);
      if (value === undefined) return false;
      const { stale, expired = Infinity } =
        value === true ? { stale: undefined, expired: Date.now() } : value;
      const isPast = expired <= Date.now() && expired > entry.lastModified;
      if (stale !== undefined && this.#knowsStale) return isPast;
      // Versions have the order of the writes. The clocks of the processes differ.
      return entry.version === undefined ? (stale ?? expired) > entry.lastModified : version > entry.version;
    });
  }

  async revalidate(
    tags: readonly string[],
    durations: { readonly expire?: number } | undefined,
  ): Promise<void> {
    const now = Date.now();
    const expire = durations === undefined ? 0 : (durations.expire ?? Infinity);
    this.begin();
    await Promise.all(
      tags.map((tag) => {
        const before = this.#map.peek(tag).value;
        const expired = Number.isFinite(expire) ? { expired: now + expire * 1000 } : {};
        const times = expire === 0 ? expired : { ...(before === true ? {} : before), stale: now, ...expired };
        return this.#map.set(tag, times, { maxBytes: MAX_BYTES });
      }),
    );
  }

  /** Remembers in the background that an entry was written. */
  mark(key: string): void {
    if (!this.isMarked(key)) this.#writeOnce(markOf(key), true);
  }

  isMarked(key: string): boolean {
    return this.#map.peek(markOf(key)).version > 0;
  }

  /** Call it before an entry is written. */
  begin(): void {
    if (this.#map.peek(SINCE).version > 0) return;
    this.#writeOnce(SINCE, { expired: this.#map.keys().length === 0 ? 0 : Date.now() });
  }

  #writeOnce(key: string, value: TagRecord): void {
    this.#map.set(key, value, { ifVersion: 0, maxBytes: MAX_BYTES }).catch(() => undefined);
  }
}

/** The tags of a page are separated by commas, so none begins with one. */
function markOf(key: string): string {
  return `,${key}`;
}
