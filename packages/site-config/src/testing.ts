/** A site in a unit test: the journal's own rules and templates, without a server. */
import { ArchiveCheck } from '@pact-journal/boot-files/internal/translation';
import type { JournalState } from '@pact-journal/journal-state';
import { SiteConfigError } from './errors.ts';
import { NewFiles } from './input/new-files.ts';
import { Draft, type KnownContent } from './plan/draft.ts';
import { planSite } from './plan/plan-site.ts';
import { NOTHING_PRESENT, type Present } from './plan/present.ts';
import { rehearse } from './plan/rehearse.ts';
import { readSite, siteFileAt, siteIn, type Site } from './site.ts';

/** A journal in memory to which a site was applied. */
export interface LoadedSite {
  /** For questions about other things than files, such as `effectiveConfig`. */
  readonly journal: JournalState;
  /**
   * Returns the text that a node gets for a path, or undefined if it gets no file there. For `lines` or a `block`, this is only
   * that part. Throws a `SiteConfigError` for an unknown node, and for a file that the node cannot get, such as a broken template.
   */
  file(node: string, path: string): string | undefined;
  /**
   * Applies more tables of a site file, such as `{ groups: { gpu: { variables: { rack: 7 } } } }`. A `source` is relative to the site.
   * Rejects with a `SiteConfigError` if the journal would refuse them.
   */
  change(tables: object): Promise<void>;
}

const presentIn = (journal: JournalState): Present => ({
  declarations: [...journal.declarations(), ...journal.nodeGroups.declarations()],
  assignments: new Map(journal.inventory.nodes().map((node) => [node, journal.assignment(node) ?? null])),
  groups: [...journal.groups()],
});

/** Applies a site file, or a folder with `site.toml`, to an empty journal in memory. Rejects with a `SiteConfigError`. */
export async function loadSite(path: string): Promise<LoadedSite> {
  const context = { stdin: process.stdin, out: { warn: () => undefined } };
  const contents = new Map<string, KnownContent>();
  const journal = new Draft(NOTHING_PRESENT, contents);
  const apply = async (read: (files: NewFiles) => Promise<Site>): Promise<void> => {
    const files = new NewFiles({});
    const site = await read(files);
    await files.checked({ missingContents: async (hashes) => hashes.filter((hash) => !contents.has(hash)) });
    for (const [hash, content] of files.contents)
      if (contents.get(hash)?.secret !== true) contents.set(hash, content);
    const present = presentIn(journal);
    const { plan, objections } = rehearse(
      present,
      planSite(site, present, { prune: false, hasSites: true }),
      contents,
    );
    if (objections.length > 0) throw new SiteConfigError('refused', objections.join('; '));
    journal.commit(plan);
  };
  await apply((files) => readSite(context, path, files));
  return {
    journal,
    file(node, file) {
      if (journal.assignment(node) === undefined)
        throw new SiteConfigError('invalidInput', `the site assigns no node ${JSON.stringify(node)}`);
      const result = new ArchiveCheck(journal).fileOf(node, file);
      if (result !== undefined && 'problem' in result)
        throw new SiteConfigError('refused', `${node} does not get ${file}: ${result.problem}`);
      return result && Buffer.from(result.content).toString();
    },
    change: (tables) =>
      apply((files) =>
        siteIn(context, { name: 'the change', text: JSON.stringify(tables) }, siteFileAt(path), files, {
          format: 'json',
        }),
      ),
  };
}
