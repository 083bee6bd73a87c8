import type { DeltaKind } from '@pact-journal/journal-state';
import { deliveredLines, deliveredRecord } from './delivered.ts';
import type { JoinedFile } from './joined.ts';
import { actionFiles, type FileAction } from './kinds/actions.ts';
import { declaredFiles, REMOVED } from './kinds/files.ts';
import type { FileRules } from './kinds/files.ts';
import { OWNERS_SERVICE } from './kinds/owners.ts';
import { kernelFiles, type FilledSysctls } from './kinds/kernel.ts';
import { mountFiles } from './kinds/mounts.ts';
import { networkFiles } from './kinds/network.ts';
import { isStateOfService, serviceFiles } from './kinds/services.ts';
import { generatorFor } from './mounts/generator.ts';
import { fileSpecOf, textFile } from './system-file.ts';
import type { ItemsByKey, OmittedItem, SystemFile, Translation } from './system-file.ts';

/** Configuration of some or all kinds. */
export type PartialConfig = { readonly [Kind in DeltaKind]?: ItemsByKey };

const NOTHING: ItemsByKey = new Map();

/** Configuration as files, and what the records of an archive say about them. */
export interface Translated {
  readonly generated: readonly SystemFile[];
  readonly declared: readonly SystemFile[];
  readonly declaredPaths: ReadonlySet<string>;
  readonly generatedPaths: ReadonlySet<string>;
  /** The generated paths that a later boot deletes if the configuration no longer needs them. */
  readonly listedPaths: readonly string[];
  readonly owners: readonly string[];
  readonly actions: readonly FileAction[];
  readonly leftOut: readonly string[];
  readonly delivered: Uint8Array;
}

export function translate(config: PartialConfig, rules: FileRules): Translated {
  const { declared, all } = translateKinds(config, rules);
  const generated = all.flatMap((each) => (each === declared ? [] : each.files));
  const paths = generated.map(({ path }) => path);
  return {
    generated,
    declared: declared.files,
    declaredPaths: new Set(declared.files.map(({ path }) => path)),
    generatedPaths: new Set(paths),
    listedPaths: paths.filter((path) => !isStateOfService(path)),
    owners: declared.owners,
    actions: declared.actions,
    leftOut: [
      ...all.flatMap((each) => each.leftOut),
      ...declared.edits.map(({ path }): OmittedItem => ({
        kind: 'files',
        key: path,
        reason: fileSpecOf(config.files?.get(path) ?? REMOVED).initial
          ? 'only pact-node can keep the changes of an initial content'
          : 'only pact-node can edit a path of the image',
      })),
    ].map(leftOutLine),
    delivered: deliveredLines([...generated, ...declared.files]),
  };
}

export function translatedSysctls({ joined, files, leftOut }: FilledSysctls): Translated {
  const paths = [...joined, ...files].map(({ path }) => path);
  return {
    generated: files,
    declared: [],
    declaredPaths: new Set(),
    generatedPaths: new Set(paths),
    listedPaths: paths,
    owners: [],
    actions: [],
    leftOut: leftOut.map(leftOutLine),
    delivered: new Uint8Array(),
  };
}

const leftOutLine = ({ kind, key, reason }: OmittedItem): string =>
  `${kind} ${JSON.stringify(key)}: ${reason}`;

/**
 * Returns the files that describe translations. `/etc/pact/generated` lists the files that are not declared.
 * `suffix`: for their names, because the virtual cluster and the node each have such files.
 */
export function recordsOf(
  all: readonly Translated[],
  suffix: string,
): { readonly files: readonly SystemFile[]; readonly joined: readonly JoinedFile[] } {
  const each = <Value>(pick: (translated: Translated) => readonly Value[]): readonly Value[] =>
    ([] as Value[]).concat(...all.map(pick));
  const owners = each(({ owners: lines }) => lines);
  const actions = each(({ actions: list }) => list).filter(
    ({ verb, path }) => verb !== 'absent' || !all.some(({ generatedPaths }) => generatedPaths.has(path)),
  );
  const files = [
    ...(owners.length === 0 ? [] : [...OWNERS_SERVICE, textFile(`/etc/pact/owners${suffix}`, owners)]),
    ...actionFiles(actions, suffix),
    ...listFile(
      `/etc/pact/left-out${suffix}`,
      each(({ leftOut }) => leftOut),
    ),
  ];
  const joined = deliveredRecord(
    all.map(({ delivered }) => delivered),
    suffix,
  );
  const paths = [...files, ...joined].map(({ path }) => path).filter((path) => !isStateOfService(path));
  const listed = [...paths, ...each(({ listedPaths }) => listedPaths)];
  return { files: [...files, ...listFile(`/etc/pact/generated${suffix}`, listed)], joined };
}

/** Returns the items that an archive lists in `/etc/pact/left-out`, except for edits. */
export function leftOutOf(config: PartialConfig, rules: FileRules): readonly OmittedItem[] {
  return translateKinds(config, rules).all.flatMap(({ leftOut }) => leftOut);
}

function translateKinds(
  config: PartialConfig,
  rules: FileRules,
): { readonly declared: ReturnType<typeof declaredFiles>; readonly all: readonly Translation[] } {
  const declared = declaredFiles(config.files ?? NOTHING, rules);
  const { kernel, mounts, services, network, packages, gpu } = config;
  const all = [
    kernel && kernelFiles(kernel),
    mounts && withGenerator(mountFiles(mounts)),
    services && serviceFiles(services),
    network && networkFiles(network),
    packages && withoutFiles('packages', packages, 'install it in the image, or with cloud-init'),
    gpu && withoutFiles('gpu', gpu, 'describes hardware'),
    declared,
  ].filter((each) => each !== undefined);
  return { declared, all };
}

function withGenerator({ files, leftOut }: Translation): Translation {
  return { files: [...files, ...generatorFor(files)], leftOut };
}

function listFile(path: string, lines: readonly string[]): readonly SystemFile[] {
  return lines.length === 0 ? [] : [textFile(path, lines)];
}

function withoutFiles(kind: DeltaKind, items: ItemsByKey, reason: string): Translation {
  return {
    files: [],
    leftOut: [...items].flatMap(([key, item]) => (item === REMOVED ? [] : { kind, key, reason })),
  };
}
