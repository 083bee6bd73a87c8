/** Builds the programs once for all seeds. Later edits of the sources do not reach a running campaign. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { runCommand } from '../../../packages/journal-cli/src/index.ts';
import { root } from '../../../scripts/lib/workspace.mjs';
import { plantedSources } from '../plants.ts';

export interface Programs {
  readonly server: string;
  readonly preload: string;
  readonly pactNode: string;
  /** Runs `pact-journal` in this process. */
  readonly command: typeof runCommand;
}

/** The modules that start a thread or a process, with its entry. From the sources, these take longer to start than the member. */
const HELPERS = {
  'apps/journal-server/src/server/index/history-index.ts': 'index-worker',
  'packages/journal-backup/src/store/file-helper.ts': 'file-helper-main',
  'packages/journal-state/src/node/restore-thread.ts': 'restore-worker',
  'packages/overlay-builder/src/compressor.ts': 'worker',
};

export async function buildPrograms(folder: string, plant: string | undefined): Promise<Programs> {
  const [server, preload, replaced] = [
    join(folder, 'server.mjs'),
    join(folder, 'machine.cjs'),
    join(folder, 'sources.json'),
  ];
  const sources = plant === undefined ? {} : plantedSources(plant);
  for (const [starter, entry] of Object.entries(HELPERS)) {
    const path = join(root, starter);
    const url = JSON.stringify(pathToFileURL(join(folder, `${basename(path, '.ts')}.mjs`)).href);
    sources[path] = readFileSync(path, 'utf8').replaceAll('import.meta.url', () => url);
    await build({
      entryPoints: [join(dirname(path), `${entry}.ts`)],
      outfile: join(folder, `${entry}.mjs`),
      bundle: true,
      format: 'esm',
      platform: 'node',
      conditions: ['@pact-journal/source'],
      banner: {
        js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);",
      },
    });
  }
  writeFileSync(replaced, JSON.stringify(sources));
  execFileSync(
    process.execPath,
    [join(root, 'scripts/lib/bundle-program.ts'), server, join(import.meta.dirname, 'product.ts')],
    {
      env: { ...process.env, PACT_BUNDLE_SOURCES: replaced },
    },
  );
  execFileSync(process.execPath, [join(root, 'apps/pact-node/bundle.ts'), folder]);
  await build({
    entryPoints: [join(import.meta.dirname, 'machine.ts')],
    outfile: preload,
    bundle: true,
    platform: 'node',
  });
  process.env['NODE_COMPILE_CACHE'] = join(folder, 'compiled');
  await import(pathToFileURL(server).href);
  const command = Reflect.get(globalThis, 'pactJournal') as typeof runCommand;
  return { server, preload, pactNode: join(folder, 'pact-node.cjs'), command };
}
