/** Writes what the journal declares in the form of a site. */
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { JournalClient } from '@pact-journal/journal-client';
import { makeDirectory } from '@pact-journal/utilities/internal/system';
import { documentOf, writeDocument, type Table } from '@pact-journal/site-config/internal/files';
import { exportSite, withSiteTables, type KnownContent } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { CliError } from '../errors.ts';
import { formatCount } from '../output/tables.ts';
import { readPresent } from './present.ts';
import { lastingDeclarations } from './temporary.ts';
import type { StateDelta } from '@pact-journal/journal-state';
import { itemsOfDelta, wantedContents } from '@pact-journal/journal-state/internal/effect';
import { declaredPolicies } from './policies.ts';

/** Returns the items of one scope as the tables of a site. */
export const siteDocumentOf = async (out: CliContext['out'], items: StateDelta): Promise<Table> =>
  withSiteTables(documentOf(items), await out.contents.load(wantedContents(itemsOfDelta(items))));

/** Creates a folder. Throws if it has files already. */
export async function makeEmptyFolder(folder: string): Promise<void> {
  await makeDirectory(folder);
  if ((await readdir(folder)).some((name) => name !== '.git'))
    throw new CliError('usage', `${folder} is not empty: pass a new folder`);
}

export async function writeSiteFolder(
  context: CliContext,
  journal: JournalClient,
  folder: string,
  withSecrets: boolean,
): Promise<void> {
  const { globals, out } = context;
  const stored = await readPresent(journal);
  const present = {
    ...stored,
    declarations: lastingDeclarations(context, stored.declarations),
  };
  const hashes = new Set(
    present.declarations.flatMap(({ kind, item }) =>
      kind === 'files' && item.value !== null ? [item.value] : [],
    ),
  );
  const contents = new Map<string, KnownContent>();
  for await (const { hash, ...known } of journal.contents([...hashes], { withPublic: true, withSecrets }))
    contents.set(hash, known);
  const { document, files } = exportSite(present, contents, {
    policies: await declaredPolicies(context, journal),
  });
  await makeEmptyFolder(folder);
  for (const [path, { content, secret }] of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), content, { flag: 'wx', mode: secret ? 0o600 : 0o644 });
  }
  await writeFile(join(folder, 'site.toml'), writeDocument(document, 'toml'), { flag: 'wx' });

  const secrets = [...contents.values()].filter(({ secret }) => secret === true).length;
  if (secrets > 0)
    out.warn(
      withSecrets
        ? `secret contents in the folder: ${formatCount(secrets)}; keep them out of version control`
        : `secret contents with only their hash: ${formatCount(secrets)}; --secrets writes them`,
    );
  const lacking = hashes.size - contents.size;
  if (lacking > 0)
    out.warn(
      `contents that the journal lacks, or that you cannot read: ${formatCount(lacking)}; they have only their hash`,
    );
  if (globals.json) out.json({ folder, files: files.size });
  else out.line(`wrote ${join(folder, 'site.toml')} (files: ${formatCount(files.size)})`);
}
