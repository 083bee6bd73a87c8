import { join } from 'node:path';
import { expect, it } from 'vitest';
import { namesWithoutHoverText } from '../../../tests/hover-texts.ts';

const source = join(import.meta.dirname, '..', 'src');

it('each public name has a hover text, and so does each member of a class or an interface', () => {
  const entries = ['', 'node', 'properties', 'testing'].map((folder) => join(source, folder, 'index.ts'));
  expect(namesWithoutHoverText(entries)).toEqual([]);
});
