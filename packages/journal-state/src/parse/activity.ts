/** Parses the records of `pact-node`, and recognizes them in the audit log. */
import { ACTIVITIES, type ActivityBatch, type NodeActivity } from '../activity-types.ts';
import type { EntryType, NewAdminOperation } from '../types.ts';
import { RECORD_TYPES } from './entry.ts';
import { id, integer, oneOf, refuse, text, timestamp } from './fields.ts';
import { arrayOf, objectOf, textOf } from './object.ts';
import { optional } from './rollout.ts';

const TYPES = Object.keys(ACTIVITIES) as NodeActivity['type'][];
const RECORDS_MAX = 500;

const matching =
  (form: RegExp, expected: string) =>
  (json: unknown, path: string): string =>
    form.test(text(json, path, 1_000)) ? String(json) : refuse(path, expected, json);

const records = arrayOf(
  objectOf<NodeActivity>({
    at: timestamp,
    detail: textOf(32 * 1024),
    exit_code: optional((json, path) => integer(json, path, 0, 255)),
    person: optional(matching(/\S/u, 'a name')),
    session: optional(matching(/^[\w/-]{1,64}$/u, 'up to 64 letters, digits, "-" or "/"')),
    type: (json, path) => oneOf(json, path, TYPES),
  }),
  'an array of records',
);

/** @internal */
export const parseActivityBatch = objectOf<ActivityBatch>({
  first: (json, path) => integer(json, path, 0, 2 ** 48),
  node_id: id,
  records: (json, path) =>
    Array.isArray(json) && json.length > RECORDS_MAX
      ? refuse(path, `at most ${String(RECORDS_MAX)} records`, json.length)
      : records(json, path),
  stream: matching(/^[\da-f]{16}$/u, '16 hexadecimal digits'),
});

export const parseActivityBatches = arrayOf(parseActivityBatch, 'an array of batches');

/** Returns undefined for an audit record from another source. */
export const activityOf = ({ author }: NewAdminOperation): NodeActivity['type'] | undefined =>
  TYPES.find((type) => author.role === `node-${type}`);

/** Returns the entry type that corresponds to an audit record, or else `Boot`, `Gap` or `Enrollment`. @internal */
export function recordTypeOf(operation: NewAdminOperation): string {
  const [activity, type] = [activityOf(operation), operation.operation_type];
  if (activity !== undefined) return ACTIVITIES[activity][1];
  return type === 'Enrollment' ? type : type === 'Exec' ? 'ExecLog' : 'ShellSession';
}

/** Returns the types of the entries that record the same as operations of this type, or of any. @internal */
export const entryTypesLike = (type: string | undefined): readonly EntryType[] =>
  RECORD_TYPES.filter((each) => type?.startsWith(each === 'ShellSession' ? 'Shell' : 'Exec') !== false);
