import { decodeRefusal, wrongAddress } from '@pact-journal/boot-files/internal/protocol';
import { expect, it } from 'vitest';

const WRONG =
  'WRONG_ADDRESS: node n1 enrolls only from its declared address 10.0.0.5/24 or fd00::5/64, not from 10.0.0.9';

// Released members send these lines.
it.each([
  [WRONG, { code: 'WRONG_ADDRESS', declared: ['10.0.0.5/24', 'fd00::5/64'], source: '10.0.0.9' }],
  ['TPM_CHALLENGE: sign 0a1b', { code: 'TPM_CHALLENGE', challenge: '0a1b' }],
  ['NODE_NOT_ENROLLED: no such node', { code: 'NODE_NOT_ENROLLED' }],
  ['batch.records[3].at: must be a time', { code: 'MALFORMED_RECORDS' }],
  ['WRONG_TPM: node n1 enrolls only with the key in its TPM', undefined],
  ['status 503', undefined],
])('decodes %j', (line, refusal) => {
  expect(decodeRefusal(line)).toEqual(refusal);
});

it('keeps the words that released nodes read', () => {
  expect(wrongAddress('n1', ['10.0.0.5/24', 'fd00::5/64'], '10.0.0.9')).toBe(WRONG);
});
