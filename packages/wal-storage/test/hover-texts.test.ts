import { join } from 'node:path';
import { expect, it } from 'vitest';
import { namesWithoutHoverText } from '../../../tests/hover-texts.ts';

it('each public name has a hover text, and so does each member of a class or an interface', () => {
  expect(
    namesWithoutHoverText(
      ['index.ts', 'testing/index.ts'].map((file) => join(import.meta.dirname, '../src', file)),
    ),
  ).toEqual([]);
});
