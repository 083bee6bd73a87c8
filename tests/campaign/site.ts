/** The site of `init` for a controller, a login node and two compute nodes, with what most HPC sites add to it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { assertKeepsPolicy } from '../cluster/site-policy.ts';
import type { TestPackage } from '../support/packages.ts';

/** The contents of its files, by their relative paths. Each character is one byte. */
export type Site = Readonly<Record<string, string>>;

export interface Change {
  readonly title: string;
  readonly site: Site;
  readonly needsReboot?: boolean;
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

export const COMPUTE_NODES = ['cpu001', 'cpu002'] as const;
export const NODES = ['ctl1', 'login1', ...COMPUTE_NODES] as const;
export type NodeName = (typeof NODES)[number];
export const SITE_FILE = 'site.toml';
/** Below this line, the site describes the machines. */
export const MACHINE = '# ---- Your machines';

export const listener = (port: number): string =>
  `[Service]\nExecStart=/usr/bin/rsync --daemon --no-detach --config=/dev/null --port=${port}\nSuccessExitStatus=20\n` +
  '[Install]\nWantedBy=multi-user.target\n';

export const PACKAGES: readonly TestPackage[] = [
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

const CPU_GROUP = `variables.hardware = "CPUs=4"
files."/etc/slurm/cgroup.conf" = { content = "CgroupPlugin=disabled" }
services.exporter = "enabled"
files."/etc/systemd/system/exporter.service" = { source = "files/exporter.service", restart = "exporter" }`;

/** Replaces the example's machines with the containers. The policies stay as they are. */
function withContainers(text: string): string {
  const [own = '', machines = ''] = text.split(MACHINE);
  const tables = machines.split(/^(?=\[)/mu).filter((table) => !OTHER_HARDWARE.test(table));
  return (own + MACHINE + tables.join('')).replaceAll(/^nodes = "cpu.*/gmu, 'nodes = "cpu[001-002]"');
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
  return appended(site, SITE_FILE, [`[nodes.${node}.${kind}.${JSON.stringify(key)}]`, ...lines].join('\n'));
}

const COMPUTE_FILES = `"/etc/pam.d/sshd" = { source = "files/pam-sshd" }
"/etc/security/access.conf" = { source = "files/access.conf" }
"/etc/slurm/prolog.sh" = { source = "files/prolog.sh", mode = "0755" }
"/etc/slurm/epilog.sh" = { source = "files/epilog.sh", mode = "0755" }`;

/** Users need a job on a compute node, and administrators do not. Without cgroups, the module cannot find a user's newest job. */
const ADOPTION = 'account sufficient pam_slurm_adopt.so action_unknown=allow\naccount required pam_access.so';

const SLURM_SETTINGS = `Prolog=/etc/slurm/prolog.sh
Epilog=/etc/slurm/epilog.sh
PrologFlags=contain
# A container shares its memory and has no cgroups for jobs, and this machine can have fewer CPUs.
SelectTypeParameters=CR_Core
ProctrackType=proctrack/linuxproc
SlurmdParameters=config_overrides`;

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
  const sudo = '"/etc/sudoers.d/admins" = { source = "files/sudoers", mode = "0440" }';
  let site: Site = {
    ...Object.fromEntries(files.map((path) => [relative(folder, path), readFileSync(path, 'latin1')])),
    'files/sudoers': '%sudo ALL=(ALL:ALL) NOPASSWD: ALL\n',
    'files/exporter.service': listener(7000),
    'files/pam-sshd': readFileSync(join(image, 'etc/pam.d/sshd'), 'latin1'),
    'files/access.conf': '+:root (sudo):ALL\n-:ALL:ALL\n',
    'files/prolog.sh':
      '#!/bin/sh\nset -eu\ninstall -d -m 700 -o "$SLURM_JOB_UID" "/var/tmp/job-$SLURM_JOB_ID"\nlogger -t prolog "$SLURM_JOB_ID"\n',
    'files/epilog.sh':
      '#!/bin/sh\nset -eu\nrm -rf "/var/tmp/job-$SLURM_JOB_ID"\nlogger -t epilog "$SLURM_JOB_ID"\n',
  };
  site = inserted(site, 'files/pam-sshd', '@include common-account', ADOPTION);
  site = inserted(site, SITE_FILE, '[global.users]', users);
  site = inserted(site, SITE_FILE, '[global.files]', sudo);
  site = inserted(site, SITE_FILE, '[vclusters.compute.files]', COMPUTE_FILES);
  site = { ...site, [SITE_FILE]: withContainers(site[SITE_FILE] ?? '') };
  site = edited(site, SITE_FILE, 'variables.hardware = "CPUs=1"', CPU_GROUP);
  assertKeepsPolicy(site[SITE_FILE] ?? '');
  return appended(appended(site, 'files/authorized_keys', key), 'files/slurm.liquid', SLURM_SETTINGS);
}
