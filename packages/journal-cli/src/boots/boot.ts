/** Boots like a compute node, and writes the received configuration. */
import { join } from 'node:path';
import {
  BootClient,
  decompressBounded,
  parseOverlay,
  RAW_SIZE_BYTES_MAX,
  type NodeConfig,
} from '@pact-journal/boot-stream';
import { DELTA_KINDS, type VClusterPolicy } from '@pact-journal/journal-state';
import { makeDirectory, reasonOf, replaceFile } from '@pact-journal/utilities/internal/system';
import { channelOf } from '../connection/channel.ts';
import { bootEndpoints, type CliContext } from '../context.ts';
import { CliError } from '../errors.ts';

/** Decompresses and parses an overlay. Throws if it is damaged or too large. */
export function decodeOverlay(data: Uint8Array): ReturnType<typeof parseOverlay> {
  return parseOverlay(decompressBounded(data, RAW_SIZE_BYTES_MAX));
}

/** What `boot --json` prints. */
export interface BootReport {
  readonly node_id: string;
  readonly vcluster_id: string;
  /** Sequence of the overlay. */
  readonly base_version: number;
  /** Latest sequence of the node's own scope, or 0 if there is none. */
  readonly node_version: number;
  readonly overlay_checksum: string;
  readonly overlay_size_bytes: number;
  readonly delta_size_bytes: number;
  readonly duration_ms: number;
  readonly policy: VClusterPolicy;
  readonly config: NodeConfig;
}

export interface BootRequest {
  readonly nodeId: string;
  /** The default is the virtual cluster that the node is assigned to. */
  readonly vclusterId: string | undefined;
  /** Waits until the server has this entry. */
  readonly minSequence: number | undefined;
}

/** Streams the overlay and the delta, verifies them, and applies the delta. */
export async function bootNode(context: CliContext, request: BootRequest): Promise<BootReport> {
  const endpoints = bootEndpoints(context.globals);
  const { token, ...channel } = await channelOf(context);
  const client = new BootClient({ endpoints, ...channel, ...(token && { token: await token() }) });
  try {
    const boot = await client.boot({
      nodeId: request.nodeId,
      ...(request.vclusterId === undefined ? {} : { vclusterId: request.vclusterId }),
      ...(request.minSequence === undefined ? {} : { minSequence: request.minSequence }),
    });
    return {
      node_id: boot.nodeId,
      vcluster_id: boot.vclusterId,
      base_version: boot.baseVersion,
      node_version: boot.nodeVersion,
      overlay_checksum: boot.overlayChecksum,
      overlay_size_bytes: boot.overlaySizeBytes,
      delta_size_bytes: boot.deltaSizeBytes,
      duration_ms: Number(boot.durationMs.toFixed(2)),
      policy: boot.policy,
      config: boot.config,
    };
  } finally {
    client.close();
  }
}

/** Writes one file per kind, and `boot.json` last. If it exists, the other files are complete. */
export async function writeBoot(folder: string, report: BootReport): Promise<void> {
  const { config, ...summary } = report;
  const json = (content: unknown): string => `${JSON.stringify(content, null, 2)}\n`;
  try {
    await makeDirectory(folder);
    for (const kind of DELTA_KINDS) await replaceFile(join(folder, `${kind}.json`), json(config[kind]));
    await replaceFile(join(folder, 'boot.json'), json(summary));
  } catch (error) {
    const reason = reasonOf(error);
    throw new CliError('failed', `cannot write the configuration to ${folder}: ${reason}`, { cause: error });
  }
}
