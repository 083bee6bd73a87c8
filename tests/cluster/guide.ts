/** Reads the commands of the guide, so that the test runs what users read. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/lib/workspace.mjs';

const GUIDE = 'docs/getting-started/first-cluster.md';

/** The heading of a section without its number, and the position of a block of commands in it, from 1. */
export type BlockName = `${string} #${number}`;

export const BASE_IMAGE: BlockName = 'Build the image #1';
export const NODE_IMAGE: BlockName = 'Build the image #2';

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

/** Returns what the guide's first command installs. Throws if it has an option that the test would otherwise ignore. */
export function guideSystem(): { readonly release: string; readonly packages: readonly string[] } {
  const line = guideBlock(BASE_IMAGE).replaceAll(/(?:\\\n|\s)+/gu, ' ');
  const [, lists, release] = /^mmdebstrap --variant=apt((?: --include=\S+)+) (\w+) image $/u.exec(line) ?? [];
  if (lists === undefined || release === undefined)
    throw new Error(`cannot read the packages of "${BASE_IMAGE}" in ${GUIDE}: update tests/cluster/guide.ts`);
  return { release, packages: lists.split(/ --include=|,/u).slice(1) };
}
