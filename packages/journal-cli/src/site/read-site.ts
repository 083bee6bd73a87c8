/** Reads the site that a command names. */
import {
  FORMATS,
  readSite,
  type Format,
  type NewFiles,
  type SecretFlags,
  type Site,
} from '@pact-journal/site-config/internal/files';
import type { Command } from 'commander';
import type { CliContext } from '../context.ts';
import { addSecretOption } from '../input/contents.ts';
import { withoutFiles } from '../input/nodes.ts';
import { parseFormatName } from '../input/parse.ts';

export interface SiteFlags extends SecretFlags {
  readonly format?: Format;
  readonly force?: boolean;
}

export function addSiteOptions(command: Command): Command {
  command
    .option('--format <format>', `${FORMATS.join(', ')} (default: by name)`, parseFormatName)
    .option('--force', 'accept values that no node can use, and addresses that several nodes have');
  return addSecretOption(command);
}

/** Returns the site with the nodes of each `file:PATH`. `files` gets the contents of its files. */
export async function siteAt(
  context: CliContext,
  path: string,
  files: NewFiles,
  flags: SiteFlags,
): Promise<Site> {
  const site = await readSite(context, path, files, flags);
  const tables: Site['tables'][number][] = [];
  const members: Site['members'][number][] = [];
  for (const { scope, ...table } of site.tables)
    tables.push({
      ...table,
      scope:
        scope !== 'Global' && 'nodes' in scope ? { nodes: await withoutFiles(context, scope.nodes) } : scope,
    });
  for (const each of site.members)
    members.push({ ...each, nodes: each.nodes && (await withoutFiles(context, each.nodes)) });
  return { ...site, tables, members };
}
