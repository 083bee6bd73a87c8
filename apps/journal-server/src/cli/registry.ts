/** The commands that need the server's code or a member's machine. */
import type { ServerCommands } from '@pact-journal/journal-cli/internal/program';

export const SERVER_COMMANDS: ServerCommands = {
  serve: () => import('./commands/server/serve.ts'),
  dev: () => import('./commands/server/dev.ts'),
  'dev-node': () => import('./commands/server/dev-node.ts'),
  config: () => import('./commands/server/config.ts'),
  certs: () => import('./commands/server/certs.ts'),
  doctor: () => import('./commands/cluster/doctor.ts'),
  backup: () => import('./commands/cluster/backup.ts'),
  restore: () => import('./commands/cluster/restore.ts'),
  'start-over': () => import('./commands/cluster/start-over.ts'),
  import: () => import('./commands/cluster/import.ts'),
  wal: () => import('./commands/cluster/wal.ts'),
  verify: () => import('./verification/stored.ts'),
};
