/** `pact-journal export`: prints configuration in a format that `commit` and `apply` read. */
import {
  DELTA_KINDS,
  deltaSize,
  formatScope,
  type Scope,
  type StateDelta,
} from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import {
  documentOf,
  FORMATS,
  type Format,
  LINE_FORMATS,
  writeDocument,
  writeLines,
} from '@pact-journal/site-config/internal/files';
import { deltaFrom, exportSite } from '@pact-journal/site-config/internal/plan';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { effectiveItems } from '../../input/declared.ts';
import { parseFormatName } from '../../input/parse.ts';
import { addScopeOptions, scopeOf, type ScopeFlags } from '../../options.ts';
import { formatCount, shorten } from '../../output/tables.ts';
import { all, readPresent } from '../../site/present.ts';
import { lastingDeclarations } from '../../site/temporary.ts';
import { siteDocumentOf, writeSiteFolder } from '../../site/write-folder.ts';
import { wantedContents } from '@pact-journal/journal-state/internal/effect';
import { declaredPolicies } from '../../site/policies.ts';

interface ExportFlags extends ScopeFlags {
  readonly effective?: boolean;
  readonly secrets?: boolean;
  readonly format?: Format;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('export')
    .description(
      'Print what a scope declares, for "commit -f". Without a scope, print what all scopes declare, for "apply -f". A file has only its hash there. ' +
        'With a directory, write the whole site there: also the nodes of virtual clusters and groups, and the contents of files.',
    )
    .argument('[folder]', 'a new or empty directory')
    .option('--secrets', 'also write secret contents into the directory (default: only their hashes)')
    .option(
      '--effective',
      'print the values in effect now, also those from wider scopes and those with a TTL',
    )
    .option('--format <format>', `${FORMATS.join(', ')} (default: toml)`, parseFormatName);
  addScopeOptions(command, 'the configuration of');
  command.action(async (folder: string | undefined, flags: ExportFlags) => {
    if (folder !== undefined) {
      if (scopeOf(flags) !== undefined || flags.effective === true || (flags.format ?? 'toml') !== 'toml')
        throw new CliError(
          'usage',
          'a folder gets the whole site as TOML: pass no scope, no --effective and no --format',
        );
      return withJournal(context, (journal) =>
        writeSiteFolder(context, journal, folder, flags.secrets === true),
      );
    }
    if (flags.secrets === true)
      throw new CliError('usage', '--secrets needs a folder: pact-journal export FOLDER --secrets');
    const format = context.globals.json ? 'json' : (flags.format ?? 'toml');
    const scope = scopeOf(flags);
    await withJournal(context, async (journal) => {
      if (scope === undefined) await exportAll(context, journal, format, flags);
      else await exportScope(context, await itemsOf(context, journal, scope, flags), scope, format);
    });
  });
}

async function itemsOf(
  context: CliContext,
  journal: JournalClient,
  scope: Scope,
  flags: ExportFlags,
): Promise<StateDelta> {
  if (flags.effective === true) return effectiveItems(journal, scope);
  return deltaFrom(lastingDeclarations(context, await all(journal.declarations(scope))));
}

async function exportScope(
  { out }: CliContext,
  items: StateDelta,
  scope: Scope,
  format: Format,
): Promise<void> {
  if (format !== 'sysctl' && format !== 'fstab') {
    if (deltaSize(items) > 0 || format === 'json')
      out.raw(
        writeDocument(format === 'json' ? documentOf(items) : await siteDocumentOf(out, items), format),
      );
    else out.note(`${formatScope(scope)} declares nothing itself; --effective includes wider scopes`);
    return;
  }
  const { text, omitted } = writeLines(items, format);
  out.raw(text);
  const others = DELTA_KINDS.filter((kind) => kind !== LINE_FORMATS[format] && items[kind].length > 0);
  if (others.length > 0)
    out.note(
      `left out other kinds: ${others.map((kind) => `${kind} ${formatCount(items[kind].length)}`).join(', ')}`,
    );
  if (omitted.length > 0)
    out.note(`left out keys that ${format} cannot express: ${shorten(omitted.join(', '), 100)}`);
}

/** Prints a site file. Nodes that declare the same share a table. */
async function exportAll(
  context: CliContext,
  journal: JournalClient,
  format: Format,
  { effective }: ExportFlags,
): Promise<void> {
  if (effective === true || format === 'sysctl' || format === 'fstab') {
    const option = effective === true ? '--effective' : `--format ${format}`;
    throw new CliError('usage', `${option} needs a scope: pass --vcluster NAME, --node NAME or --global`);
  }
  // Without the nodes of each virtual cluster, because scripts that apply this text do not expect moves.
  const { groups, ...stored } = await readPresent(journal);
  const declarations = lastingDeclarations(context, stored.declarations);
  const withValues = groups.filter(({ name }) => declarations.some(({ group }) => group === name));
  // JSON is for programs, so it has the stored form.
  const items =
    format === 'json'
      ? []
      : declarations.map(({ kind, item }) => ({ kind, key: item.key, value: item.value }));
  const contents = await context.out.contents.load(wantedContents(items));
  const policies = format === 'json' ? new Map<string, never>() : await declaredPolicies(context, journal);
  context.out.raw(
    writeDocument(
      exportSite({ declarations, groups: withValues, assignments: new Map() }, contents, {
        policies,
        isOneFile: true,
        keepsPaths: format === 'json',
      }).document,
      format,
    ),
  );
}
