/** Derives the public surface from the sources of a checkout. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { command } from '../lib/workspace.mjs';
import { jsonLines } from './application/json-fields.ts';
import { findLiterals } from './application/literals.ts';
import type { Probe } from './application/probe.ts';
import { buildImage } from './protos.ts';
import type { Surface } from './records.ts';
import { loadSources, SOURCE_CONDITION, type Sources } from './sources.ts';
import { exportLines } from './types/exports.ts';

/** Writes only to the empty folder `scratch`. */
export function collectSurface(checkout: string, scratch: string): Surface & { readonly sources: Sources } {
  const image = join(scratch, 'protos.binpb');
  buildImage(checkout, image);
  const sources = loadSources(checkout, [join(checkout, 'apps/journal-server/src/cli/main.ts')]);
  const exported = exportLines(sources);
  const literals = findLiterals(sources.program);

  const script = join(import.meta.dirname, 'application/probe.ts');
  command(process.execPath, [
    `--conditions=${SOURCE_CONDITION}`,
    script,
    checkout,
    scratch,
    ...literals.paths,
  ]);
  const probe = JSON.parse(readFileSync(join(scratch, 'probe.json'), 'utf8')) as Probe;

  const lines = [
    ...exported,
    ...literals.lines,
    ...probe.lines,
    ...jsonLines(sources.program, probe.actions),
  ];
  return { lines: new Set(lines), image, sources };
}
