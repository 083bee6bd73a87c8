import type { Image } from '../../../../tests/system/node/image.ts';

const PATH = '/etc/pact/state/records.json';

/** Rewrites a node's records as a release would have left them that did not derive the matching items. */
export function asFromEarlierRelease(image: Image, unknown: RegExp): void {
  const stored = JSON.parse(image.read(PATH) ?? '') as Record<'records' | 'originals', [string][]>;
  const [records, originals] = [stored.records, stored.originals].map((all) =>
    all.filter(([key]) => !unknown.test(key)),
  );
  image.put(PATH, JSON.stringify({ ...stored, records, originals, deferrals: undefined }));
}
