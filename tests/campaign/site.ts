/** The site of `init` for a controller, a login node and four compute nodes, with what most HPC sites add to it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { assertKeepsPolicy } from '../cluster/site-policy.ts';
import type { TestPackage } from '../support/packages.ts';
import { fullName, type NodeName } from './nodes.ts';
import { JOB_SETUP, slurmFiles } from './slurm-files.ts';

/** The contents of its files, by their relative paths. Each character is one byte. */
export type Site = Readonly<Record<string, string>>;

export interface Change {
  readonly title: string;
  readonly site: Site;
  readonly needsReboot?: boolean;
  /** The change is the update to this `PACKAGE=VERSION`, instead of the site. */
  readonly adopts?: string;
  readonly byHand?: ManualChange | undefined;
}

/** The same change of one path without the journal. */
export interface ManualChange {
  readonly nodes: readonly NodeName[];
  readonly path: string;
  /** A command that takes the path, or a function that returns the file's new text. */
  readonly action: string | ((text: string) => string);
  readonly restart: readonly string[];
}

export const SITE_FILE = 'site.toml';
/** Below this line, the site describes the machines. */
export const MACHINE = '# ---- Your machines';

export const listener = (port: number): string =>
  `[Service]\nExecStart=/usr/bin/rsync --daemon --no-detach --config=/dev/null --port=${port}\nSuccessExitStatus=20\n` +
  '[Install]\nWantedBy=multi-user.target\n';

/** The image has version 1 of this package. Version 2 works too, and version 3 breaks every job. */
export const LAUNCHER = 'site-launcher';

export const PACKAGES: readonly TestPackage[] = [
  ...['exit 0', 'umask 022', 'exit 1'].map((line, at) => ({
    name: LAUNCHER,
    version: String(at + 1),
    files: { [JOB_SETUP]: `#!/bin/sh\n${line}\n` },
  })),
  { name: 'site-tools', version: '1' },
  {
    name: 'site-agent',
    version: '1',
    files: {
      '/lib/systemd/system/site-agent.service': listener(7100),
      '/DEBIAN/postinst': '#!/bin/sh -e\nsystemctl daemon-reload\nsystemctl enable --now site-agent\n',
      '/DEBIAN/prerm': '#!/bin/sh -e\nsystemctl disable --now site-agent\n',
    },
  },
];

/** These tables describe storage, networks, kernels, GPUs and racks that the containers lack. */
const OTHER_HARDWARE = /^\[(?:.*\.(?:mounts|network|kernel)\b|groups\.(?:gpu|rack2)\])/u;

const CPU_GROUP = `variables.hardware = "CPUs=3"
files."/etc/slurm/cgroup.conf" = { content = "CgroupPlugin=disabled" }
services.exporter = "enabled"
files."/etc/systemd/system/exporter.service" = { source = "files/exporter.service", restart = "exporter" }`;

