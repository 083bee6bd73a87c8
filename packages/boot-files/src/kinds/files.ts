import type { FileResult } from '@pact-journal/journal-state';
import {
  COMMAND_LINE_PATH,
  omissionOfPath,
  problemOfAccountFile,
  problemOfCommandLine,
} from '@pact-journal/journal-state/internal/items';
import { declaredItem, fileSpecOf, linkTo } from '../system-file.ts';
import type { Item, ItemsByKey, OmittedItem, SystemFile, Translation } from '../system-file.ts';
import type { FileAction } from './actions.ts';

/** How to get the contents of declared files. */
export interface FileRules {
  readonly read: (path: string, item: Item) => FileResult;
  /** Returns true if only some people can read the content with this hash. */
  readonly isSecret: (hash: string) => boolean;
  /** Returns true if the node has declared files below this path. */
  readonly isFolder: (path: string) => boolean;
  /** Returns true if the path belongs to a unit that is masked on the node. */
  readonly isMasked: (path: string) => boolean;
  /** Leaves out secret contents, and files that only some users of the node can read. */
  readonly onlyPublic: boolean;
}

/** For configuration that declares no files. */
export const NO_FILES: FileRules = {
  read: () => {
    throw new Error('assertion failed: this configuration has no files');
  },
  isSecret: () => false,
  isFolder: () => false,
  isMasked: () => false,
  onlyPublic: false,
};

const READABLE_BY_ALL = 0o004;

const MODE = 0o644;
const SECRET_MODE = 0o600;
const DIRECTORY_MODE = 0o755;

/** Stands for a key in a `remove` list. If the node needs the path for something else, that is no omission. */
export const REMOVED: Item = { value: null, spec: { type: 'absent' } };

export const isReadableByAll = (mode = MODE): boolean => (mode & READABLE_BY_ALL) !== 0;

/** Returns true for a secret, and for a file that only some users of the node can read. */
export function isPrivateFile(item: Item, { isSecret }: Pick<FileRules, 'isSecret'>): boolean {
  const { type, mode } = fileSpecOf(item);
  return type === undefined && (!isReadableByAll(mode) || isSecret(item.value ?? ''));
}

const SETUID_AND_SETGID = 0o6000;

/**
 * Translates files. A tar contains numbers for owners, and only the system of the node knows the number of a name. So
 * files with a named owner belong to root, until the service `pact-owners` changes that early in the boot. Until then, they are
 * not setuid or setgid, because they would run as root.
 */
export function declaredFiles(
  items: ItemsByKey,
  rules: FileRules,
): Translation & {
  readonly owners: readonly string[];
  readonly actions: readonly FileAction[];
  /** Their contents are only parts of files, or initial ones, so no archive has them. */
  readonly edits: readonly SystemFile[];
} {
  const edits: SystemFile[] = [];
  const files: SystemFile[] = [];
  const leftOut: OmittedItem[] = [];
  const owners: string[] = [];
  const actions: FileAction[] = [];
  for (const [path, item] of items) {
    // The mask takes the place of the file, as declared. A node would keep a file that is left out.
    if (rules.isMasked(path)) continue;
    const made = fileOf(path, item, rules);
    if (typeof made === 'string') {
      if (item !== REMOVED) leftOut.push({ kind: 'files', key: path, reason: made });
      continue;
    }
    const { edit, initial } = fileSpecOf(item);
    if (made.file !== undefined && (edit ?? initial) !== undefined) {
      edits.push({ ...made.file, mode: isPrivateFile(item, rules) ? SECRET_MODE : MODE });
      continue;
    }
    if (made.file !== undefined) files.push(made.file);
    actions.push(...actionsOf(path, item));
    if (rules.isSecret(item.value ?? '')) actions.push({ verb: 'secret', path });
    if (made.owner !== undefined) owners.push(made.owner);
  }
  // The kernel unpacks a file only if its folder exists.
  const folders = files.filter(isDirectory).sort((a, b) => (a.path < b.path ? -1 : 1));
  return {
    files: [...folders, ...files.filter((file) => !isDirectory(file))],
    leftOut,
    owners,
    actions,
    edits,
  };
}

const isDirectory = ({ content }: SystemFile): boolean => 'directory' in content;

function actionsOf(path: string, item: Item): readonly FileAction[] {
  const { type, reload = [], restart = [] } = fileSpecOf(item);
  return [
    ...(type === undefined ? [] : [{ verb: type, path }]),
    ...reload.map((unit) => ({ verb: 'reload', unit, path }) as const),
    ...restart.map((unit) => ({ verb: 'restart', unit, path }) as const),
  ];
}

function fileOf(
  path: string,
  item: Item,
  { read, isSecret, isFolder, onlyPublic }: FileRules,
): { readonly file?: SystemFile; readonly owner?: string } | string {
  const { value } = item;
  const spec = fileSpecOf(item);
  const problem = omissionOfPath(path, spec);
  if (problem !== undefined) return problem;
  if (spec.edit === 'attributes') return { file: { path, content: new Uint8Array() } };
  if (spec.type !== 'directory' && isFolder(path)) return 'other declared files are below this path';
  if (spec.type === 'absent') return {};
  const recorded = { declared: declaredItem('files', path, item) };
  if (spec.type === 'link') return { file: { ...linkTo(spec.target ?? '', path), ...recorded } };
  const { owner = 'root:root' } = spec;
  if (spec.type === 'directory')
    return owned({ path, content: { directory: true }, ...recorded }, spec.mode ?? DIRECTORY_MODE, owner);
  const { mode = isSecret(value ?? '') ? SECRET_MODE : MODE } = spec;
  if (onlyPublic && isPrivateFile(item, { isSecret }))
    return 'not everyone may read it: fetch the configuration with the certificate of the node';
  const result = read(path, item);
  if ('problem' in result) return result.problem;
  const unusable =
    path === COMMAND_LINE_PATH
      ? problemOfCommandLine(result.content)
      : problemOfAccountFile(path, result.content);
  if (unusable !== undefined) return unusable;
  const declared = isSecret(value ?? '') ? {} : recorded;
  return owned({ path, content: result.content, ...declared }, mode, owner);
}

function owned(
  file: SystemFile,
  mode: number,
  owner: string,
): { readonly file: SystemFile; readonly owner?: string } {
  const [user = '', group = ''] = owner.split(':');
  const [uid, gid] = [numberOf(user), numberOf(group)];
  const isNamed = uid === undefined || gid === undefined;
  if (!isNamed) return { file: { ...file, mode, uid, gid } };
  return {
    file: { ...file, mode: mode & ~SETUID_AND_SETGID, uid: 0, gid: 0 },
    owner: ownerLine(file.path, mode, user, group),
  };
}

function numberOf(name: string): number | undefined {
  if (name === 'root' || name === '') return 0;
  return /^\d{1,9}$/u.test(name) ? Number(name) : undefined;
}

/** A line of `/etc/pact/owners`. */
function ownerLine(path: string, mode: number, user: string, group: string): string {
  return `${mode.toString(8).padStart(4, '0')} ${user || 'root'}:${group || 'root'} ${path}`;
}
