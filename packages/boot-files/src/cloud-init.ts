import { ANY_VERSION } from '@pact-journal/journal-state/internal/items';
import { base64Lines } from './archive/base64.ts';
import { AFTER_PACKAGES, APPLY, APPLY_NETWORK, DELETE_ABSENT, UNPACK, USER_LINK } from './gen/cloud-init.ts';
import { networkOf } from './network/links.ts';
import { networkConfig } from './network/netplan.ts';
import type { ItemsByKey } from './system-file.ts';

/** The files of the data source NoCloud. All of them are JSON, which is valid YAML. */
export interface CloudInit {
  readonly metaData: string;
  readonly userData: string;
  /** Undefined if no interface has declared addresses. cloud-init then configures the network as usual. */
  readonly networkConfig: string | undefined;
}

/** `userData` wraps the node's tar.gz. Other nodes share most of its pieces. */
export interface CloudInitFiles extends Omit<CloudInit, 'userData'> {
  userData(archive: readonly Uint8Array[]): readonly Uint8Array[];
}

export interface CloudInitInput {
  readonly nodeId: string;
  readonly packages: ItemsByKey;
  readonly network: ItemsByKey;
}

/** The line of the archive, in JSON. No declared text comes before it. */
const ARCHIVE_MARK = '<archive>\\n';

/** Writes the files for cloud-init: see its documentation of NoCloud, and of network configuration version 2. */
export function cloudInit({ nodeId, packages, network }: CloudInitInput): CloudInitFiles {
  const interfaces = networkOf(network).links;
  const apply = interfaces.length === 0 ? [APPLY] : [APPLY_NETWORK, APPLY];
  const user = {
    // The archive contains it. cloud-init would replace a declared name, and cut a long one at its first dot.
    preserve_hostname: true,
    bootcmd: [script([USER_LINK, UNPACK, DELETE_ABSENT, ...apply])],
    ...(packages.size === 0
      ? {}
      : {
          packages: [...packages].map(([name, { value }]) =>
            value && value !== ANY_VERSION ? [name, value] : name,
          ),
          runcmd: [script([AFTER_PACKAGES])],
        }),
  };
  return {
    metaData: json({ 'instance-id': nodeId, 'local-hostname': nodeId }),
    userData: (archive) => {
      const text = `#cloud-config\n${json(user)}`;
      const at = text.indexOf(ARCHIVE_MARK);
      const [before, after] = [text.slice(0, at), text.slice(at + ARCHIVE_MARK.length)];
      return [Buffer.from(before), ...base64Lines(archive), Buffer.from(after)];
    },
    networkConfig: interfaces.length === 0 ? undefined : json(networkConfig(interfaces)),
  };
}

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

const script = (commands: readonly string[]): string => `${commands.join('\n')}\n`;
