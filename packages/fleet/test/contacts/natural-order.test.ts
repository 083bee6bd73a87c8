import { runWithPauses } from '@pact-journal/journal/internal/member';
import { expect, test } from 'vitest';
import { naturalOrder } from '../../src/contacts/natural-order.ts';

test.each([0, 1, 512, 513, 1700])('%d names are sorted by their numbers', async (count) => {
  const nameOf = (number: number) => `r${String(Math.floor(number / 100))}n${String(number % 100)}`;
  const shuffled = Array.from({ length: count }, (_, at) => nameOf((at * 7919) % count));
  const order = await runWithPauses(naturalOrder(shuffled));
  expect(order.map((position) => shuffled[position])).toEqual(shuffled.map((_, at) => nameOf(at)));
});
