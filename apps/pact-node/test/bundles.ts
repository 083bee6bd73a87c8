/** Builds the bundles that a member would send. */
import { hash } from 'node:crypto';
import { digestOf, encodeItem, parseItem, type SentFields } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../src/bundle/bundle.ts';

export type Declared = SentFields & { readonly jobs?: string[]; readonly text?: string };

export const file = (path: string, text: string, ...jobs: string[]) =>
  ({
    type: 'file',
    path,
    sha256: hash('sha256', text),
    mode: 0o640,
    owner: '0:0',
    isSecret: false,
    text,
    jobs,
  }) as const;

export function bundleOf(sequence: number, items: readonly Declared[] = []): Bundle {
  const header = { node: 'n', sequence, stamp: '', tag: '', mode: 'observe', isPartial: false };
  return {
    header: { ...header, managesPackages: false, recordedGroups: undefined },
    items: items.map((item) => {
      const { key } = parseItem(encodeItem({ id: '', name: '', jobs: [] }, item));
      const name = `${'path' in item ? 'files' : item.type} ${key}`;
      return parseItem(
        encodeItem({ id: `${item.type}-${digestOf(key)}`, name, jobs: item.jobs ?? [] }, item),
      );
    }),
    contents: new Map(items.map(({ text = '' }) => [hash('sha256', text), Buffer.from(text)])),
  };
}
