/** Calls methods without the client library. */
import { demand } from '../promises/ledger.ts';
import type { Request } from '../site/https.ts';
import type { Outcome, Run } from './step.ts';

/** A message of protobuf, by the numbers of its fields. */
export interface Message {
  readonly [field: number]: string | number | Buffer | Message;
}

const varint = (number: number): number[] =>
  number < 128 ? [number] : [(number % 128) + 128, ...varint(Math.floor(number / 128))];

function encode(message: Message): Buffer {
  return Buffer.concat(
    (Object.entries(message) as [string, Message[number]][]).flatMap(([field, value]) => {
      if (typeof value === 'number') return [Buffer.from([...varint(Number(field) * 8), ...varint(value)])];
      const bytes = typeof value === 'string' || Buffer.isBuffer(value) ? Buffer.from(value) : encode(value);
      return [Buffer.from([...varint(Number(field) * 8 + 2), ...varint(bytes.length)]), bytes];
    }),
  );
}

export async function sendGrpc(
  { site }: Run,
  method: string,
  message: Message,
  caller: Request,
): Promise<{ readonly status: number; readonly reason: string; readonly body: Buffer }> {
  const body = Buffer.concat([Buffer.alloc(5), encode(message)]);
  body.writeUInt32BE(body.length - 5, 1);
  const headers = { 'content-type': 'application/grpc', te: 'trailers', ...caller.headers };
  const answer = await site.https.send(site.address(site.witness), `/pact.${method}`, {
    ...caller,
    headers,
    body,
  });
  const status = Number(answer.headers['grpc-status']);
  const reason = decodeURIComponent(String(answer.headers['grpc-message']));
  site.note(`  ${method}: status ${status}: ${reason}`);
  demand(![2, 13].includes(status), `a call meets a bug: ${method}: ${reason}`);
  return { status, reason, body: answer.body };
}

export async function grpc(run: Run, method: string, message: Message, caller: Request): Promise<Outcome> {
  const { reason, status } = await sendGrpc(run, method, message, caller);
  demand(status !== 12, `a call meets a bug: ${method}: ${reason}`);
  return status === 0 ? 'done' : [3, 5, 6, 7, 9, 16].includes(status) ? 'refused' : 'unknown';
}
