/** `pact-journal edit`: changes the configuration of a scope in an editor. */
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  canonicalKey,
  deltaSize,
  formatScope,
  type DeltaItem,
  type StateDelta,
} from '@pact-journal/journal-state';
import { isAttributes, mapKinds } from '@pact-journal/journal-state/internal/config';
import type { Command } from 'commander';
import { sameItem, readDelta, NewFiles, writeDocument } from '@pact-journal/site-config/internal/files';
import { withJournal } from '../../connection/journal.ts';
import type { CliContext } from '../../context.ts';
import { CliError } from '../../errors.ts';
import { addChangeOptions, commitChange, type ChangeFlags } from '../../input/change.ts';
import { effectiveItems } from '../../input/declared.ts';
import { addSecretOption } from '../../input/contents.ts';
import { requiredScope } from '../../options.ts';
import { siteKey, type SiteKind } from '@pact-journal/journal-state/internal/effect';
import { addKindArgument } from '../../kinds.ts';
import { siteDocumentOf } from '../../site/write-folder.ts';

type Values = ReadonlyMap<string, DeltaItem>;

export function register(program: Command, context: CliContext): void {
  const command = addKindArgument(program.command('edit'), '[kind]').description(
    'Edit the configuration of a scope, or one kind of it, as TOML in $EDITOR, and commit the difference.',
  );
  addSecretOption(command);
  addChangeOptions(command).action(async (kind: SiteKind | undefined, flags: ChangeFlags) => {
    const scope = requiredScope(flags);
    const [before, document] = await withJournal(context, async (journal) => {
      const items = usuallySpelled(await effectiveItems(journal, scope), kind);
      return [items, await siteDocumentOf(context.out, items)] as const;
    });
    const folder = await mkdtemp(join(tmpdir(), 'pact-edit-'));
    const file = join(folder, 'configuration.toml');
    const head = `# The configuration of ${formatScope(scope)}. Save and close this file to commit your changes.\n`;
    await writeFile(file, head + writeDocument(document, 'toml'));
    try {
      runEditor(file);
      const files = new NewFiles(flags);
      const delta = difference(before, await readDelta(context, file, files, { force: true }));
      if (deltaSize(delta) === 0) context.out.line('nothing changed');
      else await commitChange(context, flags, () => delta, files);
    } catch (error) {
      context.out.note(`your changes are still in ${file}`);
      throw error;
    }
    await rm(folder, { recursive: true });
  });
}

/** The edited file is read with the usual spelling of each key. Another one would count as a change. */
function usuallySpelled(stored: StateDelta, only: SiteKind | undefined): StateDelta {
  return mapKinds((kind) => {
    const items = new Map<string, DeltaItem>();
    for (const item of stored[kind]) {
      const key = canonicalKey(kind, item.key);
      if (only !== undefined && siteKey({ kind, key }).kind !== only) continue;
      if (key === item.key || !items.has(key)) items.set(key, { ...item, key });
    }
    return [...items.values()];
  });
}

function runEditor(file: string): void {
  const editor = process.env['VISUAL'] ?? process.env['EDITOR'] ?? 'vi';
  const { error, status } = spawnSync('sh', ['-c', `${editor} "$1"`, 'sh', file], { stdio: 'inherit' });
  if (error !== undefined || status !== 0)
    throw new CliError('failed', `the editor "${editor}" failed: set EDITOR. Nothing was committed`);
}

/** Returns a Modify of only the edited attributes, as `set` makes it, so that the scope still inherits the others. */
function changedAttributes(item: DeltaItem): readonly DeltaItem[] {
  const { action, previous, value } = item;
  if (action !== 'Add' || value === null || !isAttributes(value) || !isAttributes(previous ?? value))
    return [item];
  const [before, after] = [attributesOf(previous ?? ''), attributesOf(value)];
  // With `inherit`, the text says what the scope itself declares. An empty attribute hides a deleted one.
  const edited = [...new Set([...after.keys(), ...before.keys()])]
    .filter((name) => after.has('inherit') || after.get(name) !== before.get(name))
    .map((name) => after.get(name) ?? `${name}=`);
  return edited.length === 0 ? [] : [{ ...item, action: 'Modify', value: edited.join(' ') }];
}

/** Returns the text of each attribute by its name, with all its repeats. */
function attributesOf(value: string): ReadonlyMap<string, string> {
  const attributes = new Map<string, string>();
  for (const [part, name = ''] of value.matchAll(/([^\s=]+)=\S*/gu))
    attributes.set(name, `${attributes.get(name) ?? ''} ${part}`.trim());
  return attributes;
}

/** Returns the items that lead from one configuration to the other, with the previous values. */
function difference(before: StateDelta, after: StateDelta): StateDelta {
  return mapKinds((kind) => {
    const old: Values = new Map(before[kind].map((item) => [item.key, item]));
    const wanted: Values = new Map(after[kind].map((item) => [item.key, item]));
    const changed = after[kind].filter((item) => !sameItem(item, old.get(item.key)));
    const removed = before[kind].filter(({ key }) => !wanted.has(key));
    return [
      ...changed
        .map((item) => ({ ...item, previous: old.get(item.key)?.value ?? null }))
        .flatMap((item) => (kind === 'network' ? changedAttributes(item) : [item])),
      ...removed.map(({ key, value }) => ({ action: 'Remove', key, previous: value, value: null }) as const),
    ];
  });
}
