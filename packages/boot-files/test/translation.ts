/** Builds items, and reads what their translation returns. */
import { expect } from 'vitest';
import { GENERATED_MARK } from '../src/system-file.ts';
import type { Item, Translation } from '../src/system-file.ts';

export const items = (entries: Readonly<Record<string, string | Item>>): ReadonlyMap<string, Item> =>
  new Map(
    Object.entries(entries).map(([key, item]) => [key, typeof item === 'string' ? { value: item } : item]),
  );

/** Returns the text below the first line, or `-> target` for a link, by path. */
export const contentOf = ({ files }: Translation): Readonly<Record<string, string>> =>
  Object.fromEntries(
    files.map(({ path, content }) => [
      path,
      'link' in content
        ? `-> ${content.link}`
        : 'directory' in content
          ? 'directory'
          : belowMark(Buffer.from(content).toString()),
    ]),
  );

const belowMark = (text: string): string => {
  expect(text).toContain(`${GENERATED_MARK}\n`);
  return text.slice(GENERATED_MARK.length + 1);
};

export const reasons = ({ leftOut }: Translation): Readonly<Record<string, string>> =>
  Object.fromEntries(leftOut.map(({ key, reason }) => [key, reason]));
