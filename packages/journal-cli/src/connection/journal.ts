/** Connects to the journal while a command runs. */
import { accessSync, constants } from 'node:fs';
import type {
  JournalClient,
  JournalClientOptions,
  MemberCallOptions,
  MemberSummary,
} from '@pact-journal/journal-client';
import { DEFAULT_DATA_DIR, localSocketPath } from '@pact-journal/utilities/internal/system';
import { withSuggestion } from '../input/suggestions.ts';
import { channelOf } from './channel.ts';
import type { CliContext, GlobalOptions } from '../context.ts';
import { inSiteWords } from '@pact-journal/journal-state/internal/effect';

type Connecting = Pick<CliContext, 'env' | 'globals'>;

/** The outputs that have shown the warning about a missing majority. A command can connect several times. */
const warned = new WeakSet<CliContext['out']>();
/** The same for the warning about a second journal. */
const warnedOfJournal = new WeakSet<CliContext['out']>();

/**
 * Connects to the endpoints, and closes the connection after `use`. Each run is a new client, so only a linearizable read
 * surely contains what earlier runs have seen.
 */
export function withJournal<Result>(
  context: Connecting & Pick<CliContext, 'out'>,
  use: (journal: JournalClient) => Promise<Result>,
  endpoints = usualEndpoints(context.globals),
): Promise<Result> {
  const { globals, out } = context;
  out.reword = inSiteWords;
  const withContents = (journal: JournalClient): Promise<Result> => {
    const outer = out.contents.journal;
    out.contents.journal = journal;
    return use(journal).finally(() => (out.contents.journal = outer));
  };
  return connected(context, withContents, {
    endpoints,
    consistency: globals.linearizable === true ? 'linearizable' : 'preferLinearizable',
    onUnconfirmed: ({ endpoint }) => {
      if (warned.has(out)) return;
      warned.add(out);
      out.warn(
        `no majority confirms the answer of ${endpoint}, so it may be outdated: see pact-journal status`,
      );
    },
    onOtherJournal: (endpoint, memberIds) => {
      if (warnedOfJournal.has(out)) return;
      warnedOfJournal.add(out);
      out.warn(
        `two journals have this cluster's name, and this command writes only to the one at ${endpoint}, not to the one on member ${memberIds.toSorted((a, b) => Number(a) - Number(b)).join(', ')}: see docs/operations/runbooks.md, "A member has another journal"`,
      );
    },
  });
}

/** Like `withJournal`, but never waits for a majority. For boots and for diagnosis. */
export function withLocalReads<Result>(
  context: Connecting,
  use: (journal: JournalClient) => Promise<Result>,
): Promise<Result> {
  return connected(context, use, { endpoints: usualEndpoints(context.globals), consistency: 'local' });
}

/** Loads gRPC only now. */
async function connected<Result>(
  context: Connecting,
  use: (journal: JournalClient) => Promise<Result>,
  options: Pick<JournalClientOptions, 'endpoints' | 'consistency' | 'onUnconfirmed' | 'onOtherJournal'>,
): Promise<Result> {
  const { JournalClient: Client } = await import('@pact-journal/journal-client');
  // A user waits, so the command fails at once if no server responds.
  const journal = new Client({
    ...options,
    unreachableTimeoutMs: 0,
    ...(await channelOf(context)),
  });
  try {
    return await use(journal);
  } catch (error) {
    throw await withSuggestion(journal, error);
  } finally {
    journal.close();
  }
}

/**
 * Connects to one member. Pass `at` to the calls that are about the member. On the local socket, the command has no
 * certificates for the other members, so the local member forwards these calls.
 */
export async function withMember<Result>(
  context: CliContext,
  { id, grpc }: Pick<MemberSummary, 'id' | 'grpc'>,
  use: (journal: JournalClient, at: Pick<MemberCallOptions, 'member'>) => Promise<Result>,
): Promise<Result> {
  const endpoints = usualEndpoints(context.globals);
  const isLocal = endpoints.every((endpoint) => endpoint.startsWith('unix:'));
  return isLocal
    ? withJournal(context, (journal) => use(journal, { member: id }), endpoints)
    : withJournal(context, (journal) => use(journal, {}), [grpc]);
}

/** Prefers the local socket. It needs no token, so root can always use it on a member. */
export function usualEndpoints({
  endpoints,
  hasDefaultEndpoint,
  token,
  tls,
}: GlobalOptions): readonly string[] {
  if (!hasDefaultEndpoint || token !== undefined || tls !== undefined) return endpoints;
  const socket = localSocketPath(DEFAULT_DATA_DIR);
  try {
    accessSync(socket, constants.W_OK);
    return [`unix:${socket}`];
  } catch {
    return endpoints;
  }
}
