/**
 * Floods a server in a separate process, as fast as possible, until SIGTERM. Then it prints how much it sent, and how
 * much the server refused.
 */
import { readFileSync } from 'node:fs';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { parseArgs } from 'node:util';
import {
  CallHeaders,
  headersFrames,
  plainField,
  PREFACE,
  resetFrame,
} from '@pact-journal/rpc-server/testing';
import { journal } from '@pact-journal/journal-proto';
import { framed } from '@pact-journal/rpc-server';
import { encodeAppend, benchEntry, JOURNAL_APPEND_PATH } from '../commit/entry.ts';
import { BOOT_PATH, BOOT_REQUEST, NODE_ID } from '../secured/wire-client.ts';

const { values } = parseArgs({
  options: {
    kind: { type: 'string' },
    address: { type: 'string' },
    from: { type: 'string' },
    ca: { type: 'string' },
  },
});
const { kind = '', address = '', ca: caPath = '', from: localAddress = '' } = values;
const token = process.env['FLOODER_TOKEN'] ?? '';
const [servername = '', port = ''] = address.split(':');
/** Each flood has its own source address, so that the server does not punish it for an earlier one. */
const target = { host: '127.0.0.1', port: Number(port), localAddress };
const tls = { ...target, servername, ca: readFileSync(caPath), ALPNProtocols: ['h2'] };
const RETRY_MS = 1;
/** Timeouts of a normal client, and of one that does not wait for a response. */
const [TIMEOUT_MS, SHORT_TIMEOUT_MS] = [20_000, 20];

/** Numbers for the report. */
const counts: Record<string, number> = {};
const startedMs = performance.now();

function count(what: string, by = 1): void {
  counts[what] = (counts[what] ?? 0) + by;
}

/** Sends frames on a TLS connection, and opens a new one when it is closed. */
function keepSending(nextOf: () => () => Buffer): void {
  const next = nextOf();
  const socket: TLSSocket = connectTls(tls, () => {
    count('connections');
    socket.write(PREFACE);
    send();
  });
  const send = (): void => {
    if (socket.destroyed) return;
    if (socket.write(next())) setImmediate(send);
    else socket.once('drain', send);
  };
  socket.on('error', () => count('refused or closed')).resume();
  socket.once('close', () => setTimeout(keepSending, RETRY_MS, nextOf));
}

/** Opens streams and resets them at once (CVE-2023-44487). */
function rapidReset(): () => Buffer {
  const headers = new CallHeaders(address, BOOT_PATH, token);
  let streamId = -1;
  return () => {
    const frames: Buffer[] = [];
    for (let each = 0; each < 100; each += 1) {
      streamId += 2;
      const block = streamId === 1 ? headers.first : headers.again;
      frames.push(headersFrames(streamId, block), resetFrame(streamId));
    }
    count('resets', 100);
    return Buffer.concat(frames);
  };
}

/** Sends calls with 60 KB of headers, and calls with a thousand small headers. */
function headerFlood(): () => Buffer {
  const headers = new CallHeaders(address, BOOT_PATH, token);
  const fields = (number: number, size: number): Buffer =>
    Buffer.concat(Array.from({ length: number }, (_, at) => plainField(`x-${String(at)}`, 'y'.repeat(size))));
  const tails = [fields(60, 1_000), fields(1_000, 1)] as const;
  let streamId = -1;
  return () => {
    streamId += 2;
    count('large headers');
    const block = streamId === 1 ? headers.first : headers.again;
    return headersFrames(streamId, Buffer.concat([block, tails[streamId % 4 === 1 ? 0 : 1]]));
  };
}

/** Opens an HTTP/2 connection, and a new one when it is closed. */
function keepConnected(settings: object, onOpen: (session: ClientHttp2Session) => void): void {
  const session = connectHttp2(`https://${address}`, { createConnection: () => connectTls(tls), settings });
  session.on('error', () => count('refused or closed'));
  session.once('remoteSettings', () => {
    count('connections');
    onOpen(session);
  });
  session.once('close', () => setTimeout(keepConnected, RETRY_MS, settings, onOpen));
}

