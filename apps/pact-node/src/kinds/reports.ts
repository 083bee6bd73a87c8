/** The kinds that change nothing on the node. */
import {
  field,
  itemFormat,
  OMITTED,
  reasonIn,
  textOf,
  type BundleItem,
  type Reason,
} from '@pact-journal/boot-files/internal/protocol';
import { derivedItem } from '../bundle/derived.ts';
import { NotApplied, STAGES, type ItemKind, type KindRules } from './kind.ts';

/** Its record alone tells later runs that the node has seen something. */
export const NOTE = itemFormat('note', { topic: field.optional });
/** What the node has found wrong with a declaration. */
export const PROBLEM = itemFormat('problem', {
  reason: { encode: textOf, decode: (text = '') => reasonIn(text) },
});

export const noteKind: ItemKind<object, null> = {
  format: NOTE,
  stage: STAGES.sources,
  declare: () => ({}),
  observer: () => () => null,
  fields: {},
  put: () => undefined,
};

/** A declaration that the node can only report. */
const impossible = <Item extends BundleItem>(
  format: KindRules<Item>['format'],
  reasonOf: (item: Item) => Reason,
): ItemKind<{ readonly reason: Reason }, null, never, Item> => ({
  format,
  stage: STAGES.last,
  declare: (item) => ({ reason: reasonOf(item) }),
  observer: () => () => null,
  fields: { reason: (reason) => reason },
  put({ declared }) {
    throw new NotApplied(declared.reason);
  },
});

export const problemKind = { ...impossible(PROBLEM, ({ reason }) => reason), isProblem: true };

export const omittedKind = {
  ...impossible(OMITTED, ({ reason }) => ({ code: 'leftOut', detail: reason })),
  leavesOut: true,
};

export const unknownKind = impossible({ type: '', read: (item) => item }, () => ({ code: 'tooOld' }));

/** Returns the item that reports a declaration which the node cannot use. */
export const leftOut = (name: string, reason: string): BundleItem =>
  derivedItem(OMITTED, name, name, { reason });
