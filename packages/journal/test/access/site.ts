/** A member in memory that enforces the table of roles. `lab` has the nodes lab1 and lab2, and `vault` has vault1. */
import { credentials, status, type MethodDefinition } from '@grpc/grpc-js';
import type { User } from '@pact-journal/journal-auth';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { journal } from '@pact-journal/journal-proto';
import {
  encodeCommand,
  RULES_NEWEST,
  type JournalCommand,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import { parseChange } from '@pact-journal/journal-state/internal/commands';
import { aCommit, anIdentity } from '@pact-journal/journal-state/testing';
import { IncomingCall } from '@pact-journal/rpc-server';
import { journalFeature } from '../../src/journal-feature.ts';
import type { MemberHost } from '../../src/member/member.ts';
import { aMember } from '../member.ts';

export const aUser = (principal: string, ...roles: readonly string[]): User => ({
  kind: 'user',
  principal,
  principalType: 'Human',
  roles,
  expiresAtMs: Number.MAX_SAFE_INTEGER,
});
export const aNode = (nodeId: string): Caller => ({ kind: 'node', nodeId, expiresAtMs: Infinity });

export const ADMIN = aUser('root', 'pact-platform-admin');
export const OPERATOR = aUser('olga', 'pact-ops-lab');
export const VIEWER = aUser('cert:vera', 'pact-viewer-lab');
export const LAB = { VCluster: 'lab' };
export const VAULT = { VCluster: 'vault' };
export const DENIED = 'PERMISSION_DENIED';

const ignore = (): undefined => undefined;
const author = anIdentity();

export function aCall(caller: Caller, path: string, headers: Readonly<Record<string, string>> = {}) {
  const origin = {
    address: undefined,
    share: caller,
    startedMs: performance.now(),
    statusCode: undefined,
    onceClosed: ignore,
  };
  return new IncomingCall(origin, { ':path': path, ...headers }, caller);
}

/** The other fields of the request have their defaults. */
export const requestOf = <Request>(
  method: Pick<MethodDefinition<Request, unknown>, 'requestDeserialize'>,
  fields: Partial<NoInfer<Request>>,
): Request => ({ ...method.requestDeserialize(Buffer.alloc(0)), ...fields });

export async function aSite(host: Partial<MemberHost> = {}) {
  const member = await aMember({
    hasProvider: true,
    security: {
      enforced: true,
      memberChannel: () => ({ credentials: credentials.createInsecure(), options: {}, trusted: false }),
      refused: ignore,
    },
    ...host,
  });
  const { level, node } = member.group;
  level.attach(node, (id) => ({ id, version: '', level: RULES_NEWEST, holds: false, isConnected: true }));
  const raise = { command: { type: 'RaiseFeatureLevel' }, rules: RULES_NEWEST, time: member.now() } as const;
  await node.propose(encodeCommand(raise));
  const { methods } = journalFeature(member, () => Promise.resolve(new Map()));

  /** Returns all messages of the response. */
  async function call<Request, Response>(
    caller: Caller,
    method: MethodDefinition<Request, Response>,
    fields: Partial<NoInfer<Request>> = {},
    headers?: Readonly<Record<string, string>>,
  ): Promise<readonly Response[]> {
    const found = methods[method.path];
    const request = requestOf(method, fields);
    const incoming = aCall(caller, method.path, headers);
    if (found?.type !== 'unary') return member.rpc.list(method, request, incoming);
    const response = await found.handle(method.requestSerialize(request), incoming);
    return [method.responseDeserialize(Buffer.from(response))];
  }

  const codeOf = (error: unknown) => status[member.rpc.failure(error, '').code] ?? '';

  /** Returns the encoded response as a string, or the name of the status of a refusal. */
  const read = <Request, Response>(...made: Parameters<typeof call<Request, Response>>) =>
    call(...made).then((messages) => messages.map(made[1].responseSerialize).join(''), codeOf);

  const run = async (command: JournalCommand) => (await member.writer.submitOwn(command)).sequence ?? -1;
  const append = (entry: NewConfigEntry) => run({ type: 'AppendEntry', entry });
  const site = {
    member,
    methods,
    state: member.journal(),
    append,
    call,
    codeOf,
    read,
    run,
    commit: (...commit: Parameters<typeof aCommit>) => append(aCommit(...commit)),
    change: (change: object) => run({ type: 'CommitChange', author, change: parseChange(change) }),
    move: (node_id: string, vcluster_id: string) => run({ type: 'AssignNode', author, node_id, vcluster_id }),
    async store(text: string, fields: Partial<journal.StoreContentRequest> = {}, caller: Caller = ADMIN) {
      const { storeContent } = journal.FileServiceDefinition;
      const [stored] = await call(caller, storeContent, { content: Buffer.from(text), ...fields });
      return stored?.hash ?? '';
    },
  };
  for (const name of ['lab1', 'lab2', 'vault1']) await site.move(name, name.slice(0, -1));
  return site;
}

export type Site = Awaited<ReturnType<typeof aSite>>;
