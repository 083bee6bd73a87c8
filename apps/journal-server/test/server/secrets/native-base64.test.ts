import { decodeBase64 } from '@pact-journal/journal-state/internal/commands';
import { expect, test } from 'vitest';
import { nativeBase64 } from '../../../src/server/secrets/native-base64.ts';

test('the native decoder agrees with the portable one on all short texts, so replays agree too', () => {
  const texts = [''];
  for (const text of texts) if (text.length < 5) texts.push(...Array.from('AB/-= Ł', (next) => text + next));
  expect(texts.filter((text) => nativeBase64(text)?.join() !== decodeBase64(text)?.join())).toEqual([]);
});
