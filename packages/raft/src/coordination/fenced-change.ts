import type { WaitingOptions } from '../calls/waiting.ts';
import { refuse } from '../checks.ts';
import type { Group } from './group.ts';
import { HeldLock, leaseContext, locksBySignal } from './held-lock.ts';
import { describeLock } from './leases.ts';
import type { Answer, SetCommand } from './state/commands.ts';

type Options = WaitingOptions & { readonly lock?: HeldLock | null | undefined };

/** Proposes a change with the locks of its caller. Rejects with an `AbortError` if one of them is no longer held. */
export async function proposeFenced(group: Group, command: SetCommand, options: Options): Promise<Answer> {
  const locks = locksOf(options);
  if (locks.length === 0) return (await group.propose(command, options)).answer;
  options.signal?.throwIfAborted();
  const over = locks.filter(({ isValid, isInState }) => !isValid || !isInState);
  if (over.length > 0) throw refusal(command, over);
  // The state cannot check a lock of another group.
  const own = locks.filter(({ request }) => group.state.sessions.has(request.session));
  const ends = own.map((lock) => lock.beginWork());
  try {
    const { answer } = await group.propose({ ...command, under: own.map(({ request }) => request) }, options);
    if (answer === 'fenced') throw refusal(command, own);
    return answer;
  } finally {
    for (const end of ends) end();
  }
}

function locksOf({ lock, signal }: Options): readonly HeldLock[] {
  if (lock === null) return [];
  if (lock !== undefined && !(lock instanceof HeldLock))
    refuse('lock', 'it must be the result of acquire or tryAcquire, or null');
  return leaseContext.leases(lock ?? (signal && locksBySignal.get(signal)));
}

function refusal({ map }: SetCommand, locks: readonly HeldLock[]): DOMException {
  const names = locks.map(({ request }) => describeLock(request.lock)).join(' or ');
  const advice = 'repeat the work under a new lock, or pass lock: null if the change needs none';
  return new DOMException(
    `map ${JSON.stringify(map)} was not changed: ${names} is no longer held; ${advice}`,
    'AbortError',
  );
}
