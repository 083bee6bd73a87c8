/**
 * Sizes the HTTP/2 windows of incoming connections.
 *
 * HTTP/2 starts with 64 KiB, so a large append would wait several times for the follower. But a keepalive ping queues behind
 * up to one window of data, so a wide window breaks the connection on a slow link. If a ping is late while data arrives, the
 * next connection from that host gets a narrow window. That window grows to the data that arrives in a third of the keepalive
 * timeout. It never shrinks: if the link slows down, the connection breaks, and the next one starts narrow again.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2';

/** `node:http2` publishes this from Node 24.2 on. */
const STREAM_CREATED = 'http2.server.stream.created';
const NARROW_WINDOW_BYTES = 8 * 1024;
/** A connection that receives less per period is idle or dead. */
const BUSY_BYTES_MIN = 1024;

/**
 * Sets the windows of the server at `port` to at most `maxBytes`, until the returned function is called. The window option of
 * grpc-js works only for clients, so this gets the sessions from Node's diagnostics channel. Older versions of Node keep 64 KiB.
 */
export function sizeWindows(port: number, maxBytes: number, keepaliveTimeoutMs: number): () => void {
  const sized = new WeakSet<ServerHttp2Session>();
  /** An entry expires after one keepalive timeout, so a connection after a partition starts wide. */
  const slowHosts = new Map<string | undefined, NodeJS.Timeout>();
  const onStream = (message: unknown): void => {
    const { stream } = message as { readonly stream: ServerHttp2Stream };
    const session = stream.session as ServerHttp2Session | undefined;
    if (session === undefined || session.destroyed || session.socket.localPort !== port) return;
    if (sized.has(session)) return;
    sized.add(session);
    const host = session.socket.remoteAddress;
    let windowBytes = slowHosts.has(host) ? Math.min(NARROW_WINDOW_BYTES, maxBytes) : maxBytes;
    session.setLocalWindowSize(maxBytes);
    session.settings({ initialWindowSize: windowBytes });
    watchTraffic(session, Math.ceil(keepaliveTimeoutMs / 3), (receivedBytes, isPingLate) => {
      if (isPingLate) {
        clearTimeout(slowHosts.get(host));
        slowHosts.set(host, setTimeout(() => slowHosts.delete(host), keepaliveTimeoutMs).unref());
      } else if (windowBytes < Math.min(receivedBytes, maxBytes) && !session.pendingSettingsAck) {
        windowBytes = Math.min(receivedBytes, maxBytes);
        session.settings({ initialWindowSize: windowBytes });
      }
    });
  };
  subscribe(STREAM_CREATED, onStream);
  return () => unsubscribe(STREAM_CREATED, onStream);
}

/** Reports each period in which the session was busy. A ping is late if it is from an earlier period and has no response. */
function watchTraffic(
  session: ServerHttp2Session,
  periodMs: number,
  report: (receivedBytes: number, isPingLate: boolean) => void,
): void {
  let totalBytes = session.socket.bytesRead;
  let isPinging = false;
  const timer = setInterval(() => {
    if (session.destroyed) return clearInterval(timer);
    const receivedBytes = session.socket.bytesRead - totalBytes;
    totalBytes += receivedBytes;
    if (receivedBytes < BUSY_BYTES_MIN) return;
    report(receivedBytes, isPinging);
    if (isPinging) return;
    isPinging = true;
    session.ping(() => (isPinging = false));
  }, periodMs).unref();
  session.once('close', () => clearInterval(timer));
}
