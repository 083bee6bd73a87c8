/** An item is a line of a list. Only this file knows the positions in a line. */
import { hash } from 'node:crypto';

const SEPARATOR = '\u001F';
/** The ID, the type, the name and the jobs come before the fields. */
const HEAD_LENGTH = 4;

export interface ItemHead {
  readonly id: string;
  /** For reports. An item without a name is only bookkeeping. */
  readonly name: string;
  /** What follows a change, such as `restart/munge.service`. */
  readonly jobs: readonly string[];
}

/** What all items have. The format of its type reads the other fields. */
export interface BundleItem extends ItemHead {
  /** Its identity. The state folder stores it, so equal declarations must have equal lines in all releases. */
  readonly line: string;
  readonly type: string;
  /** Its first field, such as a path or a unit. */
  readonly key: string;
}

/** A line can end before a field. `encode` returns undefined for that. */
export interface FieldCodec<Value> {
  encode(value: Value): string | undefined;
  decode(text: string | undefined): Value;
}

export interface ItemFormat<Fields, Type extends string = string> {
  readonly type: Type;
  /** Returns undefined if the item has another type. Throws if a field has invalid JSON. */
  read(item: BundleItem): (BundleItem & Fields) | undefined;
  /** Reads the items of this type. */
  all(items: readonly BundleItem[]): readonly (BundleItem & Fields)[];
  lineOf(head: ItemHead, fields: Fields): string;
  make(head: ItemHead, fields: Fields): BundleItem & Fields;
  /** Keeps the rest of the line as it is, also fields that only a newer release knows. */
  changed(item: BundleItem, fields: Partial<Fields>): BundleItem;
}

export type FieldsOf<Format> = Format extends ItemFormat<infer Fields> ? Fields : never;
export type ItemOf<Format> = BundleItem & FieldsOf<Format>;

export const digestOf = (text: string): string => hash('sha256', text).slice(0, 24);

export function parseItem(line: string): BundleItem {
  const [id = '', type = '', name = '', jobs = '', key = ''] = line.split(SEPARATOR, HEAD_LENGTH + 1);
  return { line, id, type, name, jobs: jobs === '' ? [] : jobs.split(' '), key };
}

const fieldTexts = ({ line }: BundleItem): string[] => line.split(SEPARATOR).slice(HEAD_LENGTH);

const lineFrom = ({ id, name, jobs }: ItemHead, type: string, texts: readonly string[]): string =>
  [id, type, name, jobs.join(' '), ...texts].join(SEPARATOR);

/** Returns an item of which only the key is known. */
export const bareItem = (head: ItemHead, type: string, key: string): BundleItem =>
  parseItem(lineFrom(head, type, [key]));

export const withHead = <Item extends BundleItem>(item: Item, head: Partial<ItemHead>): Item => ({
  ...item,
  ...head,
  line: lineFrom({ ...item, ...head }, item.type, fieldTexts(item)),
});

/** Identifies the fields of an item, without its jobs. */
export const versionOf = (item: BundleItem): string =>
  digestOf(fieldTexts(item).join(SEPARATOR)).slice(0, 12);

/** `codecs`: in the order of the line. A new field must come last. */
export function itemFormat<const Type extends string, Fields extends object>(
  type: Type,
  codecs: { readonly [Field in keyof Fields]: FieldCodec<Fields[Field]> },
): ItemFormat<Readonly<Fields>, Type> {
  type Item = BundleItem & Fields;
  const names = Object.keys(codecs) as (keyof Fields)[];
  function decode(item: BundleItem): Item {
    const texts = item.line.split(SEPARATOR);
    const decoded = Object.assign({}, item) as Fields;
    names.forEach((name, at) => (decoded[name] = codecs[name].decode(texts[HEAD_LENGTH + at])));
    return decoded as Item;
  }
  const read = (item: BundleItem): Item | undefined => (item.type === type ? decode(item) : undefined);
  const lineOf = (head: ItemHead, fields: Fields): string =>
    lineFrom(
      head,
      type,
      names.flatMap((name) => codecs[name].encode(fields[name]) ?? []),
    );
  return {
    type,
    read,
    lineOf,
    all: (items) => items.filter((item) => item.type === type).map(decode),
    make: (head, fields) => decode(parseItem(lineOf(head, fields))),
    changed(item, fields) {
      const texts = fieldTexts(item);
      for (const [at, name] of names.entries())
        if (name in fields) texts[at] = codecs[name].encode((fields as Fields)[name]) ?? '';
      return parseItem(lineFrom(item, type, texts));
    },
  };
}
