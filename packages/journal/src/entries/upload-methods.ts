/** The methods of FileService that come before a commit. The leader answers them, because a follower can lack the newest secret. */
import { secretRefusal, secretSteps } from '@pact-journal/host-capture/internal/secrets';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import { identityFromWire, journal } from '@pact-journal/journal-proto';
import { canonicalKey, type GroupScope, type Scope } from '@pact-journal/journal-state';
import { SIZE_LIMITS } from '@pact-journal/journal-state/internal/commands';
import type { ServiceMethods } from '../rpc/rpc.ts';
import { invalid } from '../rpc/errors.ts';
import { runWithPauses } from '../rpc/pages.ts';
import { readableBy } from '../services/readable.ts';
import { alreadyPublic, unclearSecrecy } from '../writes/secrecy-guard.ts';
import { hashOf, storeCommand } from '../writes/store-command.ts';
import type { JournalMember } from '../member/member.ts';
import { withLimits } from '../rpc/request-limits.ts';

const methods = withLimits(journal.FileServiceDefinition, {
  findMissingContents: { size: 'largest', hasManyItems: true },
  storeContent: { size: 'file' },
});
const HASHES_MAX = 500;

export function checkHashCount(hashes: readonly string[]): void {
  if (hashes.length > HASHES_MAX) throw invalid(`hashes: at most ${String(HASHES_MAX)} are allowed`);
}

export function uploadMethods(
  context: JournalMember,
): Pick<ServiceMethods<typeof methods>, 'findMissingContents' | 'storeContent'> {
  const { rpc, writer, keys, requireLeader, secrecy: guard, journal: state } = context;
  const seenBy = (caller: Caller): ((scope: Scope | GroupScope) => boolean) => {
    const isReadable = readableBy(caller, context);
    return (scope) => scope === 'Global' || 'Group' in scope || isReadable?.({ scope }) !== false;
  };

  /** Returns true if a content is secret, although its author has stated nothing. */
  const inherits = (request: journal.StoreContentRequest, hash: string, caller: Caller): boolean => {
    if (guard.noteOf(hash) === 'awaited') return true;
    if (request.path === '' || request.targetsChecked === true) return false;
    const { keyId, secrecy } = state().secrets;
    const path = canonicalKey('files', request.path);
    if (secrecy.isAwaited(path, hash)) return true;
    // Only the commit shows the scope. Without encryption, the decision can wait for it.
    if (keyId === undefined) return false;
    const verdict = secrecy.judge([], seenBy(caller))({ path, hash, scopes: [] });
    if (verdict === 'unclear') throw invalid(`content: ${unclearSecrecy(path)}`);
    return verdict === 'secret';
  };

  function* verdictsOf(
    { asked, secret }: journal.FileTargets,
    caller: Caller,
  ): Generator<void, journal.TargetVerdict[], undefined> {
    const judge = state().secrets.secrecy.judge(secret, seenBy(caller));
    const verdicts: journal.TargetVerdict[] = [];
    for (const target of asked) {
      const verdict = judge(target);
      const isPublic = verdict === 'secret' && state().contentAccess(target.hash) === 'public';
      const refusal = verdict === 'unclear' ? unclearSecrecy : isPublic ? alreadyPublic : undefined;
      verdicts.push({ secret: verdict !== 'public', refusal: refusal?.(target.path) ?? '' });
      yield;
    }
    return verdicts;
  }

  return {
    storeContent: rpc.write(methods.storeContent, async (request, { author: proven, caller }) => {
      const { content, notSecret = false, path } = request;
      if (content.length > SIZE_LIMITS.contentBytes)
        throw invalid(
          `content: has ${String(content.length)} bytes, but a file can have only ${String(SIZE_LIMITS.contentBytes)}`,
        );
      await requireLeader();
      const hash = await hashOf(content);
      const known = state().contentAccess(hash);
      const isOpen = !notSecret && known !== 'public';
      // Many nodes have an empty file, so it would change the access to theirs.
      const secret = content.length > 0 && (request.secret || (isOpen && inherits(request, hash, caller)));
      const sign = isOpen && !secret ? await runWithPauses(secretSteps(path, content)) : undefined;
      if (sign !== undefined) throw invalid(`content: ${secretRefusal(path, sign)}`);
      if (secret || known !== 'public') {
        const author = proven ?? identityFromWire(request.author);
        const command = await storeCommand({ author, content, hash, secret }, state, keys);
        // A repeated request changes nothing, so it needs no request ID.
        await writer.submit(command, undefined);
        // The copy replaces a stored content whose key is lost.
        const { data, sealed } = command;
        const storedKey = state().secrets.keyOf(hash);
        if (sealed && storedKey !== undefined && keys.get(storedKey) === undefined)
          await writer.submit(
            { type: 'ResealContents', key_id: sealed.key_id, contents: [{ hash, data }] },
            undefined,
          );
      }
      if (!secret && (notSecret || known === undefined))
        guard.note(hash, (proven ?? request.author)?.principal ?? '', notSecret ? 'public' : 'undecided');
      return { hash };
    }),
    findMissingContents: rpc.write(
      methods.findMissingContents,
      async (request, { caller }) => {
        checkHashCount(request.hashes);
        // A preview works without a leader. It gets no verdicts then, and the leader still checks the upload and the commit.
        const hasLeader = context.whoLeads()?.leaderId !== 0;
        if (hasLeader) await requireLeader();
        // Secrets are always missing, or anybody could find out if a short one has a certain value. A refused content is
        // missing once, so that a client which stores only missing contents can send `not_secret`.
        const isMissing = (hash: string): boolean =>
          state().contentAccess(hash) !== 'public' || guard.take(hash, 'refused');
        const verdicts =
          hasLeader && request.targets
            ? { each: await runWithPauses(verdictsOf(request.targets, caller)) }
            : undefined;
        return { hashes: request.hashes.filter(isMissing), verdicts };
      },
      { worksAlone: true },
    ),
  };
}
