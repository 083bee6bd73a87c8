/** Recognizes the answers that a newer commit could turn into a success. */
import { status } from '@grpc/grpc-js';
import { statusOf } from './grpc-status.ts';

const BY_STATE: ReadonlySet<status | undefined> = new Set([
  status.ALREADY_EXISTS,
  status.FAILED_PRECONDITION,
  status.NOT_FOUND,
  status.PERMISSION_DENIED,
]);

/** These methods concern the member itself, and repairs need them without a majority. `Enroll` catches up by itself. */
const OF_THE_MEMBER = /\.(?:Cluster|Member|Secret)Service\/|\/Enroll$/u;

export const answersFromJournal = (path: string): boolean => !OF_THE_MEMBER.test(path);

export const dependsOnState = (error: unknown): boolean => BY_STATE.has(statusOf(error)?.code);

/** Previews and questions about a policy refuse in a field of their response. */
export const saysNo = (response: unknown): boolean =>
  typeof response === 'object' &&
  response !== null &&
  (('refusal' in response && Boolean(response.refusal)) ||
    ('authorized' in response && response.authorized === false));
