/** The contents of files, and the values of groups. */
import { isUtf8 } from 'node:buffer';
import { fromJson, journal } from '@pact-journal/journal-proto';
import type { Declaration } from '@pact-journal/journal-state';
import type { ContentAnswer, GroupAnswer } from './answers.ts';
import type { ServiceCalls } from './calls.ts';

const SHOWN_BYTES_MAX = 64 * 1024;
const SHOWN_KEYS_MAX = 200;

export async function groupAnswer(calls: ServiceCalls, parameters: URLSearchParams): Promise<GroupAnswer> {
  const [name, search] = [parameters.get('name'), (parameters.get('search') ?? '').toLowerCase()];
  const pages = await calls.list(journal.ChangeServiceDefinition.listGroupValues, {});
  const values = pages
    .flatMap(({ declarations }) => declarations.map((json) => fromJson<Declaration>(json, 'declarations')))
    .filter(
      ({ group, kind, item }) => group === name && `${kind} ${item.key}`.toLowerCase().includes(search),
    );
  return { values: values.slice(0, SHOWN_KEYS_MAX), total: values.length };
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
