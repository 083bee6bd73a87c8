/** Lets a member catch up before it refuses the request of a node. A boot that it can serve never waits. */
import { RETRY_AFTER_KEY, statusOf } from '@pact-journal/boot-stream';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import { respondStatus, type HttpExchange } from '@pact-journal/rpc-server';
import { beforeRefusedBoot, canBoot } from '@pact-journal/journal/internal/member';
import type { ServerMember } from '../member.ts';
import { nodeIn } from './http-boots.ts';

/** What follows the name of the node in a path. */
const ENDING = /(?:\/[^/]+|\.(?:tar|cpio)(?:\.\w+)?)$/u;

/** Calls `serve` now or after catching up, or answers 503. `ownNode`: the node that `self` stands for. */
export function holdRequest(
  member: ServerMember,
  exchange: HttpExchange,
  ownNode: string | undefined,
  isAllowed: (nodeId: string) => boolean,
  serve: () => unknown,
): void {
  const [ending] = ENDING.exec(exchange.path.slice(BOOT_PATHS.length)) ?? [];
  const nodeId = ending && nodeIn(exchange.path, ending, ownNode);
  const isServed = nodeId === undefined || (canBoot(member.journal(), nodeId) && isAllowed(nodeId));
  const held = isServed ? undefined : beforeRefusedBoot(member);
  if (held === undefined) return void serve();
  held
    .then(() => (exchange.closed ? undefined : serve()))
    .catch((error: unknown) => {
      const known = statusOf(error);
      respondStatus(exchange, known, Number(known.trailers[RETRY_AFTER_KEY]) || undefined);
    });
}
