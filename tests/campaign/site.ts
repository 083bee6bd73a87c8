/** The site of `init` for one machine that is both controller and compute node, with some users and a service. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { TestPackage } from '../support/packages.ts';

/** The contents of its files, by their relative paths. Each character is one byte. */
export type Site = Readonly<Record<string, string>>;

export interface Change {
  readonly title: string;
  readonly site: Site;
  readonly needsReboot?: boolean;
  /** The same change without the journal: a shell command that changes one path, and the units to restart. */
  readonly byHand?: { readonly path: string; readonly script: string; readonly restart: readonly string[] };
}

export const NODE = 'cpu001';
export const SITE_FILE = 'site.toml';
/** Below this line, the site describes the machine. */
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

const MACHINE_TABLES = `${MACHINE}
[vclusters.compute]
policy.record_sessions = true
nodes = "${NODE}"

[groups.controller]
nodes = "${NODE}"

[groups.cpu]
nodes = "${NODE}"
variables = { hardware = "CPUs=8", switch = "leaf1" }
services.exporter = "enabled"
files."/etc/systemd/system/exporter.service" = { source = "files/exporter.service", restart = "exporter" }
`;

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

/** Adds a declaration of the node, which overrides the wider scopes. */
export function declared(site: Site, kind: string, key: string, fields: object): Site {
  const lines = Object.entries(fields).map(([name, value]) => `${name} = ${JSON.stringify(value)}`);
  return appended(site, SITE_FILE, [`[nodes.${NODE}.${kind}.${JSON.stringify(key)}]`, ...lines].join('\n'));
}

/** Adapts the folder that `init` has written. `key` lets in root, the administrator ada, and the users alice and bob. */
export function standingSite(folder: string, key: string): Site {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const users = `[global.users]
ada = { uid = 2001, groups = ["sudo"], shell = "/bin/bash", ssh_keys = ["${key}"] }
alice = { uid = 2002, shell = "/bin/bash", ssh_keys = ["${key}"] }
bob = { uid = 2003, groups = ["sudo"], shell = "/bin/bash", ssh_keys = ["${key}"] }`;
  const sudo = '[global.files]\n"/etc/sudoers.d/admins" = { source = "files/sudoers", mode = "0440" }';
  let site: Site = {
    ...Object.fromEntries(files.map((path) => [relative(folder, path), readFileSync(path, 'latin1')])),
    'files/sudoers': '%sudo ALL=(ALL:ALL) NOPASSWD: ALL\n',
    'files/exporter.service': listener(7000),
  };
  site = edited(edited(site, SITE_FILE, '[global.users]', users), SITE_FILE, '[global.files]', sudo);
  site = edited(site, SITE_FILE, new RegExp(`${MACHINE}[^]*`, 'u'), MACHINE_TABLES);
  site = appended(site, 'files/authorized_keys', key);
  // A container has no cgroups for jobs, and this machine can have fewer CPUs.
  const slurm = 'ProctrackType=proctrack/linuxproc\nSlurmdParameters=config_overrides';
  return appended(site, 'files/slurm.liquid', slurm);
}
