/** `POST /boot/NODE/commit`: an administrator commits manual changes from the node itself. */
import { status, type MethodDefinition } from '@grpc/grpc-js';
import {
  fromJson,
  identityToWire,
  journal,
  newEntryToWire,
  REQUEST_ID_KEY,
  toJson,
} from '@pact-journal/journal-proto';
import { entrySeq, type Identity } from '@pact-journal/journal-state';
import { replacementWords, type ChangeOutcome } from '@pact-journal/journal-state/internal/effect';
import { IncomingCall, RpcError, type RpcMethod } from '@pact-journal/rpc-server';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { unknownNode } from '@pact-journal/journal/internal/member';
import type { FleetHost, NodeRequest } from '../../host.ts';
import { answerAs, type HttpResponse } from '../../requests/http-response.ts';
import { nodeIn } from '../../requests/node-paths.ts';
import { manualChangesIn } from './manual-changes.ts';

/** The services of this member. They check the rights, and forward to the leader. */
export type Methods = Readonly<Record<string, RpcMethod<Caller>>>;

const { appendEntry } = journal.ConfigServiceDefinition;
const BODY_BYTES_MAX = 24 * 1024 * 1024;
/** With authentication, the token replaces this author. */
const UNNAMED: Identity = { principal: 'unknown', principal_type: 'Human', role: 'pact-platform-admin' };

/** Returns false if the request is not for this path. */
export function serveCommit(request: NodeRequest, member: FleetHost, methods: Methods): boolean {
  const nodeId = nodeIn(request.path, '/commit', undefined);
  return (
    nodeId !== undefined &&
    answerAs(appendEntry.path, request, commit(request, nodeId, member, methods), member)
  );
}

async function commit(
  request: NodeRequest,
  Node: string,
  { access, catchUp, journal: state, timers }: FleetHost,
  methods: Methods,
): Promise<HttpResponse> {
  const caller = access.callerOf(request.identity);
  if (caller.kind === 'node')
    throw new RpcError(status.PERMISSION_DENIED, 'a node cannot commit: use the token of an administrator');
  const blank = {
    author: UNNAMED,
    emergency_reason: null,
    parent: null,
    policy_ref: null,
    ttl_seconds: null,
  };
  const scoped = { ...blank, entry_type: 'Commit', scope: { Node }, state_delta: null } as const;
  // A caller without the right must neither store contents nor learn anything about the node.
  access.authorize(caller, appendEntry.path, { entry: newEntryToWire(scoped) }, request);
  const body = String(await request.body(BODY_BYTES_MAX));
  await catchUp();
  if (state().nodeState(Node) === undefined) throw unknownNode(Node);
  const { contents, delta, message, notes } = await manualChangesIn(body, Node, state());

  const call = async <Request, Response>(
    method: MethodDefinition<Request, Response>,
    sent: Request,
  ): Promise<Response> => {
    const found = methods[method.path];
    if (found?.type !== 'unary') throw new Error(`assertion failed: ${method.path} has one response`);
    const response = await found.handle(
      Buffer.from(method.requestSerialize(sent)),
      callFor(request, method.path, timers.now()),
    );
    return method.responseDeserialize(Buffer.from(response));
  };
  for (const each of contents)
    await call(journal.FileServiceDefinition.storeContent, {
      ...each,
      targetsChecked: true,
      author: identityToWire(UNNAMED),
    });
  const entry = { ...scoped, state_delta: delta, message };
  const submitted = await call(journal.ChangeServiceDefinition.submitChange, {
    subject: { $case: 'entry', value: toJson(entry) },
    // The node already has the change, so a rollout would try nothing.
    options: toJson({ now: true }),
    replace: false,
    dryRun: false,
    withEffect: false,
    // `pact-node commit` records what a node already has.
    force: true,
    contents: [],
  });
  const { replaces, sequence = 0 } = fromJson<ChangeOutcome>(submitted.result, 'result');
  if (sequence >= state().entryCount) await catchUp();
  const number = String(sequence);
  const result =
    state().entry(entrySeq(sequence))?.entry_type === 'PendingApproval'
      ? `not in effect yet: a second person must approve it with "pact-journal policy approve ${number}"`
      : `committed ${number} to node ${Node}`;
  return [
    200,
    { 'content-type': 'text/plain; charset=utf-8' },
    [Buffer.from(`${[...notes, ...replaces.map(replacementWords), result].join('\n')}\n`)],
  ];
}

function callFor(request: NodeRequest, path: string, startedMs: number): IncomingCall<Caller> {
  const { address, identity, share } = request;
  const passed = ['authorization', REQUEST_ID_KEY].map((name) => [name, request.header(name)] as const);
  const headers = { ':path': path, 'grpc-timeout': '30S', ...Object.fromEntries(passed) };
  const onceClosed = request.onceClosed.bind(request);
  const origin = { address, share, startedMs, statusCode: undefined, onceClosed };
  return new IncomingCall(origin, headers, identity);
}
