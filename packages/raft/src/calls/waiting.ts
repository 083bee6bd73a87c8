/** What all calls that wait have in common: they can be aborted, and they report why they wait. */
import { inspect } from 'node:util';
import { checkNames, refuse } from '../checks.ts';

/** Options of every call that waits. */
export interface WaitingOptions {
  /**
   * Ends the wait. The call then rejects with the reason of the signal. If that is a `DOMException`, as with
   * `AbortSignal.timeout`, its `cause` explains what the call waited for.
   */
  readonly signal?: AbortSignal | undefined;
  /** Called with the reason if the call has waited for a second, and again when the reason changes. */
  readonly onWait?: ((reason: string) => void) | undefined;
}

/** How long a call waits for a majority by default. */
export const TIMEOUT_MS = 30_000;
export const WAIT_OPTIONS = { signal: true, onWait: true } as const;

const REPORT_INTERVAL_MS = 1_000;
const callbacksBySignal = new WeakMap<AbortSignal, Set<() => void>>();
const doNothing = (): void => undefined;

/** Checks the options of a call. `known` has all of their names. */
export function checkWait<Options extends WaitingOptions>(
  call: string,
  options: Options,
  known: Readonly<Record<keyof Options, true>>,
): void {
  // `process.on('SIGTERM', shared.stop.bind(shared))` passes the name of the signal.
  if (typeof options !== 'object') return;
  checkNames(call, options, known);
  const { signal, onWait } = options;
  if (signal !== undefined && typeof signal?.addEventListener !== 'function')
    refuse('signal', 'it must be an AbortSignal, for example AbortSignal.timeout(1000)');
  if (onWait !== undefined && typeof onWait !== 'function') refuse('onWait', 'it must be a function');
}

/**
 * Calls back when a signal aborts. Returns a function that cancels it. Thousands of calls can share one signal, whereas
 * `addEventListener` takes longer with each listener.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const callbacks = callbacksBySignal.get(signal) ?? new Set();
  if (callbacks.size === 0) {
    callbacksBySignal.set(signal, callbacks);
    signal.addEventListener('abort', callAll);
  }
  callbacks.add(callback);
  return () => {
    // Node.js never frees a signal of `AbortSignal.any` that has a listener.
    if (callbacks.delete(callback) && callbacks.size === 0) signal.removeEventListener('abort', callAll);
  };
}

function callAll(this: AbortSignal): void {
  callbacksBySignal.get(this)?.forEach((callback) => callback());
}

/** Applies the options to a call that begins to wait. Returns a function that must be called when the wait is over. */
export function watchWait(
  { signal, onWait }: WaitingOptions,
  why: () => string,
  abort: (reason: unknown) => void,
): () => void {
  if (signal === undefined && onWait === undefined) return doNothing;
  const unlisten = signal && onAbort(signal, () => abort(explained(signal.reason, why)));
  const timer = onWait && reportReasons(why, onWait);
  return () => {
    unlisten?.();
    clearInterval(timer);
  };
}

/** Programs compare the error with the reason of their signal, so the call cannot reject with another object. */
function explained(reason: unknown, why: () => string): unknown {
  if (reason instanceof DOMException && reason.cause === undefined)
    Reflect.defineProperty(reason, 'cause', { value: why(), enumerable: true, configurable: true });
  return reason;
}

function reportReasons(why: () => string, onWait: (reason: string) => unknown): NodeJS.Timeout {
  let reported = '';
  return setInterval(() => {
    const reason = why();
    if (reason === reported) return;
    reported = reason;
    callSafely(
      () => onWait(reason),
      (error) => process.emitWarning(`the callback onWait failed: ${describeFailure(error)}`),
    );
  }, REPORT_INTERVAL_MS).unref();
}

/** Waits until `start` settles the call. `start` returns a function that cleans up after it. */
export async function waitUntil<Value>(
  options: WaitingOptions,
  why: () => string,
  start: (resolve: (value: Value) => void, reject: (error: unknown) => void) => () => void,
): Promise<Value> {
  options.signal?.throwIfAborted();
  let unwatch = doNothing;
  let cleanUp = doNothing;
  try {
    return await new Promise<Value>((resolve, reject) => {
      unwatch = watchWait(options, why, reject);
      cleanUp = start(resolve, reject);
    });
  } finally {
    unwatch();
    cleanUp();
  }
}

/** Waits for work that continues if the call is aborted. */
export function waitFor<Value>(
  work: Promise<Value>,
  options: WaitingOptions,
  why: () => string,
): Promise<Value> {
  if (options.signal === undefined && options.onWait === undefined) return work;
  // The signal may have aborted already.
  work.catch(doNothing);
  return waitUntil(options, why, (resolve, reject) => {
    work.then(resolve, reject);
    return doNothing;
  });
}

/** Calls a function of the program. Passes on what it throws, or what its promise rejects with. */
export function callSafely(callback: () => unknown, onFailure: (error: unknown) => void): void {
  try {
    const result = callback();
    if (result !== undefined) Promise.resolve(result).catch(onFailure);
  } catch (error) {
    onFailure(error);
  }
}

/** Returns the message of anything that a program can throw. */
export function describeFailure(error: unknown): string {
  return error instanceof Error ? error.message : inspect(error);
}
