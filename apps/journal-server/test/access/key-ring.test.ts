import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { KEY_BYTES, KeyRing } from '../../src/server/secrets/key-ring.ts';

const CONTENT = Buffer.from('quiet meadow');

async function aRing() {
  const folder = await mkdtemp(join(tmpdir(), 'pact-key-ring-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const ring = new KeyRing(folder);
  return { key_id: await ring.add(Buffer.alloc(KEY_BYTES, 1)), ring };
}

it('each encryption has its own nonce, and can be read only unchanged and under its own hash', async () => {
  const { key_id, ring } = await aRing();
  const data = await ring.encrypt(key_id, 'a', CONTENT);
  expect(await ring.encrypt(key_id, 'a', CONTENT)).not.toBe(data);
  const bytes = Buffer.from(data, 'base64');
  expect(bytes.includes(CONTENT)).toBe(false);
  expect(ring.decrypt({ hash: 'a', key_id, bytes })).toEqual(CONTENT);
  expect(() => ring.decrypt({ hash: 'b', key_id, bytes })).toThrow('damaged');
  const changed = bytes.map((byte, at) => (at === 15 ? byte ^ 1 : byte));
  expect(() => ring.decrypt({ hash: 'a', key_id, bytes: changed })).toThrow('damaged');
});

it('a file with another key than its name says is refused', async () => {
  const { key_id, ring } = await aRing();
  await writeFile(join(ring.directory, `${key_id}.key`), Buffer.alloc(KEY_BYTES, 2).toString('base64'));
  await expect(new KeyRing(ring.directory).load(key_id)).rejects.toThrow('does not contain the key');
});
