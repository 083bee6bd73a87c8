/** Defines which text of a change a search reads. The server selects entries with it, and `log --patch` selects their items. */
import { fieldsOf, formerOf, type StoredItem, type Wording } from './item-words.ts';
import { itemName, siteKey, type SiteKind } from '../config/site-kinds.ts';
import type { Effect, ItemEffect } from './types.ts';
import { changeLines, groupWords, moveWords, policyWords } from './words.ts';

const hasText = (lines: readonly string[], text: string): boolean =>
  lines.some((each) => each.toLowerCase().includes(text.toLowerCase()));

/** Returns `NAME=VALUE`, once per element of a list. */
const pairs = (name: string, value: unknown): readonly string[] =>
  [value ?? []].flat().map((each) => `${name}=${typeof each === 'string' ? each : JSON.stringify(each)}`);

function onlyOnOneSide(before: readonly string[], after: readonly string[]): readonly string[] {
  const [old, now] = [new Set(before), new Set(after)];
  return [...before.filter((each) => !now.has(each)), ...after.filter((each) => !old.has(each))];
}

function pairsOf(item: StoredItem, wording: Wording): readonly string[] {
  const { key, kind } = siteKey(item);
  const variable = kind === 'variables' ? wording.contents?.get(item.value ?? '')?.trimEnd() : undefined;
  const fields: readonly (readonly [string, unknown])[] = Object.entries(
    fieldsOf(item, wording) ?? item.spec ?? {},
  );
  return [
    ...pairs(key, item.kind === 'files' ? variable?.match(/^.*$/u)?.[0] : item.value),
    ...fields.flatMap(([name, value]) =>
      pairs(
        name,
        name === 'mode' && typeof value === 'number' ? [value.toString(8), `0${value.toString(8)}`] : value,
      ),
    ),
  ];
}

/** `files` includes the variables and the accounts. */
export const isOfKinds = (item: StoredItem, kinds: readonly SiteKind[] | undefined): boolean =>
  kinds?.some((kind) => kind === item.kind || kind === siteKey(item).kind) ?? true;

/** Searches the printed lines of an item, except the context of a diff, and each changed field as `NAME=VALUE`. */
export function itemHasText(item: ItemEffect, wording: Wording, text: string): boolean {
  const printed = changeLines(item, wording).filter(
    ({ style }, at) => at === 0 || style === 'added' || style === 'removed',
  );
  const fields = onlyOnOneSide(pairsOf(formerOf(item), wording), pairsOf(item, wording));
  return hasText([itemName(item), ...printed.map((each) => each.text), ...fields], text);
}

/** Searches the changes that are not items: policies, moves and groups. */
export const structureHasText = ({ groups, moves, policy }: Effect, text: string): boolean =>
  hasText(
    [
      ...policy.flatMap((each) => [
        policyWords(each),
        ...onlyOnOneSide(pairs(each.field, each.from), pairs(each.field, each.to)),
      ]),
      ...moves.map(moveWords),
      ...groups.map(groupWords),
    ],
    text,
  );
