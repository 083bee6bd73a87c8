/** Reads the data of the page from the server. */
import { keepPreviousData, QueryClient, useQuery } from '@tanstack/preact-query';
import { useRef } from 'preact/hooks';
import { renewToken, storedToken } from './login.ts';

/** A response with an error. */
export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The member is off, hangs, or cannot be reached from this browser. */
export class NoAnswerError extends Error {}

export type Parameters = Readonly<Record<string, string | number | readonly string[] | undefined>>;

/** Builds a path with parameters. Leaves out empty ones. */
export function pathWith(path: string, parameters: Parameters): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters)) {
    if (value === undefined || value === '') continue;
    for (const each of typeof value === 'object' ? value : [String(value)]) search.append(name, each);
  }
  return search.size === 0 ? path : `${path}?${search.toString()}`;
}

/** A member needs up to 5 s if other members do not answer. */
const TIMEOUT_MS = 8_000;
/** How soon a failed read without an interval is repeated. */
const RETRY_MS = 5_000;

async function read<Answer>(path: string, signal: AbortSignal, mayRenew = true): Promise<Answer> {
  const token = storedToken();
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const noAnswer = (cause: unknown): never => {
    const reason = timeout.aborted
      ? `It has not responded within ${String(TIMEOUT_MS / 1_000)} s.`
      : 'The connection failed: the member is stopped, or the network is down.';
    throw new NoAnswerError(reason, { cause });
  };
  const response = await fetch(path, {
    signal: AbortSignal.any([signal, timeout]),
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
  }).catch(noAnswer);
  const text = await response.text().catch(noAnswer);
  if (response.status === 401) {
    if (mayRenew && token !== undefined && (await renewToken(token))) return read(path, signal, false);
    onLoginNeeded();
  }
  // A proxy can answer instead of the member.
  if (response.headers.get('content-type') !== 'application/json')
    throw new NoAnswerError(`Another server answered with status ${String(response.status)}.`);
  const answer: unknown = JSON.parse(text);
  if (response.ok) return answer as Answer;
  const { error } = answer as { readonly error?: string };
  throw new ApiError(response.status, error ?? `the server answered ${String(response.status)}`);
}

export interface Reading<Answer> {
  /** The newest data. It stays during later requests and errors. */
  readonly data: Answer | undefined;
  readonly error: Error | undefined;
  /** When the data arrived, in ms since 1970. Undefined if there is none for this path. */
  readonly arrivedMs: number | undefined;
  /** Undefined for data that never changes. */
  readonly everyMs: number | undefined;
}

/** Called when the server needs a login. */
let onLoginNeeded: () => void = () => undefined;

export function listenForLogin(listener: () => void): void {
  onLoginNeeded = listener;
}

/** No data outlives its view, so that the next person who logs in sees none of it. */
const client = new QueryClient({
  defaultOptions: { queries: { gcTime: 0, retry: false, networkMode: 'always' } },
});
client.mount();

/**
 * Reads a path, and again after each interval while the page is visible, and when it becomes visible. Leave out the interval
 * only for data that never changes. The data of the previous path stays until the first answer.
 */
export function useApi<Answer>(path: string, everyMs?: number): Reading<Answer> {
  const { data, error, dataUpdatedAt } = useQuery<Answer>(
    {
      queryKey: [path],
      queryFn: ({ signal }) => read<Answer>(path, signal),
      refetchInterval: ({ state }) => everyMs ?? (state.error === null ? false : RETRY_MS),
      staleTime: everyMs === undefined ? Infinity : 0,
      placeholderData: keepPreviousData,
    },
    client,
  );
  // The library forgets an error while it tries again without data.
  const failure = useRef<{ readonly path: string; readonly error: Error } | undefined>(undefined);
  if (error !== null) failure.current = { path, error };
  else if (dataUpdatedAt > 0 || failure.current?.path !== path) failure.current = undefined;
  const arrivedMs = dataUpdatedAt === 0 ? undefined : dataUpdatedAt;
  const hasFailed = failure.current !== undefined;
  return {
    data: hasFailed && arrivedMs === undefined ? undefined : data,
    error: failure.current?.error,
    arrivedMs,
    everyMs,
  };
}

let knownHistory: string | undefined;

/** Reads all data again after a restore of the journal, because an entry's number can then belong to another entry. */
export function noteHistory(history: string | undefined): void {
  if (history === undefined || history === knownHistory) return;
  if (knownHistory !== undefined) void client.invalidateQueries();
  knownHistory = history;
}
