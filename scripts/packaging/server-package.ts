/** The package `pact-journal`, for the management nodes. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { command, root, workspaceEnv } from '../lib/workspace.mjs';
import type { SystemPackage } from './system-package.ts';

/** Fills the new folder `files` from the files of a release in `tree`. */
export function stageServer(tree: string, files: string, version: string): SystemPackage {
  command(join(tree, 'install.sh'), ['--files'], { env: workspaceEnv({ DESTDIR: files }) });
  cpSync(join(root, 'LICENSE'), join(files, 'usr/share/doc/pact-journal/copyright'));
  return {
    name: 'pact-journal',
    version,
    summary: 'replicated configuration journal for HPC management nodes',
    architecture: process.arch === 'arm64' ? 'arm64' : 'x64',
    files,
    configFile: '/etc/pact/journal.toml',
    // The libraries of the bundled Node, and useradd.
    requires: {
      deb: ['libc6 (>= 2.28)', 'libstdc++6 (>= 6)', 'libgcc-s1 | libgcc1', 'passwd'],
      rpm: [
        'glibc >= 2.28',
        'libstdc++.so.6()(64bit)',
        'libgcc_s.so.1()(64bit)',
        'coreutils',
        '/usr/sbin/useradd',
      ],
    },
    suggests: [],
    hooks: {
      afterInstall: '/usr/lib/pact-journal/install.sh --configure',
      beforeRemove: '/usr/lib/pact-journal/install.sh --stop',
      afterRemove: `[ ! -d /run/systemd/system ] || systemctl daemon-reload
echo "The journal's data is still in /var/lib/pact/journal."`,
    },
  };
}
