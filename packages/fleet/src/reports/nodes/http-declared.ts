/**
 * `POST /boot/NODE/declared`: before a node restores a path on shared storage, it asks whether other nodes still declare it.
 * With the type `dropped N`, it asks whether the declaration that it had at that entry was replaced, and not undone.
 * With the type `package-set N M`, it asks whether a commit after entry N, up to entry M, has set a package. `package-kept` asks the opposite.
 * A further question gets its own fields, instead of more arguments inside `type`.
 */
import { status } from '@grpc/grpc-js';
import { fileSpecOf } from '@pact-journal/boot-files/internal/translation';
import { journal } from '@pact-journal/journal-proto';
import type { FileSpec, JournalState } from '@pact-journal/journal-state';
import { journalOfWave } from '@pact-journal/journal-state/internal/rollouts';
import { RpcError } from '@pact-journal/rpc-server';
import { invalid } from '@pact-journal/journal/internal/member';
import { z } from 'zod';
import type { FleetHost, NodeRequest } from '../../host.ts';
import { answerAs, type HttpResponse } from '../../requests/http-response.ts';
import { nodeOf } from '../../requests/node-paths.ts';
import { isPackageSet, isUndone } from './fate.ts';

const BODY_BYTES_MAX = 512 * 1024;
const NODES_MAX = 500;
const Question = z.object({
  type: z.string(),
  path: z.string(),
  nodes: z.array(z.string().transform((name) => decodeURIComponent(name))).max(NODES_MAX),
});

function parseQuestion(body: string): z.infer<typeof Question> {
  try {
    return Question.parse(JSON.parse(body));
  } catch {
    throw invalid(`the body must be JSON with type, path, and up to ${String(NODES_MAX)} nodes`);
  }
}

/** Returns the types of the items that a declared path has in a bundle. */
function typesOf({ type, edit, initial, purge, mode, owner }: FileSpec): readonly string[] {
  if (purge === true) return (mode ?? owner) === undefined ? ['purge'] : ['purge', 'directory'];
  return [edit === undefined ? (type ?? (initial === true ? 'initial' : 'file')) : 'edit'];
}

function declares(state: JournalState, Node: string, path: string, type: string): boolean {
  if (state.assignment(Node) === undefined || state.registry.get(Node)?.state === 'Revoked') return false;
  const journal = journalOfWave(state, Node);
  const item = journal.effectiveItem({ Node }, 'files', path);
  if (item !== undefined || type !== 'edit')
    return item !== undefined && typesOf(fileSpecOf(item)).includes(type);
  const { files } = journal.effectiveConfig({ Node });
  return [...files].some(([key, each]) => key === `${path}#${fileSpecOf(each).part ?? '/'}`);
}

function isTrue(
  state: JournalState,
  nodeId: string,
  { type, path, nodes }: z.infer<typeof Question>,
): boolean {
  const [, had] = /^dropped (\d+)$/u.exec(type) ?? [];
  if (had !== undefined) return !isUndone(state, nodeId, path, Number(had));
  const [, verb, since, applied] = /^package-(set|kept) (\d+) (\d+)$/u.exec(type) ?? [];
  if (since !== undefined)
    return isPackageSet(state, nodeId, path, Number(since), Number(applied)) === (verb === 'set');
  return nodes.some((node) => declares(state, node, path, type));
}

async function answer(request: NodeRequest, nodeId: string, member: FleetHost): Promise<HttpResponse> {
  const { address, identity } = request;
  member.access.authorizeBoot({ method: 'StreamBootConfig', nodeId, vclusterId: '', identity, address });
  if (identity?.kind === 'user')
    throw new RpcError(status.PERMISSION_DENIED, 'only the node can ask this: use its certificate');
  const question = parseQuestion(String(await request.body(BODY_BYTES_MAX)));
  // After an outdated yes, no node would restore the path.
  await member.lag.catchUp();
  const isDeclared = isTrue(member.journal(), nodeId, question);
  return [200, { 'content-type': 'text/plain' }, [Buffer.from(isDeclared ? 'yes\n' : 'no\n')]];
}

/** Returns false if the request is not for this path. */
export function serveDeclared(request: NodeRequest, member: FleetHost): boolean {
  const nodeId = nodeOf(request, '/declared');
  const { path } = journal.NodeServiceDefinition.reportNodes;
  return nodeId !== undefined && answerAs(path, request, answer(request, nodeId, member), member);
}