/** Sends a call on an open connection. Calls `onEnd` when it has ended. */
function call(session: ClientHttp2Session, path: string, body: Buffer, onEnd: () => void): void {
  if (session.closed || session.destroyed) return;
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    authorization: `Bearer ${token}`,
  });
  stream.on('error', () => undefined).once('close', onEnd);
  count('calls');
  stream.end(body);
  if (path !== BOOT_PATH) stream.resume();
}

/** Requests boots, but reads no data. Requests another one when a call ends. */
function readNothing(session: ClientHttp2Session): void {
  const ask = (): void => call(session, BOOT_PATH, BOOT_REQUEST, ask);
  for (let each = 0; each < 100; each += 1) ask();
}

/** Always has the maximum number of open calls. */
function floodCalls(session: ClientHttp2Session): void {
  const { path, requestSerialize } = journal.ConfigServiceDefinition.getNodeState;
  const body = framed(requestSerialize({ nodeId: NODE_ID }));
  const ask = (): void => call(session, path, body, ask);
  for (let each = 0; each < 1_000; each += 1) ask();
}

/** Always has the maximum number of open commits. */
function floodCommits(session: ClientHttp2Session): void {
  const body = framed(encodeAppend(benchEntry()));
  const ask = (): void => call(session, JOURNAL_APPEND_PATH, body, ask);
  for (let each = 0; each < 1_000; each += 1) ask();
}

/** Opens a TLS connection, closes it after the handshake or after `timeoutMs`, and repeats this. */
function repeatHandshakes(timeoutMs: number): void {
  const socket = connectTls(tls);
  const timer = setTimeout(() => {
    count('timed out');
    socket.destroy();
  }, timeoutMs);
  socket.once('secureConnect', () => {
    count('handshakes');
    socket.destroy();
  });
  socket.once('error', () => count('refused or closed'));
  socket.once('close', () => {
    clearTimeout(timer);
    setImmediate(repeatHandshakes, timeoutMs);
  });
}

/** Opens a TCP connection, sends nothing, closes it after `timeoutMs`, and repeats this. */
function sendNothing(timeoutMs: number): void {
  const socket = connectTcp(target, () => count('silent'));
  const timer = setTimeout(() => {
    count('timed out');
    socket.resetAndDestroy();
  }, timeoutMs);
  socket.once('error', () => count('refused or closed')).resume();
  socket.once('close', () => {
    clearTimeout(timer);
    setTimeout(sendNothing, RETRY_MS, timeoutMs);
  });
}

function times(number: number, start: () => void): void {
  for (let each = 0; each < number; each += 1) start();
}

switch (kind) {
  case 'rapid reset':
    times(4, () => keepSending(rapidReset));
    break;
  case 'slow readers':
    times(100, () => keepConnected({ initialWindowSize: 0 }, readNothing));
    break;
  case 'connection storm':
    times(64, () => repeatHandshakes(TIMEOUT_MS));
    times(64, () => sendNothing(TIMEOUT_MS));
    break;
  case 'impatient storm':
    times(64, () => repeatHandshakes(SHORT_TIMEOUT_MS));
    times(64, () => sendNothing(SHORT_TIMEOUT_MS));
    break;
  case 'header flood':
    times(4, () => keepSending(headerFlood));
    break;
  case 'calls':
    times(10, () => keepConnected({}, floodCalls));
    break;
  case 'commits':
    times(10, () => keepConnected({}, floodCommits));
    break;
  default:
    throw new Error(`there is no flood ${kind}`);
}
process.stdout.write('begun\n');
process.on('SIGTERM', () => {
  const seconds = (performance.now() - startedMs) / 1_000;
  const perSecond = Object.fromEntries(
    Object.entries(counts).map(([what, number]) => [what, Math.round(number / seconds)]),
  );
  process.stdout.write(`${JSON.stringify(perSecond)}\n`, () => process.exit(0));
});
