/** What processes ask a member, besides the messages of Raft: one letter, then the data. */
import { isRaftError, RaftError, toNodeId } from '@pact-journal/raft-core';
import type { NodeId, RaftNode } from '@pact-journal/raft-core';
import type { GrpcTransport } from '@pact-journal/raft-grpc';
import { describeFailure } from './calls/waiting.ts';
import { packFrames, unpackFrames } from './network/frames.ts';
import type { RemovedMembers } from './removed-members.ts';

const PROPOSE = 'p'.charCodeAt(0);
const PROPOSE_BATCH = 'b'.charCodeAt(0);
const JOIN = 'j'.charCodeAt(0);
const REJOIN = 'r'.charCodeAt(0);
const LEAVE = 'l'.charCodeAt(0);
/** Its frames are the id of the first caller, and that caller's request. */
const RELAYED = 'v'.charCodeAt(0);
export const CALL_TIMEOUT_MS = 5_000;
/** A large proposal gets the time that it needs at 4 Mbit/s. */
const BYTES_PER_MS_MIN = 500;
const FINAL_CODES = ['invalidArgument', 'membershipInvalid'] as const;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

type CallableNode = Pick<RaftNode<unknown>, 'proposeInOrder' | 'status' | 'addLearner' | 'remove'>;
type Caller = Pick<GrpcTransport, 'call'>;
type Deliver = (batch: readonly Uint8Array[], from: NodeId) => Promise<unknown>;

/** Answers with an empty text, or with why the call failed. `deliver` replaces proposing on this node. */
export async function answerCall(
  node: CallableNode,
  from: NodeId,
  request: Uint8Array,
  deliver: Deliver = (batch) => node.proposeInOrder(batch),
  removed?: RemovedMembers,
): Promise<Uint8Array> {
  const data = request.subarray(1);
  try {
    if (request[0] === RELAYED) {
      const [origin, original = new Uint8Array()] = unpackFrames(data);
      if (!isAboutMembership(original)) throw new RaftError('invalidArgument', 'this call cannot be relayed');
      return await answerCall(node, toNodeId(Number(decoder.decode(origin))), original, deliver, removed);
    }
    if (request[0] === PROPOSE) await deliver([data], from);
    else if (request[0] === PROPOSE_BATCH) await deliver(unpackFrames(data), from);
    else if (request[0] === REJOIN && removed?.has(from) === true)
      throw new RaftError('membershipInvalid', 'a program has removed this member; restart it to join again');
    else if (request[0] === JOIN || request[0] === REJOIN)
      await admit(node, from, decoder.decode(data), removed);
    else if (request[0] === LEAVE) await dismiss(node, from, removed);
    else throw new RaftError('invalidArgument', 'this version does not know the call');
    return new Uint8Array();
  } catch (error) {
    return encodeFailure(error);
  }
}

export function encodeFailure(error: unknown): Uint8Array {
  const code = isRaftError(error) ? error.code : 'outcomeUnknown';
  return encoder.encode(`${code} ${error instanceof Error ? error.message : String(error)}`);
}

function isAboutMembership([kind]: Uint8Array): boolean {
  return kind === JOIN || kind === REJOIN || kind === LEAVE;
}

/**
 * Passes a request to join or to leave on to the leader, because the caller may know only the founders. Returns undefined if
 * this member must answer the call itself.
 */
export function relayToLeader(
  node: Pick<CallableNode, 'status'>,
  caller: Caller,
  from: NodeId,
  request: Uint8Array,
): Promise<Uint8Array> | undefined {
  if (!isAboutMembership(request)) return undefined;
  const { id, leaderId } = node.status();
  if (leaderId === 0 || leaderId === id || leaderId === from) return undefined;
  return call(caller, leaderId, RELAYED, packFrames([encoder.encode(String(from)), request])).then(
    () => new Uint8Array(),
    (error: unknown) =>
      encoder.encode(
        `${isRaftError(error, 'membershipInvalid') ? error.code : 'notLeader'} ${describeFailure(error)}`,
      ),
  );
}

async function admit(
  node: CallableNode,
  id: NodeId,
  address: string,
  removed: RemovedMembers | undefined,
): Promise<void> {
  if (node.status().members.some((member) => member.id === id)) return;
  await removed?.note(id, false);
  await node.addLearner({ id: toNodeId(id), address, attributes: {} }, { promoteWhenCaughtUp: true });
}

async function dismiss(node: CallableNode, id: NodeId, removed: RemovedMembers | undefined): Promise<void> {
  const { role, members } = node.status();
  if (role !== 'leader' || members.some((member) => member.id === id))
    await (removed?.dismiss(id) ?? node.remove(id));
}

/** Sends proposals to a member. Resolves when they are committed. */
export async function forwardProposals(
  caller: Caller,
  to: NodeId,
  batch: readonly Uint8Array[],
): Promise<void> {
  const [only] = batch;
  if (only !== undefined && batch.length === 1) await call(caller, to, PROPOSE, only);
  else await call(caller, to, PROPOSE_BATCH, packFrames(batch));
}

/**
 * Asks a member to add this one to the group. Only the leader can do it. Does nothing if this one is a member.
 * `isAgain`: this process has been a member.
 */
export async function askToJoin(
  caller: Caller,
  member: NodeId,
  ownAddress: string,
  isAgain = false,
): Promise<void> {
  await call(caller, member, isAgain ? REJOIN : JOIN, encoder.encode(ownAddress));
}

/** Asks a member to remove this one from the group. Only the leader can do it. Does nothing if this one is no member. */
export async function askToLeave(caller: Caller, member: NodeId): Promise<void> {
  await call(caller, member, LEAVE, new Uint8Array());
}

/** Returns the response, which is empty or a JSON object. Throws the failure of the other member. */
export async function call(caller: Caller, to: NodeId, kind: number, data: Uint8Array): Promise<string> {
  const request = Buffer.allocUnsafe(data.length + 1);
  request[0] = kind;
  request.set(data, 1);
  const answer = decoder.decode(
    await caller.call(to, request, CALL_TIMEOUT_MS + Math.floor(data.length / BYTES_PER_MS_MIN)),
  );
  if (answer === '' || answer.startsWith('{')) return answer;
  // A failure of the other member says nothing about this one. Only an invalid request fails everywhere.
  const code = FINAL_CODES.find((each) => answer.startsWith(`${each} `)) ?? 'notCommitted';
  throw new RaftError(code, `member ${to}: ${answer.slice(answer.indexOf(' ') + 1)}`);
}
