/** Compares a served overlay with its checksum and with the declared configuration. */
import { createHash } from 'node:crypto';
import { canonicalJson, DELTA_KINDS, type DeltaItem, type EntrySeq } from '@pact-journal/journal-state';
import { decodeOverlay } from './boot.ts';
import { CliError } from '../errors.ts';
import type { JournalClient } from '@pact-journal/journal-client';

export interface VerifiedOverlay {
  readonly vcluster_id: string;
  readonly version: number;
  readonly checksum: string;
  /** Number of keys of all kinds. */
  readonly keys: number;
  readonly verified: true;
}

/** Throws `damaged` if the overlay differs from the declared configuration of its version. */
export async function verifyOverlay(journal: JournalClient, vclusterId: string): Promise<VerifiedOverlay> {
  const overlay = await journal.overlay(vclusterId);
  const actual = `sha256:${createHash('sha256').update(overlay.data).digest('hex')}`;
  if (actual !== overlay.checksum) {
    throw new CliError(
      'damaged',
      `overlay of ${vclusterId}: the checksum is ${actual}, but the server announced ${overlay.checksum}`,
    );
  }
  const content = decodeOverlay(overlay.data);
  const served = new Map(
    DELTA_KINDS.flatMap((kind) => content[kind].map((item) => [nameOf(kind, item.key), textOf(item)])),
  );
  let keys = 0;
  for await (const item of journal.effectiveConfig({ VCluster: vclusterId }, overlay.version as EntrySeq)) {
    keys += 1;
    const name = nameOf(item.kind, item.key);
    const text = served.get(name);
    if (text === undefined) throw damaged(vclusterId, overlay.version, `${name} is missing`);
    if (text !== textOf(item))
      throw damaged(vclusterId, overlay.version, `${name} is ${text}, but declared as ${textOf(item)}`);
    served.delete(name);
  }
  const [extra] = served.keys();
  if (extra !== undefined) throw damaged(vclusterId, overlay.version, `${extra} is not declared`);
  return {
    vcluster_id: vclusterId,
    version: overlay.version,
    checksum: overlay.checksum,
    keys,
    verified: true,
  };
}

function nameOf(kind: string, key: string): string {
  return `${kind} ${key}`;
}

/** Returns value and spec of a key as comparable text. */
function textOf({ value, spec }: Pick<DeltaItem, 'value' | 'spec'>): string {
  return canonicalJson({ value, ...(spec === undefined ? {} : { spec }) });
}

function damaged(vclusterId: string, version: number, what: string): CliError {
  return new CliError(
    'damaged',
    `overlay of ${vclusterId} at ${String(version)}: ${what}: rebuild it with "pact-journal overlay rebuild ${vclusterId}"`,
  );
}
