/** What a member keeps outside the log, and how it goes from one member to another. */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import { RpcError } from '@pact-journal/rpc-server';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import {
  notPossible,
  type LeaderClient,
  type MemberFacts,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import type { ServerMember } from '../member.ts';

const methods = journal.MemberServiceDefinition;
const ASK_TIMEOUT_MS = 5_000;
/** For a member that does not respond to Raft either. */
const SILENT_TIMEOUT_MS = 1_000;
/** The member reads its whole history. The connection's keepalive ends the call earlier if the member is gone. */
const CHECK_TIMEOUT_MS = 6 * 3_600_000;

/** The holdings of this member. */
export interface OwnHoldings {
  /** Also those that only older restore points need. */
  keys(): readonly Uint8Array[];
  /** Durable when resolved. */
  addKey(key: Uint8Array): Promise<unknown>;
  /** Asks the other members for the keys that the journal needs. Returns the IDs of those that are still missing. */
  findKeys(): Promise<readonly string[]>;
  /** Returns a page of the hardware facts, from 0, or undefined after the last one. */
  factsPage(page: number): string | undefined;
  addFacts(page: string): void;
  inventoryPages(): Iterable<string>;
  /** Saves the facts and the inventories, and reads and repairs each file of the history. Rejects if a file stays damaged. */
  check(): Promise<void>;
}

export function holdingsMethods(
  { rpc }: Pick<ServerMember, 'rpc'>,
  own: OwnHoldings,
): Pick<ServiceMethods<typeof methods>, 'getHoldings' | 'checkHoldings'> {
  return {
    getHoldings: rpc.unary(methods.getHoldings, ({ page }, { caller }) => {
      if (caller.kind === 'user') throw new RpcError(status.PERMISSION_DENIED, 'only members can read a key');
      return {
        keys: page === 0 ? own.keys().map((key) => Buffer.from(key)) : [],
        facts: own.factsPage(page),
      };
    }),
    checkHoldings: rpc.unary(methods.checkHoldings, async () => {
      await own.check().catch((error: unknown) => {
        throw notPossible(reasonOf(error));
      });
      return {};
    }),
  };
}

/** Exchanges holdings with another member. */
export class OtherHoldings {
  readonly #own: OwnHoldings;
  readonly #client: Pick<LeaderClient, 'ask'>;

  constructor(own: OwnHoldings, client: Pick<LeaderClient, 'ask'>) {
    this.#own = own;
    this.#client = client;
  }

  /** Copies its keys and facts to this member. Returns false if it does not answer. Rejects if they cannot be stored. */
  async take(from: MemberFacts): Promise<boolean> {
    const timeoutMs = from.active === false ? SILENT_TIMEOUT_MS : ASK_TIMEOUT_MS;
    for (let page = 0; ; page += 1) {
      const answer = await this.#client
        .ask(from, methods.getHoldings, { page }, timeoutMs)
        .catch(() => undefined);
      if (answer === undefined) return false;
      for (const key of answer.keys) await this.#own.addKey(key);
      if (answer.facts === undefined) return true;
      this.#own.addFacts(answer.facts);
    }
  }

  /** Resolves when it has stored all keys of this member. */
  async giveKeys(to: MemberFacts): Promise<void> {
    const { addSecretKey } = journal.SecretServiceDefinition;
    for (const key of this.#own.keys())
      await this.#client.ask(
        to,
        addSecretKey,
        { key: Buffer.from(key), onlyThisMember: true },
        ASK_TIMEOUT_MS,
      );
  }

  async giveFacts(to: MemberFacts): Promise<void> {
    const { shareFacts } = journal.HardwareServiceDefinition;
    for (let at = 0, page; (page = this.#own.factsPage(at)) !== undefined; at += 1)
      await this.#client.ask(to, shareFacts, { page }, ASK_TIMEOUT_MS);
    const { shareInventories } = journal.UpdateServiceDefinition;
    for (const page of this.#own.inventoryPages())
      await this.#client.ask(to, shareInventories, { page }, ASK_TIMEOUT_MS);
  }

  /** Runs {@link OwnHoldings.check} on it. */
  async check(member: MemberFacts): Promise<void> {
    // A connection that never opens has no keepalive.
    await this.#client.ask(member, journal.ClusterServiceDefinition.listMembers, {}, ASK_TIMEOUT_MS);
    await this.#client.ask(member, methods.checkHoldings, {}, CHECK_TIMEOUT_MS);
  }
}
