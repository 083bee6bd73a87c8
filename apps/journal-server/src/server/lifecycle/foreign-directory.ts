/** Recognizes data directories of other programs, so that a server never writes into them. */
import { join, resolve } from 'node:path';
import { findRustJournal, listIfThere } from '@pact-journal/journal-backup/internal/rust-journal';
import type { Logger } from './log.ts';
import { ServerError } from './errors.ts';

/** Files by which other programs can be recognized. */
const PROGRAMS: readonly (readonly [string, string])[] = [
  ['member/wal', 'etcd'],
  ['raft/raft.db', 'Consul, Nomad or Vault'],
  ['PG_VERSION', 'PostgreSQL'],
  ['ibdata1', 'MySQL or MariaDB'],
  ['WiredTiger', 'MongoDB'],
];

/** What a directory can contain although no member has used it yet. */
const USUAL =
  /^(\..*|lost\+found|index|local|purged|secret-keys|raft|raft\.unused(-\d+)?|removed\.json|start-over)$/u;

/**
 * Throws `refused` if another program has its data in this directory. The message names the program. Changes nothing.
 * With `log`, warns about other files in a directory that no member has used yet.
 */
export async function refuseForeignDirectory(dataDir: string, log?: Logger): Promise<void> {
  const items = await listIfThere(dataDir);
  const raft = items.includes('raft') ? await listIfThere(join(dataDir, 'raft')) : [];
  if (raft.includes('identity.json')) return;
  const path = resolve(dataDir);
  if ((await findRustJournal(dataDir)) !== undefined) {
    const old = `${path}.rust`;
    throw new ServerError(
      'refused',
      `${path} contains the data of the Rust journal and was not changed. To take it over, stop that journal and run: ` +
        `mv ${path} ${old} && pact-journal import ${old} --data-dir ${path}`,
    );
  }
  for (const [file, program] of PROGRAMS) {
    const [folder = '', name] = file.split('/');
    const isThere =
      name === undefined ? items.includes(folder) : (await listIfThere(join(dataDir, folder))).includes(name);
    if (isThere)
      throw new ServerError(
        'refused',
        `${path} contains the data of ${program} and was not changed: use another data directory`,
      );
  }
  const others = items.filter((name) => !USUAL.test(name));
  if (others.length > 0 && raft.length === 0)
    log?.warn(
      { files: others.slice(0, 10) },
      `${path} also contains files of other programs: use a separate data directory`,
    );
}
