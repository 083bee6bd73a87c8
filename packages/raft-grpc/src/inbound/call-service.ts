import type { sendUnaryData, ServerDuplexStream, ServerUnaryCall } from '@grpc/grpc-js';
import { status } from '@grpc/grpc-js';
import { plain } from '../codec/snapshot.ts';
import type { CallRequest, CallResponse } from '../gen/raft/v1/raft.ts';
import { checkHello } from './handshake.ts';
import type { InboundHost } from './host.ts';

type Calls = ServerDuplexStream<CallRequest, CallResponse>;

/** Serves one call after the other. */
export function answerCalls(host: InboundHost, calls: Calls): void {
  const reply: sendUnaryData<CallResponse> = (error, response) =>
    error === null ? calls.write(response as CallResponse, () => calls.resume()) : calls.emit('error', error);
  calls.on('data', (request: CallRequest) => void answerCall(host, calls.pause(), reply, request));
  calls.on('end', () => (calls.isPaused() ? calls.once('resume', () => calls.end()) : calls.end()));
}

/** Passes a call of another member to the program that uses this transport. */
export async function answerCall(
  host: InboundHost,
  call: ServerUnaryCall<CallRequest, CallResponse> | Calls,
  callback: sendUnaryData<CallResponse>,
  request = (call as ServerUnaryCall<CallRequest, CallResponse>).request,
): Promise<void> {
  const caller = checkHello(call, request.hello, host);
  if (typeof caller !== 'number') return callback(caller);
  const { answerCall: answer, id } = host.options;
  if (answer === undefined) {
    return callback({ code: status.UNIMPLEMENTED, details: `node ${id} answers no calls` });
  }
  try {
    const data = await answer(caller, plain(request.data));
    callback(null, { data: Buffer.from(data.buffer, data.byteOffset, data.byteLength) });
  } catch (error) {
    callback({ code: status.ABORTED, details: error instanceof Error ? error.message : String(error) });
  }
}
