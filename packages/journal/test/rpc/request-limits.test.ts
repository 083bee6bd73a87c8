/** Tests the limits on the items of a request, which apply before it is decoded. */
import { status } from '@grpc/grpc-js';
import { config, journal, policy } from '@pact-journal/journal-proto';
import { describe, expect, it } from 'vitest';
import {
  LARGE_REQUEST_BYTES_MAX,
  requestBytesMax,
  SMALL_REQUEST_BYTES_MAX,
} from '../../src/rpc/request-limits.ts';
import { decoded } from '../../src/rpc/rpc.ts';
import { methods as policyMethods } from '../../src/services/policy-service.ts';
import { methods as configMethods } from '../../src/entries/config-service.ts';

const { evaluate, updatePolicy } = policyMethods;
const CONFIGURED = 16 * 1024 * 1024;

/** Returns an encoded request with `count` empty mounts of 2 bytes each. */
function emptyMounts(count: number): Buffer {
  const question = { action: 'commit', command: undefined, author: undefined, scope: undefined };
  const known = evaluate.requestSerialize({ ...question, proposedChange: undefined });
  const change = Buffer.alloc(2 * count).fill(Buffer.from([0x0a, 0]));
  const length = [0, 7, 14, 21].map((bits) => ((change.length >> bits) & 127) | (bits < 21 ? 128 : 0));
  return Buffer.concat([known, Buffer.from([0x22, ...length]), change]);
}

describe('a request', () => {
  it('is refused before decoding if it has too many items', () => {
    const many = emptyMounts(2_000_000);
    expect(() => decoded(evaluate, many)).toThrow(
      expect.objectContaining({ code: status.RESOURCE_EXHAUSTED }),
    );
    expect(decoded(evaluate, emptyMounts(1_000)).proposedChange?.mounts).toHaveLength(1_000);
  });

  it('can have as many items as the largest valid entry', () => {
    const action = config.DeltaAction.ADD;
    const kernel = Array.from({ length: 68_000 }, (_, at) => ({
      key: String(at),
      action,
      declaredValue: '1',
    }));
    const { appendEntry } = configMethods;
    const bytes = appendEntry.requestSerialize(
      journal.AppendEntryRequest.fromPartial({ entry: { stateDelta: { kernel } } }),
    );
    expect(decoded(appendEntry, bytes).entry?.stateDelta?.kernel).toHaveLength(68_000);
  });

  it('has limits that depend on its method', () => {
    const text = 'x'.repeat(10);
    const execWhitelist = Array.from({ length: 60_000 }, () => text);
    const large = policy.UpdatePolicyRequest.fromPartial({ policy: { execWhitelist } });
    expect(() => decoded(updatePolicy, updatePolicy.requestSerialize(large))).toThrow('too many items');
    const { appendEntry, getEntry } = configMethods;
    expect(requestBytesMax(appendEntry, CONFIGURED)).toBe(CONFIGURED);
    expect(requestBytesMax(evaluate, CONFIGURED)).toBe(LARGE_REQUEST_BYTES_MAX);
    expect(requestBytesMax(getEntry, CONFIGURED)).toBe(SMALL_REQUEST_BYTES_MAX);
    expect(requestBytesMax(getEntry, 1_000)).toBe(1_000);
  });
});
