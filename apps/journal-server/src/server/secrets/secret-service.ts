/** SecretService: the keys of secret files, and erasing contents. */
import { status, type MethodDefinition } from '@grpc/grpc-js';
import { identityFromWire, journal } from '@pact-journal/journal-proto';
import { RpcError } from '@pact-journal/rpc-server';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import {
  byPath,
  invalid,
  notFound,
  notPossible,
  type ServiceMethods,
} from '@pact-journal/journal/internal/member';
import { KEY_BYTES, keyIdOf } from './key-ring.ts';
import type { BackupExport } from '../data-protection/backup-export.ts';
import { Secrets } from './secrets.ts';
import type { Feature, ServerMember } from '../member.ts';

const methods = journal.SecretServiceDefinition;
const ASK_TIMEOUT_MS = 5_000;
const LISTED_MAX = 1_000;

function checkedKey(key: Uint8Array): string {
  if (key.length !== KEY_BYTES)
    throw invalid(`key: must have ${String(KEY_BYTES)} bytes, not ${String(key.length)}`);
  return keyIdOf(key);
}

export function secretsFeature(
  member: ServerMember,
  backup: BackupExport,
  outputs: Secrets['outputs'],
): Feature & { readonly secrets: Secrets } {
  const secrets = new Secrets(member, backup, outputs);
  return {
    secrets,
    methods: byPath(methods, secretService(member, secrets, backup)),
    start: () => secrets.start(),
  };
}

function secretService(
  { facts, journal: state, leaderClient, requireLeader, rpc, writer }: ServerMember,
  secrets: Secrets,
  backup: BackupExport,
): ServiceMethods<typeof methods> {
  const askOthers = <Request, Response>(method: MethodDefinition<Request, Response>, request: Request) => {
    const { members, nodeId } = facts();
    const others = members.filter(({ id }) => id !== nodeId);
    return Promise.all(
      others.map((member) =>
        leaderClient.ask(member, method, request, ASK_TIMEOUT_MS).then(
          (answer) => ({ id: member.id, answer, failure: undefined }),
          (error: unknown) => ({ id: member.id, answer: undefined, failure: reasonOf(error) }),
        ),
      ),
    );
  };
  const addKey = async (key: Uint8Array, onlyThisMember: boolean): Promise<journal.AddSecretKeyResponse> => {
    const keyId = checkedKey(key);
    await secrets.keys.add(key).catch((error: unknown) => {
      throw notPossible(`cannot store the key in ${secrets.keys.directory}: ${reasonOf(error)}`);
    });
    const answers = onlyThisMember
      ? []
      : await askOthers(methods.addSecretKey, { key, onlyThisMember: true });
    // A key file that cannot be read stays missing, and the background search logs the reason.
    await secrets.findKeys().catch(() => undefined);
    // This member can be behind, so the needs of the others count too.
    const missing = [
      ...secrets.missingKeys(),
      ...answers.flatMap(({ answer }) => answer?.missingKeyIds ?? []),
    ];
    const isNeededHere = state()
      .secrets.keys()
      .some(({ key_id }) => key_id === keyId);
    return {
      keyId,
      failures: answers.flatMap(({ id, failure }) =>
        failure === undefined ? [] : `member ${String(id)}: ${failure}`,
      ),
      missingKeyIds: [...new Set(missing)],
      isNeeded: isNeededHere || answers.some(({ answer }) => answer?.isNeeded),
    };
  };

  return {
    useSecretKey: rpc.write(methods.useSecretKey, async (request, { author }) => {
      const key_id = checkedKey(request.key);
      const command = {
        type: 'SetSecretKey',
        author: author ?? identityFromWire(request.author),
        key_id,
      } as const;
      await requireLeader();
      const { failures } = await addKey(request.key, false);
      if (failures.length > 0)
        throw notPossible(
          `not all members have the key, so it is not used yet: start or remove them, and try again: ${failures.join('; ')}`,
        );
      await writer.submit(command, undefined);
      return { keyId: key_id };
    }),
    addSecretKey: rpc.unary(methods.addSecretKey, ({ key, onlyThisMember }) => addKey(key, onlyThisMember)),
    getSecretKey: rpc.unary(methods.getSecretKey, ({ keyId }, { caller }) => {
      if (caller.kind === 'user') throw new RpcError(status.PERMISSION_DENIED, 'only members can read a key');
      const key = secrets.keys.get(keyId);
      if (key === undefined) throw notFound('this member does not have this key');
      return { key: Buffer.from(key) };
    }),
    getSecretStatus: rpc.leader(methods.getSecretStatus, async ({ onlyThisMember }) => {
      if (!onlyThisMember) await requireLeader();
      const answers = onlyThisMember
        ? []
        : await askOthers(methods.getSecretStatus, { onlyThisMember: true });
      const finishedRemovals = await secrets.purge.finished();
      const members = [
        {
          id: facts().nodeId,
          answered: true,
          missingKeyIds: [...secrets.missingKeys()],
          finishedRemovals,
        },
        ...answers.map(({ id, answer }) => answer?.members[0] ?? journal.MemberSecrets.create({ id })),
      ].sort((a, b) => a.id - b.id);
      const stored = state().secrets;
      const missing = onlyThisMember
        ? []
        : [...new Set(members.flatMap(({ missingKeyIds }) => missingKeyIds))];
      return {
        keyId: stored.keyId ?? '',
        plainContents: stored.plainCount,
        erasedContents: stored.erasedCount,
        keys: stored.keys().map(({ key_id, contents }) => ({ keyId: key_id, contents })),
        members,
        filesWithoutKey: stored.filesWith(missing),
        contentsWithoutKey: missing.flatMap((keyId) =>
          stored
            .unusedWith(keyId)
            .slice(0, LISTED_MAX)
            .map((hash) => ({ hash, keyId })),
        ),
        backupUrl: backup.status().url,
        removals: stored.removals,
      };
    }),
    eraseContent: rpc.write(methods.eraseContent, async ({ hash, message, author: claimed }, context) => {
      const author = context.author ?? identityFromWire(claimed);
      const command = { type: 'EraseContent', author, hash, ...(message && { message }) } as const;
      const { sequence } = await writer.submit(command, context.requestId);
      for (const output of await secrets.outputs.quoting(hash))
        await writer.submit(
          { ...command, hash: output, message: `output of nodes, which can quote ${hash}` },
          undefined,
        );
      return { sequence };
    }),
  };
}
