/** `pact-journal set`: declares one value. */
import type { JournalClient } from '@pact-journal/journal-client';
import { entrySeq, type DeltaItem, canonicalKey } from '@pact-journal/journal-state';
import { wholeItem } from '@pact-journal/journal-state/internal/commands';
import type { DeltaKind, StateDelta } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import {
  checkWellFormed,
  checkedDelta,
  checkFilePath,
  deltaOfDocument,
  FILE_FIELDS,
  fileOf,
  isAccountTable,
  isFolder,
  keyOfPart,
  KINDS,
  MOUNT_FIELDS,
  type NewFiles,
  type Table,
} from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { accountDelta, namedFields } from '../../input/accounts.ts';
import { addChangeOptions, commitChange, type ChangeFlags } from '../../input/change.ts';
import { addSecretOption } from '../../input/contents.ts';
import { presentFiles, type ChangedScope } from '../../input/present-files.ts';
import { accountFields, addManagedOptions, fieldsIn, optionOf } from '../../input/set-options.ts';
import { addKindArgument, reserveOption } from '../../kinds.ts';
import { isFileTable, type SiteKind } from '@pact-journal/journal-state/internal/effect';
import { fileFieldsWith } from '@pact-journal/journal-state/internal/commands';
import { stagedFile } from '../../site/staged.ts';
import { unlessDenied } from '../../connection/endpoint-errors.ts';

interface SetFlags extends ChangeFlags, Table {
  readonly type?: string;
  readonly options?: string;
  readonly mode?: number;
  readonly owner?: string;
  readonly from?: string;
  readonly content?: string;
  readonly template?: boolean;
  readonly secret?: boolean;
  readonly syntax?: string;
  readonly line?: readonly string[];
  readonly block?: string;
  readonly part?: string;
  readonly replaces?: readonly string[];
}

const FILE_ATTRIBUTES = [...fileFieldsWith('option'), 'link', 'directory', 'absent'];

const FIELDS_OF_KINDS: Readonly<Partial<Record<SiteKind, readonly string[]>>> = {
  files: [...FILE_ATTRIBUTES, 'secret', 'line', 'block'],
  mounts: ['type', 'options'],
  users: accountFields('users'),
  unix_groups: accountFields('unix_groups'),
  packages: ['absent'],
  variables: ['template', 'syntax', 'secret'],
};

/** Warns of options without an effect. Refuses them for accounts and variables, and a `--secret`, because the value would be public. */
function checkOptions(kind: SiteKind, flags: SetFlags, { out }: CliContext): void {
  const seen = new Set(FIELDS_OF_KINDS[kind]);
  for (const [other, fields] of Object.entries(FIELDS_OF_KINDS))
    for (const field of Object.keys(fieldsIn(flags, fields)).filter((name) => !seen.has(name))) {
      seen.add(field);
      const option = optionOf(field).replace(/[A-Z]/u, '-$&').toLowerCase();
      const message = `--${option}: only ${other} have this option: remove it, or use "set ${other}"`;
      if (option === 'secret' || isFileTable(kind)) throw new CliError('usage', message);
      out.warn(message);
    }
  if (
    flags.secret === true &&
    kind !== 'variables' &&
    (flags.from ?? flags.content ?? flags.line ?? flags.block) === undefined
  )
    throw new CliError('usage', '--secret: only a content can be secret: add --from FILE or --content TEXT');
}

const definedIn = (fields: Table): Table =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));

export function register(program: Command, context: CliContext): void {
  const command = addKindArgument(program.command('set'))
    .description('Declare one item in a scope. "set KIND --help" has the options of a kind.')
    .argument('<key>', 'the name of the item, such as a path, a user or a kernel setting')
    .argument('[value]', 'the new value')
    .option('--type <name>', 'type of the file system')
    .option('--options <list>', 'mount options, separated by commas', (text) =>
      MOUNT_FIELDS.options(text, '--options'),
    )
    .option('--mode <octal>', 'permissions such as 0644', (text) => FILE_FIELDS.mode(text, '--mode'))
    .option('--owner <user:group>', 'owner', (text) => FILE_FIELDS.owner(text, '--owner'))
    .option('--from <file>', 'file with the new content, at most 16 MiB, or a directory of such files')
    .option('--content <text>', 'the new content itself')
    .option('--template', 'the content has names such as {{node.name}}, or Liquid tags')
    .option('--syntax <name>', 'liquid or plain for a template, json for a variable', (text) =>
      FILE_FIELDS.syntax(text, '--syntax'),
    )
    .option('--link <target>', 'the path is a symbolic link', (text) => FILE_FIELDS.link(text, '--link'))
    .option('--directory', 'the path is a directory')
    .option('--absent', 'the path, package, user or Unix group must not exist')
    .option('--reload <units>', 'units to reload after a change, separated by commas', (text) =>
      FILE_FIELDS.reload(text, '--reload'),
    )
    .option('--restart <units>', 'units to restart after a change, separated by commas', (text) =>
      FILE_FIELDS.restart(text, '--restart'),
    )
    .option('--force', 'accept a value that no node can use')
    .option('--secret', 'only administrators and nodes with the file can read the new content')
    .option('--no-secret', 'the new content is public, although it looks like a secret or replaces one');
  addSecretOption(addManagedOptions(command));
  for (const option of command.options) {
    const name = option.attributeName();
    const kinds = Object.entries(FIELDS_OF_KINDS).flatMap(([kind, fields]) =>
      fields.map(optionOf).includes(name) ? kind : [],
    );
    if (name !== 'force') reserveOption(option, kinds.length > 0 ? kinds : ['files', 'variables']);
  }
  addChangeOptions(command);
  command.action(async (kind: SiteKind, key: string, text: string | undefined, flags: SetFlags) => {
    if (isAccountTable(kind) && (text ?? flags.from ?? flags.content) !== undefined)
      throw new CliError(
        'usage',
        `${kind} ${key}: an account has no value: pass options such as --uid or --gid`,
      );
    if (kind !== 'files' && kind !== 'variables' && (flags.from ?? flags.content) !== undefined)
      throw new CliError('usage', `${kind} ${key}: only files have contents: pass a value`);
    checkOptions(kind, flags, context);
    const fields = isAccountTable(kind) ? namedFields(fieldsIn(flags, accountFields(kind))) : undefined;
    await commitChange(context, { ...flags, fields }, (files) => {
      if (isAccountTable(kind)) {
        const account = { table: kind, name: key, given: fieldsIn(flags, accountFields(kind)) };
        return (journal, scope) => accountDelta(journal, scope, files, account);
      }
      if (kind === 'variables') return variableDelta(key, text, flags, files);
      if (kind !== 'files') return valueDelta(kind, key, text, flags);
      const delta = fileDelta(key, text, flags, files);
      const [item] = delta.files;
      if (flags.force !== true) checkWellFormed(delta);
      return item?.action === 'Modify'
        ? (journal, scope) => completedFile(journal, scope, item, flags)
        : delta;
    });
  });
}