/** Replaces the example's machines with the containers. The policies stay as they are. */
function withContainers(text: string): string {
  const [own = '', machines = ''] = text.split(MACHINE);
  const tables = machines.split(/^(?=\[)/mu).filter((table) => !OTHER_HARDWARE.test(table));
  return (own + MACHINE + tables.join(''))
    .replaceAll(/^nodes = "cpu.*/gmu, `nodes = "${fullName('cpu[001-004]')}"`)
    .replaceAll(/\b(?:ctl|login)1(?=[",])/gu, fullName);
}

/** Replaces the first occurrence of a text in one file. */
export function edited(site: Site, file: string, from: string | RegExp, to: string): Site {
  const text = site[file] ?? '';
  if (text.replace(from, '\0') === text) throw new Error(`${file} has no ${String(from)}`);
  return { ...site, [file]: text.replace(from, () => to) };
}

export const appended = (site: Site, file: string, text: string): Site => ({
  ...site,
  [file]: `${site[file] ?? ''}${text}\n`,
});

/** Adds a declaration of one node, which overrides the wider scopes. */
export function declared(
  site: Site,
  kind: string,
  key: string,
  fields: object,
  node: NodeName = 'cpu001',
): Site {
  const lines = Object.entries(fields).map(([name, value]) => `${name} = ${JSON.stringify(value)}`);
  return appended(
    site,
    SITE_FILE,
    [`[nodes."${fullName(node)}".${kind}.${JSON.stringify(key)}]`, ...lines].join('\n'),
  );
}

const COMPUTE_FILES = `"/etc/pam.d/sshd" = { source = "files/pam-sshd" }
"/etc/security/access.conf" = { source = "files/access.conf" }
"/etc/slurm/prolog.sh" = { source = "files/prolog.sh", mode = "0755" }
"/etc/slurm/task-prolog.sh" = { source = "files/task-prolog.sh", mode = "0755" }
"/etc/slurm/epilog.sh" = { source = "files/epilog.sh", mode = "0755" }`;

/** Users need a job on a compute node, and administrators do not. Without cgroups, the module cannot find a user's newest job. */
const ADOPTION = 'account sufficient pam_slurm_adopt.so action_unknown=allow\naccount required pam_access.so';

/** Only this user's group may use the owner's partition. */
const OWNER = 'olga = { uid = 2005, groups = ["physics"], create_home = false }';

const GLOBAL_FILES = `"/etc/sudoers.d/admins" = { source = "files/sudoers", mode = "0440" }
"/etc/slurm/nodes.conf" = { source = "files/nodes.liquid", template = true, restart = ["slurmctld", "slurmd"] }
"/etc/slurm/partitions.conf" = { source = "files/partitions.liquid", template = true, restart = ["slurmctld", "slurmd"] }`;

/** Inserts lines below the first line `heading`. */
export const inserted = (site: Site, file: string, heading: string, lines: string): Site =>
  edited(site, file, `\n${heading}\n`, `\n${heading}\n${lines}\n`);

/**
 * Adapts the folder that `init` has written. `key` lets in root, and the administrators ada and bob. The ordinary user
 * alice keeps it in her home instead.
 */
export function standingSite(folder: string, image: string, key: string): Site {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const users = `ada = { uid = 2001, groups = ["sudo"], shell = "/bin/bash", create_home = false, ssh_keys = ["${key}"] }
alice = { uid = 2002, shell = "/bin/bash", create_home = false }
bob = { uid = 2003, groups = ["sudo"], shell = "/bin/bash", create_home = false, ssh_keys = ["${key}"] }
carol = { uid = 2004, create_home = false }`;
  const example = Object.fromEntries(
    files.map((path) => [relative(folder, path), readFileSync(path, 'latin1')]),
  );
  let site: Site = {
    ...example,
    ...slurmFiles(example),
    // The names of the nodes come from DNS.
    'files/hosts.liquid': '127.0.0.1 localhost\n::1 localhost\n10.0.3.200 license.{{ variables.domain }}\n',
    'files/sudoers': '%sudo ALL=(ALL:ALL) NOPASSWD: ALL\n',
    'files/exporter.service': listener(7000),
    'files/pam-sshd': readFileSync(join(image, 'etc/pam.d/sshd'), 'latin1'),
    'files/access.conf': '+:root (sudo):ALL\n-:ALL:ALL\n',
  };
  site = inserted(site, 'files/pam-sshd', '@include common-account', ADOPTION);
  site = inserted(site, SITE_FILE, '[global.users]', `${users}\n${OWNER}`);
  site = inserted(site, SITE_FILE, '[global.files]', GLOBAL_FILES);
  site = edited(
    site,
    SITE_FILE,
    '[global.files]',
    '[global.unix_groups]\nphysics = { gid = 2100 }\n\n[global.files]',
  );
  site = inserted(site, SITE_FILE, '[vclusters.compute.files]', COMPUTE_FILES);
  site = { ...site, [SITE_FILE]: withContainers(site[SITE_FILE] ?? '') };
  site = edited(site, SITE_FILE, 'variables.hardware = "CPUs=1"', CPU_GROUP);
  assertKeepsPolicy(site[SITE_FILE] ?? '');
  return appended(site, 'files/authorized_keys', key);
}
