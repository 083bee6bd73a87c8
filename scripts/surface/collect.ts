/** Derives the public surface from the sources of a checkout. */
import { join } from 'node:path';
import { exportLines } from './exports.ts';
import { buildImage } from './protos.ts';
import type { Surface } from './records.ts';
import { loadSources } from './sources.ts';

/** Writes only to the empty folder `scratch`. */
export function collectSurface(checkout: string, scratch: string): Surface {
  const image = join(scratch, 'protos.binpb');
  buildImage(checkout, image);
  return { lines: new Set(exportLines(loadSources(checkout))), image };
}
