import type { JournalClient } from '@pact-journal/journal-client';
import { SCOPES } from './story.ts';

export interface Contents {
  readonly entries: readonly unknown[];
  readonly operations: readonly unknown[];
  readonly configurations: readonly unknown[];
}

/** Reads a journal with the calls that every release has. */
export async function contentsOf(client: JournalClient): Promise<Contents> {
  const configurationOf = async (scope: (typeof SCOPES)[number]): Promise<unknown> =>
    (await all(client.effectiveConfig(scope))).map(({ kind, key, value, spec }) => ({
      kind,
      key,
      value,
      spec,
    }));
  return {
    entries: await all(client.entries()),
    operations: await all(client.operations()),
    configurations: await Promise.all(SCOPES.map(configurationOf)),
  };
}

export async function all<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}
