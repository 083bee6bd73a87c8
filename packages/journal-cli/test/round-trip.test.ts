import { parseStateDelta, type StateDelta } from '@pact-journal/journal-state';
import { expect, test } from 'vitest';
import {
  documentOf,
  deltaOfDocument,
  parseFormat,
  type Format,
  NewFiles,
  writeDocument,
} from '@pact-journal/site-config/internal/files';
import { formatDelta } from '../src/commands/change/capture.ts';

const parse = (format: Format, text: string): unknown =>
  parseFormat({ name: 'site', text }, format, 'a delta');
const read = (format: Format, text: string): StateDelta =>
  deltaOfDocument(new NewFiles().takeFrom(parse(format, text), '-', 'site'), 'site');

test('capture and export keep every mode, and texts that look like other types', () => {
  const texts = ['', '~', 'null', 'yes', 'True', '010', '1.0', '<<', 'a\r\nb', 'mode = 0o644 '];
  const items = texts.map((value, at) => ({ action: 'Add', key: `a${String(at)}.service`, value }));
  const files = Array.from({ length: 0o10000 }, (_, mode) => ({
    action: 'Add',
    key: `/${String(mode)}`,
    spec: { mode },
  }));
  // The state of a service can be a boolean.
  const services = items.filter(({ value }) => !['yes', 'True'].includes(value));
  const delta = parseStateDelta({ files, kernel: items, network: items, packages: items, services });
  expect(read('json', formatDelta(delta))).toEqual(delta);
  for (const format of ['json', 'toml', 'yaml'] as const)
    expect(read(format, writeDocument(documentOf(delta), format)), format).toEqual(delta);
});
