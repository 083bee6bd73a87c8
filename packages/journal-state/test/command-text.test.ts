/** The result of `applyBytes` must not depend on how the text of a command is written. */
import { expect, it } from 'vitest';
import { encodeCommand, JournalState, RULES_NEWEST, type CommandEnvelope } from '../src/index.ts';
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
  ['a plain commit', PLAIN],
  ['braces and wide characters', textOf('{é😀},', { message: '},{', ttl_seconds: 901 })],
  ['flags', textOf('1', {}, { check_previous: true, replace: true })],
  ['field names in a value', textOf(',"ttl_seconds":', { message: ',"state_delta":' })],
  ['white space', PLAIN.replace('"parent":', '"parent": ')],
  ['an escape', PLAIN.replace('vm.a', 'vm.\\u0061')],
  ['an exponent', textOf('1', { ttl_seconds: 900 }).replace(':900', ':9e2')],
  ['a repeated key', PLAIN.replace('"gpu":[]', '"gpu":[],"gpu":[]')],
  ['another order', PLAIN.replace('"files":[],"gpu":[]', '"gpu":[],"files":[]')],
  ['a missing field', PLAIN.replace(',"ttl_seconds":null', '')],
  ['a dropped field', PLAIN.replace(',"parent"', ',"message":"","parent"')],
  ['a number as a key', PLAIN.replace(/\}$/u, ',"1":true}')],
])('stores the same entry and request for %s', (_, text) => {
  const envelope = JSON.parse(text) as CommandEnvelope;
  const [fromText, fromValue] = [new JournalState(), new JournalState()];
  expect(fromText.applyBytes(Buffer.from(text))).toEqual(fromValue.apply(envelope));
  expect(fromText.entryCount).toBe(1);
  expect(fromText.digest()).toEqual(fromValue.digest());
});

it('keeps the digests of long texts', () => {
  const texts = ['x'.repeat(500), 'é'.repeat(500), `${'x'.repeat(16_383)}é`];
  expect(texts.map((text) => recordDigest(text).high)).toEqual([1709136177, 171009010, -1028185179]);
});
