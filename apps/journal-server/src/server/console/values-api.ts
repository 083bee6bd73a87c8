/** The contents of files, and the values of groups. */
import { isUtf8 } from 'node:buffer';
import { status } from '@grpc/grpc-js';
import { statusOf } from '@pact-journal/journal/internal/member';
import { fromJson, journal } from '@pact-journal/journal-proto';
import type { Declaration, NamedKey } from '@pact-journal/journal-state';
import type { ContentAnswer, GroupAnswer, WithContents } from './answers.ts';
import type { ServiceCalls } from './calls.ts';
import { itemName, wantedContents, type StoredItem } from '@pact-journal/journal-state/internal/effect';

const SHOWN_BYTES_MAX = 64 * 1024;
const SHOWN_KEYS_MAX = 200;
/** The limit of one call. */
const CONTENTS_MAX = 500;

export async function groupAnswer(calls: ServiceCalls, parameters: URLSearchParams): Promise<GroupAnswer> {
  const [name, search] = [parameters.get('name'), (parameters.get('search') ?? '').toLowerCase()];
  const pages = await calls.list(journal.ChangeServiceDefinition.listGroupValues, {});
  const values = pages
    .flatMap(({ declarations }) => declarations.map((json) => fromJson<Declaration>(json, 'declarations')))
    .filter(({ group, kind, item }) => group === name && hasName({ kind, key: item.key }, search));
  const shown = values.slice(0, SHOWN_KEYS_MAX);
  return {
    values: shown,
    total: values.length,
    contents: await contentsOf(
      calls,
      shown.map(({ kind, item }) => ({ ...item, kind })),
    ),
  };
}

export const hasName = (item: NamedKey, search: string): boolean =>
  [itemName(item), `${item.kind} ${item.key}`].some((name) => name.toLowerCase().includes(search));

/** Leaves out what the caller cannot read, and very long texts. */
export async function contentsOf(
  calls: ServiceCalls,
  items: readonly StoredItem[],
): Promise<WithContents['contents']> {
  const hashes = wantedContents(items)
    .filter((hash) => /^sha256:[0-9a-f]{64}$/u.test(hash))
    .slice(0, CONTENTS_MAX);
  const request = { hashes, withPublic: true, withSecrets: false };
  if (hashes.length === 0) return {};
  const found = await calls
    .list(journal.FileServiceDefinition.getContents, request)
    .catch((error: unknown) => {
      if (statusOf(error)?.code === status.PERMISSION_DENIED) return [];
      throw error;
    });
  return Object.fromEntries(
    found.flatMap(({ hash, content }): (readonly [string, string | null])[] => {
      if (content === undefined) return [[hash, null]];
      return content.length <= SHOWN_BYTES_MAX && isUtf8(content)
        ? [[hash, Buffer.from(content).toString()]]
        : [];
    }),
  );
}

/** Returns no secret, whatever the caller's role is. */
export async function contentAnswer(
  calls: ServiceCalls,
  parameters: URLSearchParams,
): Promise<ContentAnswer> {
  const request = { hashes: [parameters.get('hash') ?? ''], withPublic: true, withSecrets: false };
  const [found] = await calls.list(journal.FileServiceDefinition.getContents, request);
  if (found?.content === undefined)
    return {
      lines: [],
      note: found?.secret === true ? 'The content is secret.' : 'The content is not available.',
    };
  if (!isUtf8(found.content)) return { lines: [], note: 'The content is not text.' };
  return {
    lines: Buffer.from(found.content.subarray(0, SHOWN_BYTES_MAX)).toString().split('\n'),
    ...(found.content.length > SHOWN_BYTES_MAX && { note: 'These are the first 64 KiB.' }),
  };
}
