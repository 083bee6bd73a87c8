/** Divides the files of the suite `system-slow` among the turns of CI. */
import { turnOf } from '../../tests/support/scheduled.ts';

/** Each turn needs a file of `system-slow`. A file without a row gets the turn of its name, so a new one moves no other. */
const TURNS_OF_FILES: Readonly<Record<string, readonly number[]>> = {
  'apps/journal-server/test/backup/repairs.test.ts': [0, 11],
  'apps/journal-server/test/cli/configuration-page.test.ts': [1, 12],
  'apps/journal-server/test/console/demo.test.ts': [2, 13],
  'apps/journal-server/test/deploy/procedures.test.ts': [3, 14],
  'apps/journal-server/test/server/raft/reset-connections.test.ts': [4, 15],
  'apps/journal-server/test/telemetry/provoked-alerts.test.ts': [5],
  'apps/journal-server/test/telemetry/reverted-site.test.ts': [6],
  'packages/raft-core/test/sim/mutants.test.ts': [7],
  'packages/rpc-server/test/through-workers.test.ts': [8],
  'packages/site-config/test/random-sites.test.ts': [9],
  'scripts/test/suites.test.ts': [10],
};

/** Returns the files of a turn, and those that have changed. */
export function shareOf(files: readonly string[], turn: number, changed: readonly string[]): string[] {
  return files.filter(
    (file) => (TURNS_OF_FILES[file] ?? [turnOf(file)]).includes(turn) || changed.includes(file),
  );
}
