/** `pact-journal set`: declares one value. */
import { canonicalKey } from '@pact-journal/journal-state';
import type { DeltaKind } from '@pact-journal/journal-state';
import type { Command } from 'commander';
import {
  checkedDelta,
  checkFilePath,
  deltaOfDocument,
  FILE_FIELDS,
  fileOf,
  isFolder,
  KINDS,
  MOUNT_FIELDS,
  type Table,
} from '@pact-journal/site-config/internal/files';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { addChangeOptions, commitChange, type ChangeFlags } from '../../input/change.ts';
import { addSecretOption } from '../../input/contents.ts';
import { kindArgument } from '../../options.ts';

interface SetFlags extends ChangeFlags {
  readonly type?: string;
  readonly options?: string;
  readonly mode?: number;
  readonly owner?: string;
  readonly from?: string;
  readonly content?: string;
  readonly template?: boolean;
  readonly secret?: boolean;
  readonly syntax?: string;
  readonly link?: string;
  readonly directory?: boolean;
  readonly absent?: boolean;
  readonly reload?: readonly string[];
  readonly restart?: readonly string[];
}

const OPTIONS_OF_KINDS = {
  files: [
    'mode',
    'owner',
    'template',
    'secret',
    'syntax',
    'link',
    'directory',
    'absent',
    'reload',
    'restart',
  ],
  mounts: ['type', 'options'],
} as const;

/** Warns of options without an effect. Refuses a `--secret` without an effect, because the value would be public. */
function checkOptions(kind: DeltaKind, flags: SetFlags, { out }: CliContext): void {
  for (const [other, options] of Object.entries(OPTIONS_OF_KINDS))
    for (const option of options.filter((name) => other !== kind && flags[name] !== undefined)) {
      const message = `--${option}: only ${other} have this option: remove it, or use "set ${other}"`;
      if (option === 'secret') throw new CliError('usage', message);
      out.warn(message);
    }
  if (flags.secret === true && (flags.from ?? flags.content) === undefined)
    throw new CliError('usage', '--secret: only a content can be secret: add --from FILE or --content TEXT');
}

const definedIn = (fields: Table): Table =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));

export function register(program: Command, context: CliContext): void {
  const command = program
    .command('set')
    .description('Set one value, for example: pact-journal set kernel vm.swappiness 10 --vcluster ml')
    .addArgument(kindArgument())
    .argument('<key>', 'for example the kernel parameter, the mount point or the name of the package')
    .argument('[value]', 'the new value; for a mount its source, for a file its hash')
    .option('--type <name>', 'type of the file system (mounts only)')
    .option('--options <list>', 'mount options, separated by commas (mounts only)', (text) =>
      MOUNT_FIELDS.options(text, '--options'),
    )
    .option('--mode <octal>', 'permissions such as 0644 (files only)', (text) =>
      FILE_FIELDS.mode(text, '--mode'),
    )
    .option('--owner <user:group>', 'owner (files only)', (text) => FILE_FIELDS.owner(text, '--owner'))
    .option(
      '--from <file>',
      'file with the new content, at most 16 MiB, or a folder of such files (files only)',
    )
    .option('--content <text>', 'the new content itself (files only)')
    .option('--template', 'the content has names such as {{node.name}}, or Liquid tags (files only)')
    .option('--syntax <name>', 'liquid or plain for a template, json for a variable (files only)', (text) =>
      FILE_FIELDS.syntax(text, '--syntax'),
    )
    .option('--link <target>', 'the path is a symbolic link (files only)', (text) =>
      FILE_FIELDS.link(text, '--link'),
    )
    .option('--directory', 'the path is a directory (files only)')
    .option('--absent', 'the path must not exist (files only)')
    .option('--reload <units>', 'units to reload after a change, separated by commas (files only)', (text) =>
      FILE_FIELDS.reload(text, '--reload'),
    )
    .option(
      '--restart <units>',
      'units to restart after a change, separated by commas (files only)',
      (text) => FILE_FIELDS.restart(text, '--restart'),
    )
    .option('--force', 'accept a value that no node can use')
    .option('--secret', 'only administrators and nodes with the file can read the new content')
    .option('--no-secret', 'the new content is public, although it looks like a secret or replaces one');
  addSecretOption(command);
  addChangeOptions(command);
  command.action(async (kind: DeltaKind, key: string, text: string | undefined, flags: SetFlags) => {
    const { from, content, mode, owner, template, secret, syntax, link, directory, absent, reload, restart } =
      flags;
    if (kind !== 'files' && (from ?? content) !== undefined)
      throw new CliError('usage', `${kind} ${key}: only files have contents: pass a value`);
    checkOptions(kind, flags, context);
    const spec =
      kind === 'files'
        ? { mode, owner, template, syntax, link, directory, absent, reload, restart }
        : { fs_type: flags.type, options: flags.options };
    const hasSpec = Object.values(spec).some((attribute) => attribute !== undefined);
    const values = [text, from, content].filter((each) => each !== undefined).length;
    if (values > 1 || (values === 0 && !hasSpec)) {
      const choices = kind === 'files' ? 'one of the hash, --from FILE and --content TEXT' : 'a value';
      throw new CliError('usage', `${kind} ${key}: pass ${choices}`);
    }
    await commitChange(context, flags, (files) => {
      const name = canonicalKey(kind, key);
      const where = `${kind} ${key}`;
      const fields = definedIn({ ...spec, mode: mode?.toString(8).padStart(4, '0') });
      if (from !== undefined && isFolder(from)) {
        const document = { files: { [name]: { ...fields, ...definedIn({ secret }), source: from } } };
        return deltaOfDocument(files.takeFrom(document, '-', '--from'), '--from');
      }
      if ((from ?? content) !== undefined) checkFilePath(key, where);
      const given = text === undefined ? undefined : KINDS[kind].value(text, `${kind} ${key}`);
      const options = { path: name, template, syntax, secret };
      const value =
        content === undefined
          ? from === undefined
            ? given
            : files.read(from, options)
          : files.take(content, options);
      const needed = template === true ? files.syntaxOf(value ?? '') : undefined;
      const attributes =
        kind === 'files'
          ? fileOf({ ...definedIn({ hash: value, syntax: needed }), ...fields }, where).spec
          : spec;
      const item = { action: 'Modify', key: name, value, ...(hasSpec ? { spec: attributes } : {}) };
      return checkedDelta({ [kind]: [item] }, where);
    });
  });
}
