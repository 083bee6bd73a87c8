/** Compares the states of two members. */
import type { MemberSummary, StateDigest } from '@pact-journal/journal-client';
import type { CliContext } from '../context.ts';
import { withMember } from '../connection/journal.ts';

const PAUSE_MS = 100;

/** Time limit for one response, in milliseconds. */
const ANSWER_MS = 4_000;

/** `not comparable`: one of them did not respond, or they were never at the same log index. */
export type Comparison = 'equal' | 'differ' | 'not comparable';

type Member = Pick<MemberSummary, 'id' | 'grpc'>;

/** Compares two members when they are at the same log index. */
export async function compareReplicas(
  context: CliContext,
  left: Member,
  right: Member,
  timeoutMs: number,
): Promise<Comparison> {
  const deadline = performance.now() + timeoutMs;
  while (performance.now() < deadline) {
    const [a, b] = await Promise.all([digestOf(context, left), digestOf(context, right)]);
    if (a !== undefined && b !== undefined && a.applied_index === b.applied_index)
      return a.digest === b.digest ? 'equal' : 'differ';
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  return 'not comparable';
}

export async function responds(context: CliContext, member: Member): Promise<boolean> {
  return (await digestOf(context, member)) !== undefined;
}

/** Returns undefined if the member does not respond. It can be starting. */
async function digestOf(context: CliContext, member: Member): Promise<StateDigest | undefined> {
  if (member.grpc === '') return undefined;
  const digest = await withMember(context, member, (journal, at) =>
    journal.digest({ ...at, deadlineMs: ANSWER_MS }),
  ).catch(() => undefined);
  // Another member can have the address now.
  return digest?.node_id === member.id ? digest : undefined;
}
