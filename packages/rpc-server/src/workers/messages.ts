/** What the server and a worker tell each other. The server numbers the connections, and the worker the streams. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http2';
import type { RespondOptions } from '../calls/call-stream.ts';
import type { Ending } from '../calls/task.ts';
import type { FrontSettings } from '../connections/front.ts';
import type { FloodReason } from '../connections/rapid-reset-guard.ts';
import type { PeerFacts } from '../connections/tls-peer.ts';
import type { TlsContext, TlsExtras } from '../options.ts';

/** The descriptor of the `Channel` in a worker. Node's own channel stops while it passes a socket, so calls avoid it. */
export const CHANNEL_FD = 4;

/** How often the server sends `check`, in ms. */
export const CHECK_MS = 5_000;

/** How many bytes of a request a worker sends before it waits for `read`. */
export const REQUEST_WINDOW_BYTES = 64 * 1024;

/** To the worker, on Node's channel. `accept` comes with a socket. `ready` answers `check`. */
export type Control =
  | { readonly type: 'start'; readonly settings: FrontSettings }
  | { readonly type: 'renew'; readonly tls: TlsContext; readonly extras: TlsExtras | undefined }
  | { readonly type: 'accept' | 'drop'; readonly connection: number }
  | { readonly type: 'check' | 'close' };

/** To the worker. `store`, `task`, and each 0 in `pieces`, have attachments. Other numbers there refer to stored values. */
export type Order =
  | { readonly type: 'store' | 'forget'; readonly value: number }
  | { readonly type: 'widen'; readonly connection: number; readonly sizeBytes: number }
  | StreamOrder
  | TaskOrder;

export interface TaskOrder extends Ending {
  readonly type: 'task';
  readonly stream: number;
  readonly name: string;
  readonly shared: readonly (readonly [name: string, stored: readonly number[]])[];
}

export type StreamOrder = { readonly stream: number } & (
  | { readonly type: 'respond'; readonly headers: OutgoingHttpHeaders; readonly options: RespondOptions }
  | { readonly type: 'write'; readonly pieces: readonly number[]; readonly wantsSent: boolean }
  | { readonly type: 'end'; readonly trailers: OutgoingHttpHeaders | undefined }
  | { readonly type: 'reset'; readonly code: number }
  | { readonly type: 'read' }
);

/** To the server. `data` has an attachment. */
export type Notice = { readonly type: 'ready' } | ConnectionNotice | StreamNotice;

export type ConnectionNotice = { readonly connection: number } & (
  | {
      readonly type: 'greeted';
      readonly isHttp1: boolean;
      readonly peer: PeerFacts | undefined;
      readonly binding: string | undefined;
    }
  | { readonly type: 'call'; readonly stream: number; readonly headers: IncomingHttpHeaders }
  | { readonly type: 'flood'; readonly reason: FloodReason | 'stalled' }
  | { readonly type: 'handshakeFailed'; readonly message: string; readonly code: string | undefined }
  | { readonly type: 'gone' }
);

export type StreamNotice = { readonly stream: number } & (
  | { readonly type: 'data'; readonly wantsRead: boolean }
  | { readonly type: 'ended' | 'sent' | 'closed' }
  | { readonly type: 'built'; readonly status: number | undefined; readonly tag: string | undefined }
  | { readonly type: 'failed'; readonly reason: string }
);
