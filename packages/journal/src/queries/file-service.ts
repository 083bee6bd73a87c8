/** FileService: the contents of files. */
import { status } from '@grpc/grpc-js';
import { journal, scopeFromWire } from '@pact-journal/journal-proto';
import { Preparer, templatesOf } from '@pact-journal/boot-files/internal/translation';
import type { JournalState, EffectiveItem, Scope } from '@pact-journal/journal-state';
import type { Steps } from '@pact-journal/journal-state/internal/config';
import { journalOfWave } from '@pact-journal/journal-state/internal/rollouts';
import { RpcError } from '@pact-journal/rpc-server';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { versionAt } from '../effect/describe.ts';
import { prepareFile } from '../effect/rendering.ts';
import { Side, type Rights } from '../effect/side.ts';
import { checkHashCount, uploadMethods } from '../entries/upload-methods.ts';
import { notFound, notPossible, requiredId } from '../rpc/errors.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { checkKnown } from './query-service.ts';
import type { JournalMember } from '../member/member.ts';

const methods = journal.FileServiceDefinition;
/** A template lists the same nodes as in a boot, for every caller. */
const ALL_NODES: Rights = { readsEverything: true, readsScope: () => true, readsNode: () => true };

export function fileService(context: JournalMember): ServiceMethods<typeof methods> {
  const { access, rendererFor, rpc, journal: state } = context;
  /** Throws if the content is secret, and the caller is neither an administrator nor a node with this file. */
  const checkSecret = (hash: string, path: string, caller: Caller): void => {
    if (state().contentAccess(hash) !== 'secret') return;
    const isAllowed =
      caller.kind === 'node'
        ? journalOfWave(state(), caller.nodeId).effectiveItem({ Node: caller.nodeId }, 'files', path)
            ?.value === hash
        : access.canRead(caller, [{ kind: 'everything' }]);
    if (!isAllowed)
      throw new RpcError(
        status.PERMISSION_DENIED,
        `${path} is secret: only administrators, and nodes with this file, can read it`,
      );
  };

  const preparers = new WeakMap<JournalState, Preparer>();
  const preparerOf = (seen: JournalState): Preparer => {
    const preparer =
      preparers.get(seen) ??
      new Preparer(
        () => seen,
        () => rendererFor(state()),
      );
    preparers.set(seen, preparer);
    return preparer;
  };
  /** Returns the hash of a file that the caller can read. Otherwise it throws. */
  const readableHash = (item: Pick<EffectiveItem, 'value'>, path: string, caller: Caller): string => {
    const hash = item.value ?? '';
    if (state().secrets.isErased(hash)) throw notFound(`the content of ${path} was erased: ${hash}`);
    if (state().contentAccess(hash) === undefined)
      throw notFound(`the journal has only the hash of ${path}, not its content`);
    checkSecret(hash, path, caller);
    return hash;
  };

  function* pastFile(
    scope: Scope,
    path: string,
    asOf: number,
    caller: Caller,
  ): Steps<journal.GetFileResponse> {
    // A removed node is unknown now, but not its past.
    if ([...state().entries({ scope, limit: 1 })].length === 0) checkKnown(state(), scope);
    const side = new Side(state(), yield* versionAt(state(), { scope, asOf }), ALL_NODES);
    const item = side.journal.effectiveItem(scope, 'files', path);
    if (item === undefined)
      throw notFound(`there was no file ${path} in this scope after entry ${String(asOf)}`);
    const hash = readableHash(item, path, caller);
    if (isNode(scope)) {
      if (side.canReadOthers(item)) yield* side.listNodes([]);
      yield* prepareFile(side, { node: scope.Node, path, item }, () => rendererFor(state(), 'questions'));
    }
    const file = isNode(scope)
      ? side.templates.file(scope.Node, path, item)
      : { content: state().fileContent(hash) };
    if ('problem' in file) throw notPossible(`${path}: ${file.problem}`);
    return { content: Buffer.from(file.content ?? []), hash, asOf };
  }

  return {
    ...uploadMethods(context),
    getContents: rpc.stream(methods.getContents, function* ({ hashes, withPublic, withSecrets }, caller) {
      checkHashCount(hashes);
      const isAdministrator = access.canRead(caller, [{ kind: 'everything' }]);
      for (const hash of hashes) {
        const known = state().contentAccess(hash);
        const secret = known === 'secret';
        if (known === undefined || (secret && !isAdministrator)) continue;
        const content = (secret ? withSecrets : withPublic) ? state().fileContent(hash) : undefined;
        yield { hash, secret, content: content && Buffer.from(content) };
      }
    }),
    getFile: rpc.unary(methods.getFile, async (request, { caller }) => {
      const path = requiredId(request.path, 'path');
      const scope = scopeFromWire(request.scope);
      if (request.asOf !== undefined) return runWithPauses(pastFile(scope, path, request.asOf, caller));
      checkKnown(state(), scope);
      // An agent reads the contents for the hashes that its boot has given it.
      const seen = (): JournalState => (isNode(scope) ? journalOfWave(state(), scope.Node) : state());
      const present = (): EffectiveItem | undefined => seen().effectiveItem(scope, 'files', path);
      if (isNode(scope))
        await preparerOf(seen()).prepare(scope.Node, () =>
          [present()].flatMap((each) => (each === undefined ? [] : [[path, each] as const])),
        );
      const item = present();
      if (item === undefined) throw notFound(`there is no file ${path} in this scope`);
      const hash = readableHash(item, path, caller);
      const file = isNode(scope)
        ? templatesOf(seen()).file(scope.Node, path, item)
        : { content: state().fileContent(hash) };
      if ('problem' in file) throw notPossible(`${path}: ${file.problem}`);
      return { content: Buffer.from(file.content ?? []), hash };
    }),
  };
}

const isNode = (scope: Scope): scope is { readonly Node: string } => scope !== 'Global' && 'Node' in scope;
