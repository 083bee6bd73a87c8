/** Passes the requests of nodes to their features. A member catches up before it refuses one, but a boot that it can serve never waits. */
import { RETRY_AFTER_KEY, statusOf } from '@pact-journal/boot-stream';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import { respondStatus, type HttpExchange } from '@pact-journal/rpc-server';
import { beforeRefusedBoot, canBoot, type JournalMember } from '@pact-journal/journal/internal/member';
import type { FleetFeature, NodeRequest } from '../host.ts';
import { nodeIn } from './node-paths.ts';

/** What follows the name of the node in a path. */
const ENDING = /(?:\/[^/]+|\.(?:tar|cpio)(?:\.\w+)?)$/u;

/** Calls `serve` now or after catching up, or answers 503. `ownNode`: the node that `self` stands for. */
export function holdRequest(
  member: JournalMember,
  exchange: HttpExchange,
  ownNode: string | undefined,
  isAllowed: (nodeId: string) => boolean,
  serve: () => unknown,
): void {
  const [ending] = ENDING.exec(exchange.path.slice(BOOT_PATHS.length)) ?? [];
  const nodeId = ending && nodeIn(exchange.path, ending, ownNode);
  const isServed = nodeId === undefined || (canBoot(member.journal(), nodeId) && isAllowed(nodeId));
  serveAfter(isServed ? undefined : beforeRefusedBoot(member), exchange, serve);
}

function serveAfter(held: Promise<unknown> | undefined, exchange: HttpExchange, serve: () => unknown): void {
  if (held === undefined) return void serve();
  held
    .then(() => (exchange.closed ? undefined : serve()))
    .catch((error: unknown) => {
      const known = statusOf(error);
      respondStatus(exchange, known, Number(known.trailers[RETRY_AFTER_KEY]) || undefined);
    });
}

/** The first feature that knows the path answers. */
export function routerOf(
  member: JournalMember,
  features: readonly Pick<FleetFeature, 'admit' | 'routes'>[],
): (request: NodeRequest) => void {
  const gets = features.flatMap(({ routes }) => routes?.GET ?? []);
  const posts = features.flatMap(({ routes }) => routes?.POST ?? []);
  const admits = features.flatMap(({ admit }) => admit ?? []);
  return (request) => {
    const { address, identity, method } = request;
    const call = { method: 'StreamBootConfig', vclusterId: '', identity, address } as const;
    const isAllowed = (nodeId: string): boolean =>
      member.access.ifAllowed((quiet) => quiet.authorizeBoot({ ...call, nodeId })) !== undefined;
    const ownNode = identity?.kind === 'node' ? identity.nodeId : undefined;
    const serve = (): boolean => (method === 'POST' ? posts : gets).some((route) => route(request));
    const doubts = admits.flatMap((admit) => admit(request) ?? []);
    serveAfter(doubts.length === 0 ? undefined : Promise.all(doubts), request, () =>
      holdRequest(member, request, ownNode, isAllowed, serve),
    );
  };
}
