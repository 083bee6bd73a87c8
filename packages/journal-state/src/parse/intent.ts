/** Parses what the author of a change meant, and the fields of policies in a change. */
import { ID_SIZE_BYTES_MAX, TEXT_SIZE_BYTES_MAX } from '../limits.ts';
import type { VClusterPolicy } from '../types.ts';
import type { Intent, PolicyFields } from '../intent-types.ts';
import { boolean, entrySeqOrNull, id, isRecord, refuse } from './fields.ts';
import { arrayOf, objectOf, orDefault, textOf, type Parser } from './object.ts';
import { parsePolicy } from './policy.ts';

const optional = <Value>(parse: Parser<Value>): Parser<Value | undefined> => orDefault(undefined, parse);

/** Clients print these strings, and pass them to Git. */
const hex: Parser<string> = (json, path) =>
  typeof json === 'string' && /^[\da-f]{8,64}$/u.test(json) ? json : refuse(path, '8 to 64 hex digits', json);

export const parseFieldNames: Parser<readonly string[] | undefined> = optional(
  arrayOf(textOf(ID_SIZE_BYTES_MAX), 'an array of names'),
);

export const parseIntent: Parser<Intent | undefined> = optional(
  objectOf<Intent>({
    base: (json, path) => entrySeqOrNull(json, path) ?? undefined,
    checkout: optional(hex),
    dirty: (json, path) => boolean(json ?? false, path) || undefined,
    edits: optional(arrayOf(hex, 'an array of hashes')),
    fields: parseFieldNames,
    git_commit: optional(hex),
    site: optional(textOf(TEXT_SIZE_BYTES_MAX)),
  }),
);

/** Returns these fields of a policy in canonical order. A field that is turned off is null. */
export function fieldsOfPolicy(policy: VClusterPolicy, names: readonly string[]): PolicyFields['fields'] {
  const values = new Map<string, unknown>(Object.entries(policy));
  return Object.fromEntries(names.toSorted().map((name) => [name, values.get(name) ?? null]));
}

export const parsePolicyFields: Parser<PolicyFields> = objectOf<PolicyFields>({
  fields: (json, path) =>
    isRecord(json) && !('vcluster_id' in json) && !('updated_at' in json)
      ? fieldsOfPolicy(parsePolicy(json, 'any', path), Object.keys(json))
      : refuse(path, 'fields of a policy, without vcluster_id and updated_at', json),
  vcluster_id: id,
});

/** Returns the Git commit of an entry, with `-dirty` if the site had uncommitted edits. */
export const gitVersionOf = ({ intent }: { readonly intent?: Intent }): string | undefined =>
  intent?.git_commit && `${intent.git_commit}${intent.dirty ? '-dirty' : ''}`;
