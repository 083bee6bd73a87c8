/** Bugs that releases have had. `--plant NAME` takes the fix out of the bundle, and the run must then fail. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';

type Edit = readonly [path: string, fixed: string, broken: string];

const SERVER = 'apps/journal-server/src/server';
const FLEET = 'packages/fleet/src';

export const PLANTS: Readonly<Record<string, readonly Edit[]>> = {
  // A new content makes a secret file public.
  'public-secret': [
    [
      'packages/journal-cli/src/input/kept-secrets.ts',
      'if (contents.size === 0) return [];',
      'if (true) return [];',
    ],
    [
      'packages/journal/src/writes/secrecy-guard.ts',
      'if (state.secrets.count === 0) return [];',
      'if (true) return [];',
    ],
  ],
  // One person changes what a global template shows on a protected node.
  'template-approval': [
    ['packages/journal-state/src/policy/reach.ts', 'policies.twoPersons.size === 0', 'true'],
  ],
  // A new restore point reuses a damaged chunk.
  'reused-chunk': [
    [
      'packages/journal-backup/src/export/snapshot-upload.ts',
      'await isChunkIntact(repository, chunk)',
      'true',
    ],
    [`${SERVER}/data-protection/backup-guard.ts`, 'await scrubBackup(', 'if (false) await scrubBackup('],
  ],
  // The entry of a failed rollout has the output of the nodes.
  'rollout-output': [
    [
      `${FLEET}/rollouts/failure-outputs.ts`,
      'failures.every(({ output }) => summaryOf(output) === output)',
      'true',
    ],
  ],
  // After a revocation, sound snapshots count as damaged.
  'revoked-verify': [['packages/journal-state/src/snapshot/replay.ts', 'names|revoked|usage', 'names|usage']],
  // After a restore, a node keeps a lost entry if a new one gets its number.
  'reused-number': [[`${FLEET}/delivery/node-view.ts`, "hash('sha256', groupId)", "hash('sha256', '')"]],
  // Only a revert or an expiry keeps a removal of access open.
  'forgotten-removal': [
    [
      'packages/journal-state/src/query/changes/open-removals.ts',
      "course.state === 'requested'",
      "!['reverted', 'expired'].includes(course.state)",
    ],
  ],
  // A lagging member confirms a report and drops it.
  'dropped-report': [
    [`${FLEET}/reports/nodes/report-queue.ts`, 'await lag.catchUp().catch(() => this.#hold());', ''],
  ],
};

/** Returns the edited sources by their absolute paths. Throws if a plant no longer fits. */
export function plantedSources(name: string): Record<string, string> {
  const sources: Record<string, string> = {};
  for (const [file, fixed, broken] of PLANTS[name] ?? []) {
    const path = join(root, file);
    const parts = (sources[path] ?? readFileSync(path, 'utf8')).split(fixed);
    if (parts.length !== 2) throw new Error(`${file} must contain "${fixed}" once: update the plant ${name}`);
    sources[path] = parts.join(broken);
  }
  return sources;
}
