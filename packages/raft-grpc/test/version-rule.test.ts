import { describe, expect, it } from 'vitest';
import { compareVersions, findVersionMismatch } from '../src/inbound/version-rule.ts';

const node = (
  nodeId: number,
  softwareVersion: string,
  oldestPeerVersion: string,
  [oldestProtocolVersion, protocolVersion]: readonly [number, number] = [1, 1],
) => ({
  nodeId,
  softwareVersion,
  oldestPeerVersion,
  oldestProtocolVersion,
  protocolVersion,
  maxEntryBytes: 1,
});

/** Checks both directions, which must have the same result. */
function mismatch(...[one, other]: [ReturnType<typeof node>, ReturnType<typeof node>]): string | undefined {
  const outcome = findVersionMismatch(one, other);
  expect(findVersionMismatch(other, one) === undefined).toBe(outcome === undefined);
  return outcome;
}

describe('the version rule', () => {
  it.each([
    ['the same', '1.4.2', '1.4.2'],
    ['another patch', '1.4.2', '1.4.9'],
    ['the oldest that the newer one takes', '1.3.0', '1.4.2'],
    ['a later major release that says so', '1.9.0', '2.0.0'],
  ])('%s', (_what, older, newer) => {
    const oldest = newer === '2.0.0' ? '1.9.0' : '1.3.0';
    expect(mismatch(node(1, older, '1.0.0'), node(2, newer, oldest))).toBeUndefined();
  });

  it('applies the minimum version of the newer node', () => {
    expect(mismatch(node(1, '1.2.9', '0.1.0'), node(2, '1.4.0', '1.3.0'))).toMatch(/node 1 runs 1\.2\.9/);
    expect(mismatch(node(1, '1.2.9', '1.2.9'), node(2, '1.4.0', '1.0.0'))).toBeUndefined();
  });

  it('names both versions and the step', () => {
    const first = { ...node(1, '0.1.0', '0'), maxEntryBytes: 0 };
    for (const old of [first, node(1, '0.20.0', '0')])
      expect(mismatch(old, node(2, '0.22.0', '0.21.0'))).toBe(
        `node 2 runs version 0.22.0, which is compatible with 0.21.0 and later; node 1 runs ${old.softwareVersion}: stop all members, install, and start them`,
      );
  });

  it('refuses the first transport, even if its program names no version', () => {
    expect(mismatch({ ...node(1, '', ''), maxEntryBytes: 0 }, node(2, '', ''))).toBe(
      'node 2 is compatible with raft-grpc 0.21 and later; node 1 runs raft-grpc 0.1: stop all members, install, and start them',
    );
  });

  it('accepts a node without a version', () => {
    expect(mismatch(node(1, '', ''), node(2, '1.4.0', '1.3.0'))).toBeUndefined();
  });

  it('requires a common version of the protocol', () => {
    expect(mismatch(node(1, '', '', [1, 2]), node(2, '', '', [2, 3]))).toBeUndefined();
    expect(mismatch(node(1, '', '', [0, 1]), node(2, '', '', [1, 2]))).toBeUndefined();
    expect(mismatch(node(1, '', '', [1, 1]), node(2, '', '', [2, 3]))).toMatch(
      'node 1 supports version 1 of the Raft protocol, and node 2 supports versions 2 to 3',
    );
  });

  it('compares numbers, not text', () => {
    expect(compareVersions('1.10.0', '1.9.9')).toBeGreaterThan(0);
    expect(compareVersions('1.2', '1.2.0')).toBe(0);
    expect(compareVersions('1.2.0-rc.1', '1.2.0')).toBe(0);
    expect(compareVersions('unknown', '1.2.0')).toBeUndefined();
  });
});
