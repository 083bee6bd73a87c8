import { ID_SIZE_BYTES_MAX } from '@pact-journal/journal-state';
import { BootStreamError } from '../errors.ts';
import { KNOWN_OVERLAY_KEY, MIN_SEQUENCE_KEY, NODE_DELTA_KEY } from '../metadata.ts';
import { isRustAgent } from './rust-agent.ts';

/** Throws `invalidRequest` if an ID is too long or contains control characters. An empty ID is valid. */
export function checkId(id: string, field: string): void {
  // A code unit has at most 3 bytes in UTF-8, so short IDs need not be measured.
  const tooLong =
    id.length > ID_SIZE_BYTES_MAX ||
    (id.length * 3 > ID_SIZE_BYTES_MAX && Buffer.byteLength(id) > ID_SIZE_BYTES_MAX);
  if (tooLong) {
    throw new BootStreamError(
      'invalidRequest',
      `${field} has more than ${ID_SIZE_BYTES_MAX} bytes of UTF-8: ${JSON.stringify(`${id.slice(0, 32)}...`)}`,
    );
  }
  for (let index = 0; index < id.length; index += 1) {
    const unit = id.charCodeAt(index);
    if (unit >= 0x20 && unit !== 0x7f) continue;
    throw new BootStreamError('invalidRequest', `${field} has a control character: ${JSON.stringify(id)}`);
  }
}

/** The metadata of a boot request. */
export interface BootConditions {
  /** The client is the Rust agent. @internal */
  readonly isAgent?: boolean;
  /** Throws if the caller has lost its permission. Called after each wait of the boot. @internal */
  readonly authorize?: () => void;
  /** The state must contain this sequence. Undefined if any state is enough. */
  readonly minSequence: number | undefined;
  /** The checksum of the overlay that the client already has. Undefined if it has none. */
  readonly knownOverlay: string | undefined;
  /** True if the client applies the node delta itself. */
  readonly appliesDelta: boolean;
}

/** Reads the metadata of a boot request. Throws `invalidRequest` if it is malformed. */
export function parseConditions(header: (name: string) => string | undefined): BootConditions {
  return {
    minSequence: parseMinSequence(header(MIN_SEQUENCE_KEY)),
    knownOverlay: header(KNOWN_OVERLAY_KEY),
    appliesDelta: header(NODE_DELTA_KEY) === 'separate',
    isAgent: isRustAgent(header('user-agent')),
  };
}

function parseMinSequence(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const sequence = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(sequence)) return sequence;
  throw new BootStreamError(
    'invalidRequest',
    `x-pact-min-sequence must be a decimal sequence number, not ${JSON.stringify(text.slice(0, 40))}`,
  );
}
