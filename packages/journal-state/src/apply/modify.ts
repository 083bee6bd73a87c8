/** Completes Modify items: the fields that they do not contain keep their present value. */
import { canonicalJson } from '../canonical.ts';
import { resolveKey, sameDeclared } from '../config/resolve.ts';
import { layersOf } from '../config/layers-of.ts';
import { JournalStateError, assert } from '../errors.ts';
import { changesConfiguration } from '../parse/entry.ts';
import { show } from '../parse/fields.ts';
import { checkManagedFields, fileFieldsWith, normalSpec } from '../parse/file-spec.ts';
import { formatScope, scopesIn } from '../parse/scope.ts';
import type { Tables } from '../tables/tables.ts';
import { DELTA_KINDS } from '../types.ts';
import type {
  DeltaItem,
  DeltaKind,
  FileSpec,
  MountSpec,
  NewConfigEntry,
  Scope,
  StateDelta,
} from '../types.ts';
import type { EffectiveItem } from '../view.ts';

/**
 * Returns the entry with complete items. Missing fields of a Modify get the present values of the scope. So the journal
 * contains the complete value, and a rollback or the end of a TTL needs no other entry to restore it. Returns the same
 * entry if nothing is missing. @throws JournalStateError `nothingToModify` with the field, if there is no present value
 */
export function wholeEntry(tables: Tables, entry: NewConfigEntry): NewConfigEntry {
  const { entry_type, scope, state_delta } = entry;
  const changes = changesConfiguration(entry_type) || entry_type === 'PendingApproval';
  if (tables.rules === 0 || state_delta === null || !changes) return entry;
  let filled: { -readonly [Kind in DeltaKind]: readonly DeltaItem[] } | undefined;
  for (const kind of DELTA_KINDS) {
    const items = state_delta[kind];
    if (items.length === 0 || items.every((item) => isWhole(kind, item))) continue;
    const scopes = scopesIn(scope).map((one) => ({ scope: one, layers: layersOf(tables, one) }));
    const whole = items.map((item, at) => {
      if (isWhole(kind, item)) return item;
      const of = tables.scopes.keys.find(kind, item.key);
      const [first, ...others] = scopes.map((one) => ({
        ...one,
        present: (of === undefined ? undefined : resolveKey(one.layers, of)) ?? undefined,
      }));
      assert(first !== undefined, 'an entry has a scope');
      if (first.present === undefined) checkNew(kind, item, first.scope, at);
      const result = wholeItem(kind, item, first.present);
      if (kind === 'files') checkFile(item, result, first.present);
      for (const other of others) {
        if (sameDeclared(other.present, first.present)) continue;
        if (other.present === undefined) checkNew(kind, item, other.scope, at);
        if (kind === 'files') checkFile(item, result, other.present);
        if (canonicalJson(wholeItem(kind, item, other.present)) !== canonicalJson(result))
          refuseDifference(`entry.state_delta.${kind}[${String(at)}]`, item, [first.scope, other.scope]);
      }
      return result;
    });
    filled = { ...(filled ?? state_delta), [kind]: whole };
  }
  return filled === undefined ? entry : { ...entry, state_delta: filled satisfies StateDelta };
}

/** An entry declares the same item for all of its nodes. */
function refuseDifference(path: string, { key }: DeltaItem, [one, other]: readonly [Scope, Scope]): never {
  const why = `${formatScope(one)} and ${formatScope(other)} have different values of ${show(key)}`;
  throw new JournalStateError(
    'nothingToModify',
    `${path}: must be complete, because ${why}; give all of its fields, or change the nodes separately`,
    { path },
  );
}

/** Returns true if no field can be missing. */
export function isWhole(kind: DeltaKind, { action, value }: DeltaItem): boolean {
  return action !== 'Modify' || (value !== null && kind !== 'mounts' && kind !== 'files');
}

/** A Modify of a key without a value declares the key, if it contains all required fields. */
function checkNew(kind: DeltaKind, { key, value, spec }: DeltaItem, scope: Scope, at: number): void {
  if (kind === 'files' && (fileOf(spec).type ?? fileOf(spec).edit) !== undefined) return;
  const hasValue = value !== null && (value !== '' || kind !== 'mounts');
  if (hasValue && (kind !== 'mounts' || mountOf(spec)?.fs_type)) return;
  const path = `entry.state_delta.${kind}[${String(at)}].${hasValue ? 'spec.fs_type' : 'value'}`;
  const why = `${formatScope(scope)} has no ${show(key)} that a Modify could take it from`;
  throw new JournalStateError('nothingToModify', `${path}: must be given, because ${why}`, { path });
}

