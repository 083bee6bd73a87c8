import { describeError, RaftError } from '../errors.ts';
import type { AsyncStateMachine } from '../interfaces.ts';
import { usingSnapshot } from '../storage/machine-snapshot.ts';

/** What members compare of a state. */
export interface MachineSummary {
  readonly digest: string;
  /** Only digests of the same kind are comparable, because a new version of a machine may change its format. */
  readonly kind: string;
  /** True if the digest comes from `stateDigest`. Otherwise equal states can have different digests. */
  readonly isCertain: boolean;
}

const SLICE_BYTES = 256 * 1024;
const RECORD_COST_BYTES = 256;
const encoder = new TextEncoder();

/** Summarizes the state at the time of the call, whatever the order of its records. Awaits `pause` between slices. */
export async function summarize(
  machine: AsyncStateMachine<unknown>,
  source: Pick<AsyncStateMachine<unknown>, 'snapshot'> = machine,
  pause?: () => Promise<void>,
): Promise<MachineSummary> {
  const own = ownDigest(machine);
  const isCertain = own !== undefined;
  const kind = `${isCertain ? 'digest' : 'records'} ${machine.machineVersion ?? 0}`;
  if (isCertain) return { kind, isCertain, digest: hash(encoder.encode(own)).join() };
  return await usingSnapshot(source.snapshot(), async (content) => {
    let [low, high, bytes] = [0, 0, 0];
    let formats = '';
    for (const section of content.sections) {
      formats += section.compared?.format ?? '';
      const key = hash(encoder.encode(section.key));
      for (const record of (section.compared ?? section).records()) {
        const [a, b] = hash(record, ...key);
        low = (low + a) | 0;
        high = (high + b) | 0;
        if ((bytes += record.length + RECORD_COST_BYTES) < SLICE_BYTES) continue;
        bytes = 0;
        await pause?.();
      }
    }
    return { kind: kind + formats, isCertain, digest: `${low},${high}` };
  });
}

export function differ(one: MachineSummary, other: MachineSummary): boolean {
  return one.kind === other.kind && one.digest !== other.digest;
}

/** Returns the answer of `stateDigest` if it is a string. Throws `stateMachineFailed`. */
export function ownDigest(machine: AsyncStateMachine<unknown>): string | undefined {
  try {
    const digest = typeof machine.stateDigest === 'function' && machine.stateDigest();
    return typeof digest === 'string' ? digest : undefined;
  } catch (error) {
    throw new RaftError('stateMachineFailed', `calling stateDigest: ${describeError(error)}`);
  }
}

/** Returns 64 bits. Not cryptographic, because members trust each other. A change needs a new `kind`. */
function hash(bytes: Uint8Array, a = 0x011c9dc5, b = 0x1747b28c): [number, number] {
  // Two more rounds spread the last byte.
  for (let at = 0; at < bytes.length + 2; at += 1) {
    const byte = at < bytes.length ? (bytes[at] ?? 0) : 256;
    a = Math.imul(a ^ byte, 0x85ebca6b);
    a ^= a >>> 13;
    b = Math.imul(b ^ byte, 0xc2b2ae35);
    b ^= b >>> 16;
  }
  return [a, b];
}
