import type { ServerDuplexStream } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import type { Message, NodeId } from '@pact-journal/raft-core';
import { findRefusal, decodeFrame } from '../codec/decode.ts';
import type { DecodedFrame } from '../codec/decode.ts';
import { MalformedFrame } from '../codec/types.ts';
import { Lane } from '../gen/raft/v1/raft.ts';
import type { SendResponse } from '../gen/raft/v1/raft.ts';
import { checkHello } from './handshake.ts';
import type { InboundHost } from './host.ts';

/** Serves one stream of messages, which begins with a handshake. */
export function serveMessages(host: InboundHost, call: ServerDuplexStream<Buffer, SendResponse>): void {
  let peer: NodeId | undefined;
  let over = false;

  const refuse = (code: status, details: string): void => {
    over = true;
    call.emit('error', { code, details });
  };

  const welcome = (frame: DecodedFrame): void => {
    const outcome = checkHello(call, frame.hello, host);
    if (typeof outcome !== 'number') {
      refuse(outcome.code, outcome.details);
      return;
    }
    if (frame.hello?.lane !== Lane.CONTROL && frame.hello?.lane !== Lane.BULK) {
      refuse(status.INVALID_ARGUMENT, 'the handshake does not name a lane: control or bulk');
      return;
    }
    peer = outcome;
    // It also follows a lost connection.
    if (frame.hello.address !== '') call.once('close', host.callers.add(peer, frame.hello.address));
    call.write({ hello: host.hello() });
    host.peerCalled(outcome, frame.hello);
    deliver(peer, frame);
  };

  const deliver = (from: NodeId, frame: DecodedFrame): void => {
    for (const reason of frame.refused) host.messageRefused(from, reason);
    let admitted: readonly Message[] = frame.messages;
    if (admitted.some((message) => findRefusal(message, host.options.id, from) !== undefined)) {
      admitted = admitted.filter((message) => {
        const reason = findRefusal(message, host.options.id, from);
        if (reason !== undefined) host.messageRefused(from, reason);
        return reason === undefined;
      });
    }
    if (admitted.length > 0) host.receive(from, admitted);
  };

  call.on('data', (bytes: Buffer) => {
    if (over) return;
    let frame: DecodedFrame;
    try {
      frame = decodeFrame(bytes, host.options.limits);
    } catch (error) {
      if (!(error instanceof MalformedFrame)) throw error;
      if (peer === undefined) host.callerRefused(call.getPeer(), 0, 'handshake', error.message);
      else host.messageRefused(peer, 'malformed');
      refuse(status.INVALID_ARGUMENT, error.message);
      return;
    }
    if (peer === undefined) return welcome(frame);
    if (frame.hello !== undefined) host.peerTime(peer, frame.hello.timeMs);
    deliver(peer, frame);
  });
  call.on('end', () => {
    if (!over) call.end();
  });
  // A lost connection needs no action: the caller opens a new stream.
  call.on('error', () => undefined);
}
