/** `applyBytes` reuses the text of a command. The result must not depend on how that text is written. */
import { expect, it } from 'vitest';
import { encodeCommand, JournalState, RULES_NEWEST, type CommandEnvelope } from '../src/index.ts';
import { commandTextIn } from '../src/parse/command-text.ts';
import { parseCommand } from '../src/apply/commands.ts';
import { recordDigest } from '../src/table-digest.ts';
import { aCommit, vcluster } from '../src/testing/index.ts';

function textOf(value: string, more: object = {}, flags: object = {}): string {
  const entry = { ...aCommit(vcluster('ml'), { kernel: { 'vm.a': value } }), ...more };
  const command = parseCommand({ type: 'AppendEntry', entry, ...flags });
  const time = '2026-01-01T00:00:00.000Z';
  return Buffer.from(encodeCommand({ command, request_id: 'r', rules: RULES_NEWEST, time })).toString();
}

const PLAIN = textOf('1');

it.each([
  ['a plain commit', true, PLAIN],
  ['braces and wide characters', true, textOf('{é😀},', { message: '},{', ttl_seconds: 901 })],
  ['flags', true, textOf('1', {}, { check_previous: true, replace: true })],
  ['field names in a value', false, textOf(',"ttl_seconds":', { message: ',"state_delta":' })],
  ['white space', false, PLAIN.replace('"parent":', '"parent": ')],
  ['an escape', false, PLAIN.replace('vm.a', 'vm.\\u0061')],
  ['an exponent', false, textOf('1', { ttl_seconds: 900 }).replace(':900', ':9e2')],
  ['a repeated key', false, PLAIN.replace('"gpu":[]', '"gpu":[],"gpu":[]')],
  ['another order', false, PLAIN.replace('"files":[],"gpu":[]', '"gpu":[],"files":[]')],
  ['a missing field', false, PLAIN.replace(',"ttl_seconds":null', '')],
  ['a dropped field', false, PLAIN.replace(',"parent"', ',"message":"","parent"')],
  ['a number as a key', false, PLAIN.replace(/\}$/u, ',"1":true}')],
])('stores the same entry and request for %s', (_, isReused, text) => {
  const envelope = JSON.parse(text) as CommandEnvelope;
  expect(commandTextIn(text, { ...envelope }, parseCommand(envelope.command)) !== undefined).toBe(isReused);
  const [fromText, fromValue] = [new JournalState(), new JournalState()];
  expect(fromText.applyBytes(Buffer.from(text))).toEqual(fromValue.apply(envelope));
  expect(fromText.entryCount).toBe(1);
  expect(fromText.digest()).toEqual(fromValue.digest());
});

it('keeps the digests of long texts', () => {
  const texts = ['x'.repeat(500), 'é'.repeat(500), `${'x'.repeat(16_383)}é`];
  expect(texts.map((text) => recordDigest(text).high)).toEqual([1709136177, 171009010, -1028185179]);
});
