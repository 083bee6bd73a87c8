/** A node takes an item for changed if one byte of its line differs from its record, and can then restart its services. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as protocol from '@pact-journal/boot-files/internal/protocol';
import { describe, expect, it } from 'vitest';
import { derive } from '../src/apply/derive.ts';
import { readBundle, unpackGzip } from '../src/bundle/read.ts';
import { InEffect } from '../src/state/in-effect.ts';
import { loadRecords } from '../src/state/records.ts';
import { hostAt } from '../src/system/host.ts';
import { folderWith } from './scratch.ts';

const RELEASED = join(import.meta.dirname, 'released');
const UNKNOWN_FORMATS: Readonly<Record<string, readonly unknown[]>> = {
  d3ee08e0: [protocol.INITIAL, protocol.PART],
};
const FORMATS = Object.values(protocol).filter((each) => typeof each === 'object' && 'lineOf' in each);

describe.each(readdirSync(RELEASED))('the bundle and the records of %s', (release) => {
  const bytes = readFileSync(join(RELEASED, release, 'bundle'));
  const bundle = readBundle(bytes);
  const formats = FORMATS.filter((each) => UNKNOWN_FORMATS[release]?.includes(each) !== true);

  it.each(formats as protocol.ItemFormat<object>[])('have the same lines of the type $type', (format) => {
    const items = format.all(bundle.items);
    expect(items).not.toEqual([]);
    for (const item of items) expect(format.lineOf(item, item)).toBe(item.line);
  });

  it('have the same header', () => {
    const text = String(unpackGzip(bytes).files.get('header')).replace(/^part .*\n/gmu, '');
    expect(protocol.encodeHeader(protocol.headerLines(bundle.header))).toBe(text);
  });

  it('have the same derived items', async () => {
    const host = {
      ...hostAt(folderWith({ '/var/lib/dpkg/status': 'Package: stock\n' })),
      state: join(RELEASED, release),
    };
    const state = loadRecords(host, false);
    const inEffect = new InEffect(host, state, bundle.items, false);
    const { items } = await derive({
      host,
      bundle,
      state,
      inEffect,
      pausedUnits: new Set(),
      isRescue: false,
    });
    // Only a running system can lack what recording needs.
    const recorded = [...state.records].filter(([id]) => !id.startsWith('omitted-recorder'));
    expect(new Map(items.map(({ id, line }) => [id, line]))).toEqual(
      new Map(recorded.map(([id, { line }]) => [id, line])),
    );
  });
});
