import type { DeltaKind } from '@pact-journal/journal-state';
import { deliveredRecord } from './delivered.ts';
import { actionFiles } from './kinds/actions.ts';
import { declaredFiles } from './kinds/files.ts';
import type { FileRules } from './kinds/files.ts';
import { OWNERS_SERVICE } from './kinds/owners.ts';
import { kernelFiles } from './kinds/kernel.ts';
import { mountFiles } from './kinds/mounts.ts';
import { networkFiles } from './kinds/network.ts';
import { isStateOfService, serviceFiles } from './kinds/services.ts';
import { textFile } from './system-file.ts';
import type { ItemsByKey, OmittedItem, SystemFile, Translation } from './system-file.ts';

/** Configuration of some or all kinds. */
export type PartialConfig = { readonly [Kind in DeltaKind]?: ItemsByKey };

const NOTHING: ItemsByKey = new Map();

/**
 * Translates configuration to files. Declared files come last, so they win over translated ones with the same path.
 * `/etc/pact/generated` lists the others, so that a later boot can delete those that the configuration no longer needs.
 * `suffix`: for the names of files that each part of an archive has, for example `/etc/pact/left-out`.
 */
export function translate(config: PartialConfig, rules: FileRules, suffix: string): readonly SystemFile[] {
  const { declared, all } = translateKinds(config, rules);
  const leftOut = all
    .flatMap((each) => each.leftOut)
    .map(({ kind, key, reason }) => `${kind} ${JSON.stringify(key)}: ${reason}`);
  const translated = all.flatMap((each) => (each === declared ? [] : each.files));
  const generated = [
    ...(declared.owners.length === 0
      ? []
      : [...OWNERS_SERVICE, textFile(`/etc/pact/owners${suffix}`, declared.owners)]),
    ...actionFiles(
      declared.actions.filter(
        ({ verb, path }) => verb !== 'absent' || !translated.some((file) => file.path === path),
      ),
      suffix,
    ),
    ...listFile(`/etc/pact/left-out${suffix}`, leftOut),
    ...deliveredRecord([...translated, ...declared.files], suffix),
    ...translated,
  ];
  const paths = generated.map(({ path }) => path).filter((path) => !isStateOfService(path));
  return [...generated, ...listFile(`/etc/pact/generated${suffix}`, paths), ...declared.files];
}

/** Returns the items that `translate` lists in `/etc/pact/left-out`. */
export function leftOutOf(config: PartialConfig, rules: FileRules): readonly OmittedItem[] {
  return translateKinds(config, rules).all.flatMap(({ leftOut }) => leftOut);
}

function translateKinds(
  config: PartialConfig,
  rules: FileRules,
): { readonly declared: ReturnType<typeof declaredFiles>; readonly all: readonly Translation[] } {
  const declared = declaredFiles(config.files ?? NOTHING, rules);
  const all: readonly Translation[] = [
    kernelFiles(config.kernel ?? NOTHING),
    mountFiles(config.mounts ?? NOTHING),
    serviceFiles(config.services ?? NOTHING),
    networkFiles(config.network ?? NOTHING),
    withoutFiles('packages', config.packages, 'install it in the image, or with cloud-init'),
    withoutFiles('gpu', config.gpu, 'describes hardware'),
    declared,
  ];
  return { declared, all };
}

function listFile(path: string, lines: readonly string[]): readonly SystemFile[] {
  return lines.length === 0 ? [] : [textFile(path, lines)];
}

function withoutFiles(kind: DeltaKind, items: ItemsByKey = NOTHING, reason: string): Translation {
  return { files: [], leftOut: [...items.keys()].map((key) => ({ kind, key, reason })) };
}
