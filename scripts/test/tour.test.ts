import { expect, test } from 'vitest';
import { isAsPrinted } from '../lib/tour.ts';

test.each([
  ['n[1-2] by bob\ndone\n', true],
  ['n[1-2] by bob\none\ntwo\ndone\n', true],
  ['n1 by bob\ndone\n', false],
  ['n[1-2] by eve\ndone\n', false],
  ['n[1-2] by bob\nwarning: late\ndone\n', false],
  ['n[1-2] by bob\ndone\nmore\n', false],
])('the output %j is as printed: %s', (output, isEqual) => {
  expect(isAsPrinted('n[1-2] by ada\n...\ndone\n', output, 'bob')).toBe(isEqual);
});