/** Returns a Modify with the missing fields of the present item. */
export function wholeItem(kind: DeltaKind, item: DeltaItem, present: EffectiveItem | undefined): DeltaItem {
  const { action, cleared: _done, key, previous, previous_spec, spec: _named, ...rest } = item;
  const value =
    kind === 'mounts' ? item.value || (present?.value ?? null) : (rest.value ?? present?.value ?? null);
  const spec =
    kind === 'mounts'
      ? wholeMount(item, present, value ?? '')
      : kind === 'files'
        ? wholeFile(item, present)
        : undefined;
  return {
    action,
    key,
    previous,
    ...(previous_spec === undefined ? {} : { previous_spec }),
    ...(spec === undefined ? {} : { spec }),
    value: fileOf(spec).type === undefined ? value : null,
  };
}

const mountOf = (spec: DeltaItem['spec']): MountSpec | undefined =>
  spec !== undefined && 'source' in spec ? spec : undefined;

/** An empty field means a missing one, unless it is in `cleared`. */
function wholeMount(
  item: DeltaItem,
  present: EffectiveItem | undefined,
  source: string,
): MountSpec | undefined {
  const named = mountOf(item.spec);
  const before = mountOf(present?.spec);
  const cleared = new Set(item.cleared);
  const fs_type = cleared.has('fs_type') ? '' : named?.fs_type || before?.fs_type || '';
  const options = cleared.has('options') ? '' : named?.options || before?.options || '';
  const read_only = !cleared.has('read_only') && (named?.read_only === true || before?.read_only === true);
  return fs_type === '' && options === '' && !read_only ? undefined : { fs_type, options, read_only, source };
}

const fileOf = (spec: DeltaItem['spec']): FileSpec => (spec !== undefined && !('source' in spec) ? spec : {});

/** Present fields stay if they fit the result. */
function wholeFile(item: DeltaItem, present: EffectiveItem | undefined): FileSpec | undefined {
  const [old, named, basic] = [fileOf(present?.spec), fileOf(item.spec), basicFile(item, present) ?? {}];
  const value = basic.type === undefined ? (item.value ?? present?.value ?? null) : null;
  const edits = basic.type === undefined ? [named.edit, old.edit] : [];
  const edit = edits.find((each) => each !== undefined && (each === 'attributes') === (value === null));
  const kept = edit === old.edit && basic.type === old.type ? old : {};
  const { comment, initial, part, purge, replaces } = { ...kept, ...named };
  const { after, before } = named.after || named.before ? named : { ...kept, ...named };
  const check = named.check ?? (value === null ? undefined : old.check);
  const run = named.run ?? old.run;
  const timeout = named.timeout ?? (check?.length || run?.length ? old.timeout : undefined);
  const commands = {
    check,
    run,
    timeout,
    wait_for: named.wait_for ?? (run?.length ? old.wait_for : undefined),
  };
  const merged = { ...old, ...named };
  return normalSpec({
    ...Object.fromEntries(fileFieldsWith('lasting').map((name) => [name, merged[name]])),
    ...basic,
    ...commands,
    after,
    before,
    comment,
    edit,
    initial,
    part,
    purge,
    replaces,
  });
}

/** A client that knows no edits must not send a whole file as the new lines. Nor must a line displace a declared file. */
function checkFile(item: DeltaItem, whole: DeltaItem, present: EffectiveItem | undefined): void {
  const [path, old] = [`files[${show(item.key)}]`, fileOf(present?.spec).edit];
  checkManagedFields(fileOf(whole.spec), whole, path);
  if (item.value === null || !present?.value || fileOf(item.spec).edit === old) return;
  const form = old === undefined ? 'a whole file' : old === 'block' ? 'a block' : 'lines';
  const advice = 'give the new content in that form, or declare the item anew with "commit -f"';
  throw new JournalStateError('nothingToModify', `${path}: is declared as ${form}: ${advice}`, { path });
}

function basicFile({ spec, value }: DeltaItem, present: EffectiveItem | undefined): FileSpec | undefined {
  const [before, named] = [fileOf(present?.spec), fileOf(spec)];
  const type =
    named.type ??
    (value === null && named.template === undefined && named.syntax === undefined ? before.type : undefined);
  const { reload, restart } = { ...before, ...named };
  // The mode of a file does not fit a directory.
  const { mode, owner, target } = type === before.type ? { ...before, ...named } : named;
  if (type === 'directory') return normalSpec({ mode, owner, reload, restart, type });
  if (type !== undefined) return normalSpec({ reload, restart, target, type });
  // Another content is a template only if the change says so.
  const keepsContent = value === null || value === present?.value;
  const isNamed = named.template !== undefined || named.syntax !== undefined;
  const { syntax, template } = keepsContent && !isNamed ? before : named;
  // A client that sends only `template` for the same content may not know of its syntax.
  const kept = keepsContent && template === before.template ? before.syntax : undefined;
  return normalSpec({ mode, owner, reload, restart, syntax: syntax ?? kept, template });
}
