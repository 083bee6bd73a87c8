/** The requests that a server of the first release would misread. */
import { fromJson, journal } from '@pact-journal/journal-proto';
import { firstRelease } from '@pact-journal/journal-proto/internal/formats';
import type { MethodDefinition } from '@grpc/grpc-js';

/** Returns the request for a server of the first release. Throws a `VersionsDifferError` if there is none. */
type Convert<Request> = (server: string) => Request;

function rule<Request, Response>(
  { path }: MethodDefinition<Request, Response>,
  conversion: (request: Request) => Convert<Request> | undefined,
): [string, unknown] {
  return [path, conversion];
}

/** The first release ignores unknown fields. It would do something else and report success. */
const cannot =
  (what: string): Convert<never> =>
  (server) => {
    throw new firstRelease.VersionsDifferError(server, what);
  };

const { assignNode, listNodes } = journal.NodeServiceDefinition;

const RULES: ReadonlyMap<string, unknown> = new Map([
  rule(journal.JournalQueryServiceDefinition.previewEntry, ({ entry, replace }) => (server) => ({
    entry: firstRelease.encodeNewEntry(fromJson(entry, 'entry'), replace, server),
    replace,
  })),
  rule(assignNode, ({ remove }) => (remove === true ? cannot('remove a node') : undefined)),
  rule(listNodes, ({ outdatedOnly }) => (outdatedOnly ? cannot('list outdated nodes') : undefined)),
  rule(journal.ClusterServiceDefinition.rebuildReplica, ({ member }) =>
    member === undefined ? undefined : cannot('forward a rebuild to another member'),
  ),
]);

/**
 * Returns the request in the form that the server reads. Only asks the server for its release if that matters. Rejects
 * with a `VersionsDifferError`, or with the `ServiceError` of that question.
 */
export async function requestFor<Request>(
  server: firstRelease.Probe & { readonly address: string },
  path: string,
  request: Request,
): Promise<Request> {
  const conversion = RULES.get(path) as ((request: Request) => Convert<Request> | undefined) | undefined;
  const convert = conversion?.(request);
  return convert !== undefined && (await firstRelease.runsOn(server)) ? convert(server.address) : request;
}
