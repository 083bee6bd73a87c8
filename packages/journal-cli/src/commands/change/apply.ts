/** `pact-journal apply`: makes the journal declare what a file says, for workflows with Git. */
import {
  deltaSize,
  formatScope,
  isNodeList,
  scopeOfNodes,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import type { EntryPreview, JournalClient } from '@pact-journal/journal-client';
import type { Command } from 'commander';
import {
  readTables,
  doubtsAbout,
  FORMATS,
  type Format,
  NewFiles,
  type SecretFlags,
} from '@pact-journal/site-config/internal/files';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { parseFormatName } from '../../input/parse.ts';
import { commitEntry } from '../../input/new-entry.ts';
import { addCreateOption, checkNewNames, type CreateFlags } from '../../input/new-names.ts';
import { addSecretOption, storeContents } from '../../input/contents.ts';
import { scopeOfNames } from '../../input/nodes.ts';
import { addAuthorOptions, authorOf, type AuthorFlags } from '../../options.ts';
import { countDelta, describeScope, formatCounts, printDelta } from '../../output/render.ts';
import { printPending } from '../../policy/approvals.ts';

interface ApplyFlags extends AuthorFlags, CreateFlags, SecretFlags {
  readonly file?: string;
  readonly format?: Format;
  readonly message?: string;
  readonly plan?: boolean;
  readonly prune?: boolean;
}

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('apply')
    .description(
      'Commit what a site file declares and the journal does not. The file has the tables [global], [vclusters.NAME] and ' +
        '[nodes."n[001-512]"], with one table per kind in each. Files of the Rust journal with [vcluster.NAME.sysctl] work too.',
    )
    .argument('[file]', 'site file; - reads standard input')
    .option('-f, --file <file>', 'the same')
    .option('--format <format>', `${FORMATS.join(', ')} (default: by name)`, parseFormatName)
    .option('-m, --message <text>', 'reason for the change')
    .option('--plan', 'only show the changes; exit with 6 if there are any')
    .option('--prune', 'also unset what a scope in the file declares and the file lacks, kind by kind');
  addSecretOption(command);
  addCreateOption(command);
  addAuthorOptions(command).action(async (named: string | undefined, flags: ApplyFlags) => {
    const file = onlyFile(named, flags.file);
    await withJournal(context, async (journal) => {
      const files = new NewFiles(flags);
      const entries = await readSite(context, journal, { ...flags, file }, files);
      await checkNewNames(
        journal,
        entries.map(({ scope }) => scope),
        flags,
      );
      const changes = await plan(journal, entries, flags);
      for (const change of changes) print(context, change);
      // The journal can have the hash of a file, but not its content. It does not tell which secrets it has.
      const missing = (await files.missing(journal)).filter(
        ({ secret, isPublic }) => secret !== true || isPublic,
      );
      if (!context.globals.json) {
        for (const { path, isPublic } of missing)
          context.out.line(isPublic ? `the content of ${path} becomes secret` : `new content of ${path}`);
        if (changes.length + missing.length === 0) context.out.line('nothing to change');
      }
      if (flags.plan === true) {
        await files.checked(journal);
        if (changes.length > 0)
          throw new CliError('changes', `${String(changes.length)} scopes would change`);
        if (missing.length > 0)
          throw new CliError('changes', `${String(missing.length)} contents would be stored`);
        return;
      }
      await storeContents(journal, await files.checked(journal), authorOf(flags));
      for (const { entry } of changes) {
        const receipt = await journal.append(entry, { replace: flags.prune === true });
        if (receipt.pending_approval === true) printPending(context, String(receipt.sequence));
        else if (!context.globals.json)
          context.out.line(`committed ${String(receipt.sequence)} to ${describeScope(entry.scope)}`);
      }
    });
  });
}

function onlyFile(...given: readonly (string | undefined)[]): string {
  const [file, other] = given.filter((path) => path !== undefined);
  if (file !== undefined && other === undefined) return file;
  throw new CliError('usage', 'pass one site file: pact-journal apply site.toml');
}

/** Returns one entry per table in the file. */
async function readSite(
  context: CliContext,
  journal: JournalClient,
  flags: ApplyFlags & { readonly file: string },
  files: NewFiles,
): Promise<readonly NewConfigEntry[]> {
  const tables = await readTables(context, flags.file, files, flags.format);
  const entries: NewConfigEntry[] = [];
  for (const { scope, delta, where } of tables) {
    for (const doubt of doubtsAbout(delta, where)) context.out.warn(doubt);
    const isList = typeof scope === 'object' && 'nodes' in scope;
    entries.push(
      commitEntry({
        scope: isList ? await scopeOfNames(context, journal, scope.nodes) : scope,
        delta,
        author: authorOf(flags),
        message: flags.message,
      }),
    );
  }
  return entries;
}

interface Change {
  readonly entry: NewConfigEntry;
  readonly preview: EntryPreview;
}

/** Returns the entries that would change something. */
async function plan(
  journal: JournalClient,
  entries: readonly NewConfigEntry[],
  { prune }: ApplyFlags,
): Promise<readonly Change[]> {
  const changes: Change[] = [];
  for (const entry of entries) {
    const preview = await journal.preview(entry, { replace: prune === true });
    if (preview.refusal !== '')
      throw new CliError(
        'refused',
        `${formatScope(entry.scope)}: the journal would refuse this: ${preview.refusal}`,
      );
    if (deltaSize(preview.delta) > 0 || preview.nodes.length > 0) changes.push({ entry, preview });
  }
  return changes;
}

function print({ globals, out }: CliContext, { entry, preview }: Change): void {
  const changes = isNodeList(entry.scope)
    ? preview.nodes.map(({ node_ids, delta }) => ({ scope: scopeOfNodes(node_ids), delta }))
    : [{ scope: entry.scope, delta: preview.delta }];
  for (const { scope, delta } of changes) {
    if (globals.json) {
      out.json({ scope, delta });
      continue;
    }
    out.line(`${describeScope(scope)}: ${formatCounts(countDelta(delta))}`);
    printDelta(out, delta);
  }
}
