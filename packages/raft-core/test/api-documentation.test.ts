import { join } from 'node:path';
import { expect, it } from 'vitest';
import { namesWithoutHoverText } from '../../../tests/hover-texts.ts';

it('every public name has a hover text', () => {
  const entries = ['', 'core', 'testing'].map((folder) =>
    join(import.meta.dirname, '../src', folder, 'index.ts'),
  );
  expect(namesWithoutHoverText(entries)).toEqual([]);
});
