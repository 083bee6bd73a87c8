/**
 * Checks that the packages depend on each other in the exact version. They use entry points below `internal/` and members
 * with `@internal`, which a patch release may change.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './lib/workspace.mjs';
import { PUBLISHED } from './publish/stage.mjs';

const KINDS = ['dependencies', 'optionalDependencies', 'peerDependencies'] as const;
type Manifest = Partial<Record<(typeof KINDS)[number], Record<string, string>>>;

for (const file of PUBLISHED.map((folder) => join(folder, 'package.json'))) {
  const manifest = JSON.parse(readFileSync(join(root, file), 'utf8')) as Manifest;
  for (const [name, range] of KINDS.flatMap((kind) => Object.entries(manifest[kind] ?? {}))) {
    if (!name.startsWith('@pact-journal/') || range === 'workspace:*') continue;
    console.error(
      `${file}: ${name} has the range ${range}: write workspace:*, which publishes the exact version`,
    );
    process.exitCode = 1;
  }
}