/** The journal completes a Modify from the committed file. Without one, it applies to the file that waits in a rollout, or to the image's. */
async function completedFile(
  journal: JournalClient,
  scope: ChangedScope,
  item: DeltaItem,
  flags: SetFlags,
): Promise<StateDelta> {
  const only = (file: object): StateDelta => checkedDelta({ files: [file] }, `files ${item.key}`);
  // An author can have the permission to commit, but not to read.
  const waiting = await unlessDenied(stagedFile(journal, scope, item.key));
  const isEdit =
    item.value === null && !('type' in (item.spec ?? {})) && (flags.mode ?? flags.owner) !== undefined;
  if (waiting === undefined && !isEdit) return only(item);
  if (((await unlessDenied(presentFiles(journal, scope, item.key))) ?? [item]).some(Boolean))
    return only(item);
  return only(
    waiting
      ? wholeItem('files', item, { ...waiting, set_by: entrySeq(0) })
      : { ...item, spec: { ...item.spec, edit: 'attributes' } },
  );
}

function valueDelta(kind: DeltaKind, given: string, text: string | undefined, flags: SetFlags): StateDelta {
  const [key, where] = [canonicalKey(kind, given), `${kind} ${given}`];
  if (kind === 'packages' && flags['absent'] === true) {
    if (text !== undefined) throw new CliError('usage', `${where}: pass a version or --absent, not both`);
    return checkedDelta({ packages: [{ action: 'Remove', key }] }, where);
  }
  const value = text === undefined ? (kind === 'packages' ? '*' : undefined) : KINDS[kind].value(text, where);
  const spec =
    (flags.type ?? flags.options) === undefined ? undefined : { fs_type: flags.type, options: flags.options };
  if ((value ?? spec) === undefined) throw new CliError('usage', `${where}: pass a value`);
  return checkedDelta({ [kind]: [{ action: 'Modify', key, value, spec }] }, where);
}

function variableDelta(name: string, text: string | undefined, flags: SetFlags, files: NewFiles): StateDelta {
  const { content, from: source, secret, syntax, template } = flags;
  if ([text, content, source].filter((each) => each !== undefined).length !== 1)
    throw new CliError('usage', `variables ${name}: pass a value, or --from FILE`);
  const given = source === undefined ? { content: `${text ?? content ?? ''}\n` } : { source };
  const variables = { [name]: { ...given, ...definedIn({ secret, syntax, template }) } };
  return deltaOfDocument(files.takeFrom({ variables }, '-', 'set'), 'set');
}

function fileDelta(given: string, hash: string | undefined, flags: SetFlags, files: NewFiles): StateDelta {
  const { from, content, line, block, mode, template, secret, syntax } = flags;
  const [key, where] = [keyOfPart(canonicalKey('files', given), flags.part), `files ${given}`];
  const fields = definedIn({
    ...fieldsIn(flags, FILE_ATTRIBUTES),
    mode: mode?.toString(8).padStart(4, '0'),
    replaces: flags.replaces?.filter(Boolean),
    edit: line ? 'lines' : block === undefined ? undefined : 'block',
  });
  const values = [hash, from, content, line, block].filter((each) => each !== undefined).length;
  if (values > 1 || values + Object.keys(fields).length === 0)
    throw new CliError(
      'usage',
      `${where}: pass one of the hash, --from FILE and --content TEXT, or --line or --block`,
    );
  if (from !== undefined && isFolder(from)) {
    const document = { files: { [key]: { ...fields, ...definedIn({ secret }), source: from } } };
    return deltaOfDocument(files.takeFrom(document, '-', '--from'), '--from');
  }
  const text = content ?? block;
  const lines = text === undefined ? line && FILE_FIELDS.lines(line.filter(Boolean), '--line') : [text];
  if ((from ?? lines) !== undefined) checkFilePath(given, where);
  const options = { path: key, template, syntax, secret };
  const value = lines ? files.take(lines, options) : from === undefined ? hash : files.read(from, options);
  const implied = {
    hash: value,
    syntax: template && files.syntaxOf(value ?? ''),
    directory: flags['purge'] === true || undefined,
  };
  const { spec } = fileOf({ ...definedIn(implied), ...fields }, where, true);
  return checkedDelta({ files: [{ action: 'Modify', key, value, spec }] }, where, (reason) =>
    reason.replace('files[0].spec.', ''),
  );
}
