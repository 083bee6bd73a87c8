/** Gives the fields of a delta item the same types as in a table. `parseStateDelta` then checks the item's structure. */
import type { DeltaKind } from '@pact-journal/journal-state';
import { EDIT_FIELDS } from './edits.ts';
import { HASHED_FILE_FIELDS } from './file.ts';
import { KINDS, MOUNT_FIELDS } from './kinds.ts';
import { deltaMode, recordedMode } from './mode.ts';
import {
  boolean,
  isList,
  isTable,
  refuse,
  required,
  text,
  type FieldTypes,
  type ValueParser,
  type Table,
} from './values.ts';

const { owner, template } = HASHED_FILE_FIELDS;
const { type: fs_type, ...mount } = MOUNT_FIELDS;

/** Returns a parser for a table. It leaves null and unknown fields to `parseStateDelta`. */
function tableWith(fields: FieldTypes, example: string): ValueParser<Table> {
  return (table, where) => {
    if (!isTable(table)) return refuse(table, where, `a table such as ${example}`);
    const typed = Object.entries(table).map(([name, value]): [string, unknown] => {
      const parse = value !== null && Object.hasOwn(fields, name) ? fields[name] : undefined;
      return [name, parse === undefined ? value : parse(value, `${where}.${name}`)];
    });
    return Object.fromEntries(typed);
  };
}

function itemParser(kind: DeltaKind, mode: ValueParser<number>): ValueParser<Table> {
  const spec = (parseMode: ValueParser<number>): ValueParser<Table> =>
    kind === 'mounts'
      ? tableWith({ ...mount, fs_type }, '{"fs_type": "nfs4"}')
      : tableWith({ mode: parseMode, owner, template, ...EDIT_FIELDS }, '{"mode": "0644"}');
  const fields: FieldTypes = {
    action: required('Add'),
    key: text('vm.swappiness'),
    value: KINDS[kind].value,
    previous: text('1'),
    spec: spec(mode),
    previous_spec: spec(recordedMode),
    cleared: (names, where) =>
      isList(names)
        ? names.map((name) => required('options')(name, where))
        : refuse(names, where, 'a list such as ["options"]'),
    if_missing: (value, where) => boolean(value, where) || undefined,
  };
  return tableWith(fields, '{"action": "Add", "key": "NAME", "value": "1"}');
}

/** Parses the items of one kind. The journal and `capture` always write `previous`, and their modes are exact. */
export function typedItems(kind: DeltaKind, items: readonly unknown[], where: string): readonly Table[] {
  const [recorded, written] = [itemParser(kind, recordedMode), itemParser(kind, deltaMode)];
  return items.map((item, at) =>
    (isTable(item) && 'previous' in item ? recorded : written)(item, `${where}[${String(at)}]`),
  );
}
