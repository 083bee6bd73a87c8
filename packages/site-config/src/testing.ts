/** A site in a unit test: the journal's own rules and templates, without a server. */
import { isUtf8 } from 'node:buffer';
import { BootFiles } from '@pact-journal/boot-files';
import { ArchiveCheck, generatedItem } from '@pact-journal/boot-files/internal/translation';
import { canonicalKey, type JournalState } from '@pact-journal/journal-state';
import { SiteConfigError } from './errors.ts';
import { NewFiles } from './input/new-files.ts';
import { SiteJournal } from './plan/site-journal.ts';
import { readSite, siteFileAt, siteIn, type Site } from './site.ts';

/** A journal in memory to which a site was applied. */
export interface LoadedSite {
  /** For questions about other things than files, such as `effectiveConfig`. */
  readonly journal: JournalState;
  /**
   * Returns what a node gets at a path, or undefined if it gets nothing there. Throws a `SiteConfigError` for an unknown node, and
   * for a file that the node cannot get, such as a broken template.
   */
  entry(
    node: string,
    path: string,
  ):
    | {
        /** `edit`: the node changes a file of its image. */
        readonly type: 'file' | 'directory' | 'link' | 'edit';
        /** Permission bits. Undefined for a link, and for an edit that keeps them. */
        readonly mode: number | undefined;
        /** `USER:GROUP`. Empty for a link, and for an edit that keeps them. */
        readonly owner: string;
        /** The bytes of a file, the `lines` or `block` of an edit, or the target of a link. Empty for a directory. */
        readonly content: Uint8Array;
      }
    | undefined;
  /** Returns the `content` of `entry` as text. Emits a warning if it is not UTF-8. */
  file(node: string, path: string): string | undefined;
  /**
   * Applies more tables of a site file, such as `{ groups: { gpu: { variables: { rack: 7 } } } }`. A `source` is relative to the site.
   * Rejects with a `SiteConfigError` if the journal would refuse them. They need no approval and no rollout.
   */
  change(tables: object): Promise<void>;
}

function entryOf(
  journal: JournalState,
  files: BootFiles,
  node: string,
  spelling: string,
): ReturnType<LoadedSite['entry']> {
  const path = canonicalKey('files', spelling);
  if (journal.assignment(node) === undefined)
    throw new SiteConfigError('invalidInput', `the site assigns no node ${JSON.stringify(node)}`);
  const { items, leftOut } = new ArchiveCheck(journal).ofPath(node, path);
  if (leftOut[0] !== undefined)
    throw new SiteConfigError('refused', `${node} does not get ${path}: ${leftOut[0].reason}`);
  // An archive has no edits, and no names of owners.
  const declared = items.filter(({ file }) => file !== undefined);
  const archived = declared.length > 0 ? undefined : files.files(node).findLast((file) => file.path === path);
  const item = archived === undefined ? declared[0] : generatedItem(archived, '');
  if (item === undefined) return undefined;
  if (item.type === 'link')
    return { type: 'link', mode: undefined, owner: '', content: Buffer.from(item.target) };
  const contents = (archived === undefined ? declared : [item]).map(({ file }) => file?.content);
  return {
    type:
      item.type === 'directory'
        ? 'directory'
        : item.type === 'edit' || item.type === 'part'
          ? 'edit'
          : 'file',
    mode: 'mode' in item ? item.mode : undefined,
    owner: 'owner' in item ? item.owner.replaceAll(/(?<=^|:)0(?=:|$)/gu, 'root') : '',
    content: Buffer.concat(contents.filter((content) => content instanceof Uint8Array)),
  };
}

/** Applies a site file, or a folder with `site.toml`, to an empty journal in memory. Rejects with a `SiteConfigError`. */
export async function loadSite(path: string): Promise<LoadedSite> {
  const context = { stdin: process.stdin, out: { warn: () => undefined } };
  const journal = new SiteJournal();
  const bootFiles = new BootFiles({ view: () => journal });
  const apply = async (read: (files: NewFiles) => Promise<Site>): Promise<void> => {
    const files = new NewFiles({});
    await journal.applySite(await read(files), files);
  };
  await apply((files) => readSite(context, path, files));
  return {
    journal,
    entry: (node, file) => entryOf(journal, bootFiles, node, file),
    file(node, file) {
      const content = entryOf(journal, bootFiles, node, file)?.content;
      if (content !== undefined && !isUtf8(content))
        process.emitWarning(`${file} of ${node} is not UTF-8: read its bytes with entry()`);
      return content && Buffer.from(content).toString();
    },
    change: (tables) =>
      apply((files) =>
        siteIn(context, { name: 'the change', text: JSON.stringify(tables) }, siteFileAt(path), files, {
          format: 'json',
        }),
      ),
  };
}
