/** The programs that bring the same files into the same folder of the container. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PACT_NODE } from './container.ts';

/** Contents by their paths below {@link TARGET}. */
export type Files = ReadonlyMap<string, string>;

/** Lines of bash. `compare` changes nothing, and prints the files that differ. */
export interface Contender {
  readonly name: string;
  /** Removes what the program remembers of earlier runs. */
  readonly reset: string;
  readonly apply: string;
  readonly compare: string;
}

export const TARGET = '/srv/bench';
export const CHANGED = 'd0/f0.conf';
const FILES_PER_FOLDER = 100;

const RSYNC = `node -e '' && rsync --recursive --perms --owner --group --checksum /bench/source/ ${TARGET}`;
/** The peers look for the metadata services of clouds, so they get no network. */
const OFFLINE = 'unshare --net';
/** Without reports, stored catalogs and facts, which these files do not need. */
const PUPPET = `${OFFLINE} puppet apply /bench/site.pp --color=false --no-report --catalog_cache_terminus= --facts_terminus=memory --vardir=/bench/puppet --certname=bench`;
const CF_AGENT = `${OFFLINE} cf-agent --no-lock --file /bench/site.cf`;

export const OURS: Contender = {
  name: 'pact-node',
  reset: 'rm -rf /etc/pact /run/pact-node && cp -r /bench/applying/etc/pact /etc',
  apply: `${PACT_NODE} apply`,
  compare: `${PACT_NODE} diff; [ $? -le 1 ]`,
};

export const BASELINE: Contender = {
  name: 'node + rsync',
  reset: ':',
  apply: RSYNC,
  compare: `${RSYNC} --dry-run --itemize-changes`,
};

export const PEERS: readonly Contender[] = [
  {
    name: 'puppet apply',
    reset: 'rm -rf /bench/puppet',
    apply: `${PUPPET} --log_level=warning`,
    compare: `${PUPPET} --noop`,
  },
  {
    name: 'cf-agent',
    reset: 'rm -rf /var/lib/cfengine3/state/*',
    apply: CF_AGENT,
    compare: `${CF_AGENT} --dry-run`,
  },
];

/** Returns different files of about 200 bytes. Only {@link CHANGED} depends on the version. */
export function filesOf(count: number, version: number): Files {
  return new Map(
    Array.from({ length: count }, (_, at) => [
      `d${Math.floor(at / FILES_PER_FOLDER)}/f${at}.conf`,
      `setting_${at} = ${at === 0 ? version : at}\n`.repeat(12),
    ]),
  );
}

/** The virtual cluster has one node with the same name. */
export function siteOf(name: string, files: Files): string {
  const lines = Array.from(
    files,
    ([path, text]) => `files."${TARGET}/${path}" = { content = ${JSON.stringify(text)} }\n`,
  );
  return `[vclusters.${name}]\nnodes = "${name}"\n${lines.join('')}`;
}

/** One promise for the whole tree, without backups, instead of one promise per file. */
const POLICY = `body common control { bundlesequence => { "main" }; }
body copy_from source { source => "/bench/source"; compare => "digest"; copy_backup => "false"; preserve => "true"; }
body depth_search all { depth => "inf"; }
bundle agent main { files: "${TARGET}/." copy_from => source, depth_search => all; }
`;

/** Writes the input of rsync and the peers. `only`: the one file that differs from the last call. */
export function declare(folder: string, files: Files, only?: string): void {
  const source = join(folder, 'source');
  if (only === undefined) rmSync(source, { recursive: true, force: true });
  for (const path of only === undefined ? files.keys() : [only]) {
    mkdirSync(dirname(join(source, path)), { recursive: true });
    writeFileSync(join(source, path), files.get(path) ?? '');
  }
  const folders = new Set([TARGET, ...Array.from(files.keys(), (path) => dirname(join(TARGET, path)))]);
  const manifest = [
    "File { owner => 0, group => 0, mode => '0644', backup => false, selinux_ignore_defaults => true }",
    ...Array.from(folders, (path) => `file { '${path}': ensure => directory }`),
    ...Array.from(files, ([path, text]) => `file { '${TARGET}/${path}': content => '${text}' }`),
  ];
  writeFileSync(join(folder, 'site.pp'), manifest.join('\n'));
  writeFileSync(join(folder, 'site.cf'), POLICY);
}

/** Writes the settings and the certificate of a node below `root`. */
export function writeIdentity(root: string, certs: string, node: string, port: number): void {
  const folder = join(root, 'etc/pact');
  cpSync(join(certs, 'server-ca.pem'), join(folder, 'server-ca.pem'));
  for (const type of ['pem', 'key'])
    cpSync(join(certs, `node-${node}/client.${type}`), join(folder, `node.${type}`));
  writeFileSync(join(folder, 'node.conf'), `MEMBERS="127.0.0.1:${port}"\n`);
}
