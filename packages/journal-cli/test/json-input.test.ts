/** Tests invalid JSON that a normal parser would accept and change. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { failureLine, runHere } from './run-cli.ts';

const item = (key: string): string => `{"action":"Add","key":"${key}","value":"1"}`;

test.each<[string, string | Buffer, string]>([
  [
    'a repeated kind',
    `{"kernel":[${item('vm.a')}],\n"kernel":[${item('vm.b')}]}`,
    'line 2: the field "kernel" is repeated: merge both',
  ],
  [
    'a repeated field of an item',
    '{"kernel":[{"action":"Add","key":"vm.a","key":"vm.b","value":"1"}]}',
    'line 1: the field "key" is repeated: merge both',
  ],
  [
    'a byte that is not UTF-8',
    Buffer.from(`{"files":\n[${item('/etc/M\u00fcller.conf')}]}`, 'latin1'),
    'line 2: byte 0xfc is not UTF-8: save the file as UTF-8',
  ],
  [
    'half of a surrogate pair',
    `{"files":[${item(String.raw`/etc/\udcfc`)}]}`,
    String.raw`line 1: "/etc/\udcfc" contains half of a surrogate pair, which is not a character`,
  ],
])('%s is refused with its position, before a request is sent', async (_, input, reason) => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-input-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'delta.json');
  writeFileSync(file, input);
  const result = await runHere(['commit', '--global', '-f', file], {
    env: { PACT_ENDPOINT: '127.0.0.1:1' },
  });
  expect(result.code).toBe(2);
  expect(failureLine(result)).toBe(`${file}, ${reason}`);
});

test('the same field in two objects, and characters above 16 bits, are accepted', async () => {
  const stdin = `{"files":[${item('/etc/\u{1f600}')},${item('/etc/b')}]}`;
  const result = await runHere(['commit', '--global', '-f', '-'], {
    stdin,
    env: { PACT_ENDPOINT: '127.0.0.1:1' },
  });
  expect(result.code, result.stderr).toBe(3);
});
