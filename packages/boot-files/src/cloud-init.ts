import { base64Lines } from './archive/base64.ts';
import { DELETE_ABSENT } from './kinds/actions.ts';
import { HOSTNAME_PATH } from './kinds/hostname.ts';
import { PRESET_PATH } from './kinds/services.ts';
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

/** Only `userData` takes time, so it is computed when it is needed. Other nodes share most of its pieces. */
export interface CloudInitFiles extends Omit<CloudInit, 'userData'> {
  userData(): Promise<readonly Uint8Array[]>;
}

export interface CloudInitInput {
  readonly nodeId: string;
  /** Returns a tar, compressed with gzip. */
  readonly archive: () => Promise<readonly Uint8Array[]>;
  readonly packages: ItemsByKey;
  readonly network: ItemsByKey;
}

/** On a disk, there are still the generated files of the last boot. */
const DELETE_FORMER =
  'sed -n \'/^\\//p\' /etc/pact/generated* 2>/dev/null | while read -r file; do rm -f "$file"; done';

/** The boot has already planned to mount what the last configuration had. Without its file, the unit is no longer loaded. */
const NOTE_MOUNTS = `mounts=$(sed -En 's#^/etc/systemd/system/([^/]*\\.(mount|automount|swap))$#\\1#p' /etc/pact/generated* 2>/dev/null || true)`;
const STOP_FORMER_MOUNTS = [
  'printf \'%s\\n\' "$mounts" | while read -r unit; do',
  '  [ -z "$unit" ] || [ -n "$(systemctl show --value --property=FragmentPath -- "$unit")" ] || systemctl --no-block stop -- "$unit"',
  'done',
];

/** tar gives a new file the SELinux label of its folder, and a new folder can need another one. */
const RELABEL = [
  '[ ! -e /sys/fs/selinux/enforce ] || while IFS= read -r path; do',
  '  while [ -n "$path" ]; do printf \'/%s\\n\' "$path"; case $path in */*) path=${path%/*} ;; *) path= ;; esac; done',
  'done <"$unpacked" | sort -u | restorecon -iF -f -',
  'rm -f "$unpacked"',
];

/** The units that start another one, as properties of systemctl. */
const STARTED_BY = ['WantedBy', 'RequiredBy', 'BoundBy', 'UpheldBy', 'TriggeredBy'].join(',');

/**
 * The boot has planned to start all units that the image enables. This also cancels the start of those that are disabled
 * now. A unit that another one needs still starts.
 */
const STOP_DISABLED = [
  `sed -n "s/^disable //p" ${PRESET_PATH} 2>/dev/null | while read -r unit; do`,
  `  [ -n "$(systemctl show --value --property=${STARTED_BY} "$unit")" ] || systemctl --no-block stop "$unit" 2>/dev/null`,
  'done',
];

/**
 * Unpacks the archive, and makes the running system use it. A `bootcmd` runs before packages are installed and on every
 * boot. The services start later, because cloud-init itself is a part of the boot.
 */
const APPLY = [
  `hostname -F ${HOSTNAME_PATH} || true`,
  // One by one, because a unit that the image does not have would stop the others.
  `sed -n "s/^[a-z]* //p" ${PRESET_PATH} 2>/dev/null | while read -r unit; do systemctl --no-reload preset "$unit"; done`,
  'systemctl daemon-reload',
  ...STOP_FORMER_MOUNTS,
  ...STOP_DISABLED,
  'sysctl --quiet --system || true',
  '[ ! -e /etc/systemd/system/pact-owners.service ] || systemctl start pact-owners.service || true',
  'systemctl --no-block start swap.target local-fs.target remote-fs.target multi-user.target',
];

/** The network is up already, because the configuration came through it. Some versions never ask for `network-config`. */
const APPLY_NETWORK = [
  // D-Bus does not run yet, so `networkctl reload` would fail.
  'systemctl try-restart systemd-networkd',
  'if systemctl --quiet is-active NetworkManager; then',
  '  nmcli connection reload',
  '  for file in /etc/NetworkManager/system-connections/pact-*; do',
  '    ! grep -q "^autoconnect=false" "$file" || continue',
  '    name=${file##*/}; nmcli --wait 10 connection up "${name%.nmconnection}"',
  '  done',
  'fi',
];

/** Packages can create the owners of files, and bring the units of services. */
const AFTER_PACKAGES = [
  '[ ! -e /etc/systemd/system/pact-owners.service ] || systemctl start pact-owners.service',
  `sed -n "s/^enable //p" ${PRESET_PATH} 2>/dev/null | while read -r unit; do systemctl enable "$unit"; systemctl --no-block start "$unit"; done`,
];

/** The place of the archive. No declared text comes before it. */
const ARCHIVE_MARK = '<archive>';

/** Writes the files for cloud-init: see its documentation of NoCloud, and of network configuration version 2. */
export function cloudInit({ nodeId, archive, packages, network }: CloudInitInput): CloudInitFiles {
  const unpack = [
    'unpacked=$(mktemp)',
    `base64 -d <<'END' | tar -x -v -z -C / >"$unpacked"`,
    `${ARCHIVE_MARK}END`,
  ];
  const interfaces = networkOf(network).links;
  const apply = [...(interfaces.length === 0 ? [] : APPLY_NETWORK), ...APPLY];
  const user = {
    // The archive contains it. cloud-init would replace a declared name, and cut a long one at its first dot.
    preserve_hostname: true,
    bootcmd: [script([NOTE_MOUNTS, DELETE_FORMER, ...unpack, ...RELABEL, DELETE_ABSENT, ...apply])],
    ...(packages.size === 0
      ? {}
      : {
          packages: [...packages].map(([name, { value }]) => (value ? [name, value] : name)),
          runcmd: [script(AFTER_PACKAGES)],
        }),
  };
  return {
    metaData: json({ 'instance-id': nodeId, 'local-hostname': nodeId }),
    userData: async () => {
      const text = `#cloud-config\n${json(user)}`;
      const at = text.indexOf(ARCHIVE_MARK);
      const [before, after] = [text.slice(0, at), text.slice(at + ARCHIVE_MARK.length)];
      return [Buffer.from(before), ...base64Lines(await archive()), Buffer.from(after)];
    },
    networkConfig: interfaces.length === 0 ? undefined : json(networkConfig(interfaces)),
  };
}

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

const script = (commands: readonly string[]): string => `${commands.join('\n')}\n`;
