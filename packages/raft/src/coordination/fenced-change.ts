import { waitFor } from '../calls/waiting.ts';
import type { WaitingOptions } from '../calls/waiting.ts';
import { refuse } from '../checks.ts';
import type { Group } from './group.ts';
import { HeldLock, leaseContext, locksBySignal } from './held-lock.ts';
import { describeLock } from './leases.ts';
import type { Answer, SetCommand, TransactCommand } from './state/commands.ts';

type Options = WaitingOptions & { readonly lock?: HeldLock | null | undefined };

type MapCommand = SetCommand | TransactCommand;
type Preparation = (() => Promise<Pick<TransactCommand, 'session'>>) | undefined;

/** Settles when the last change that had to wait is in the queue. */
export const turns = new WeakMap<Group, Promise<unknown>>();

/** A change that waits for its preparation holds the later ones back, so that they keep their order. */
function proposeInTurn(
  group: Group,
  command: MapCommand,
  options: Options,
  prepare: Preparation,
): ReturnType<Group['propose']> {
  const earlier = turns.get(group);
  if ((earlier ?? prepare) === undefined) return group.propose(command, options);
  // The caller can change its objects meanwhile.
  const copy = JSON.parse(JSON.stringify(command)) as MapCommand;
  const queued = Promise.all([prepare?.(), earlier && waitFor(earlier, options, group.explain)]).then(
    ([fields]) => ({ result: group.propose({ ...copy, ...fields }, options) }),
  );
  const turn: Promise<unknown> = Promise.allSettled([earlier, queued]).then(
    () => turns.get(group) === turn && turns.delete(group),
  );
  turns.set(group, turn);
  return queued.then(({ result }) => result);
}

/** Proposes a change with the locks of its caller. Rejects with an `AbortError` if one of them is no longer held. */
export async function proposeFenced(
  group: Group,
  command: MapCommand,
  options: Options,
  prepare?: Preparation,
): Promise<Answer> {
  const locks = locksOf(options);
  if (locks.length === 0) {
    const { answer } = await proposeInTurn(group, command, options, prepare);
    if (answer !== 'fenced') return answer;
    throw new DOMException(
      `map ${JSON.stringify(command.map)} was not changed: the session has ended; repeat the call`,
      'AbortError',
    );
  }
  options.signal?.throwIfAborted();
  const over = locks.filter(({ isValid, isInState }) => !isValid || !isInState);
  if (over.length > 0) throw refusal(command, over);
  // The state cannot check a lock of another group.
  const own = locks.filter(({ request }) => group.state.sessions.has(request.session));
  const ends = own.map((lock) => lock.beginWork());
  try {
    const { answer } = await proposeInTurn(
      group,
      { ...command, under: own.map(({ request }) => request) },
      options,
      prepare,
    );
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

function refusal({ map }: MapCommand, locks: readonly HeldLock[]): DOMException {
  const names = locks.map(({ request }) => describeLock(request.lock)).join(' or ');
  const advice = 'repeat the work under a new lock, or pass lock: null if the change needs none';
  return new DOMException(
    `map ${JSON.stringify(map)} was not changed: ${names} is no longer held; ${advice}`,
    'AbortError',
  );
}
