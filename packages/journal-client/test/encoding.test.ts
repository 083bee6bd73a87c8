import { journal } from '@pact-journal/journal-proto';
import { expect, test } from 'vitest';
import { encodeItem, encodeRequest } from '../src/append/pending.ts';

test('a request has the bytes that the generated encoder writes', () => {
  const texts = ['a', 'é€😀', 'half \ud83d', 'x'.repeat(127), 'x'.repeat(128), 'é'.repeat(2 ** 20)];
  for (const correlationId of [1, 127, 128, 2 ** 31, 2 ** 32 + 5, Number.MAX_SAFE_INTEGER])
    for (const $case of ['entry', 'replacement'] as const) {
      const items = texts.map((text) => ({ correlationId, requestId: text.slice(0, 128), text }));
      const expected = journal.AppendStreamRequest.encode({
        items: items.map(({ text, ...item }) => ({ ...item, command: { $case, value: Buffer.from(text) } })),
      }).finish();
      const encoded = items.map(({ requestId, text }) =>
        encodeItem(correlationId, requestId, { $case, value: text }),
      );
      expect(encodeRequest(encoded).equals(expected)).toBe(true);
    }
});
