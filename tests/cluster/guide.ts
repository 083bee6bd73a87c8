/** Reads the commands of the guide, so that the test runs what users read. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';

const GUIDE = 'docs/getting-started/first-cluster.md';

/** The heading of a section without its number, and the position of a block of commands in it, from 1. */
export type BlockName = `${string} #${number}`;

export const BASE_IMAGE: BlockName = 'Build the image #1';

const blocks = new Map<BlockName, string>(
  readFileSync(join(root, GUIDE), 'utf8')
    .split(/^## (?:\d+\. )?/mu)
    .flatMap((section) =>
      Array.from(section.matchAll(/^```sh\n(.*?)^```$/gmsu), ([, script = ''], at) => {
        return [`${section.slice(0, section.indexOf('\n'))} #${at + 1}`, script] as const;
      }),
    ),
);

export const BLOCK_NAMES: readonly BlockName[] = [...blocks.keys()];

export function guideBlock(name: BlockName): string {
  const script = blocks.get(name);
  if (script === undefined) throw new Error(`${GUIDE} has no commands "${name}"`);
  return script;
}
