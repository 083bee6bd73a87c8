/** Work that a worker can do instead of the server: it builds a response from plain data. */
import type { OutgoingHttpHeaders } from 'node:http2';

/** Everything in it must survive `structuredClone`. */
export interface TaskPlan {
  /** Values that many plans have and that never change. Each reaches a worker once, and keeps its identity there. */
  readonly shared: Readonly<Record<string, readonly object[]>>;
  readonly own: unknown;
}

export interface Task {
  /** The function in `WorkerOptions.program` that turns the plan into a `BuiltResponse`. */
  readonly name: string;
  readonly plan: TaskPlan;
}

export interface BuiltResponse {
  /** Only for HTTP. A gRPC call has already sent its headers. */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly pieces: readonly Uint8Array[];
}

export interface Ending {
  readonly omitsBody?: boolean;
  readonly trailers?: OutgoingHttpHeaders;
}

/** At most one of these is called, and none if the client leaves first. */
export interface TaskListener {
  /** `tag`: the header `etag` of the response. */
  onBuilt(status: number | undefined, tag?: string): void;
  /** Nothing of the response was sent, so the server must end the call. */
  onError(error: Error): void;
}
