/** The queries whose response is a list in field 1, in the form that the client reads. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { toJson } from '@pact-journal/journal-proto';
import { firstRelease } from '@pact-journal/journal-proto/internal/formats';
import type { IncomingCall, ServerStreamMethod } from '@pact-journal/rpc-server';
import type { Caller } from '@pact-journal/journal-auth/internal/access';
import type { ClientForms } from '../rpc/client-forms.ts';
import type { RpcHost, StreamCheck } from '../rpc/rpc.ts';
import { map, type Pause } from '../rpc/pages.ts';

export interface ListCall {
  readonly caller: Caller;
  readonly call: IncomingCall<Caller>;
  /** Returns the encoder for the values of the list. */
  readonly encoder: <Value extends object>(field: firstRelease.Field<Value>) => (value: Value) => Uint8Array;
}

/** Serves `method` as a stream, so that the call can wait for a cancellation. `list` is the name of field 1. */
export function listMethod<Request, Name extends string, Response extends Record<Name, Uint8Array[]>>(
  { rpc, forms }: { readonly rpc: RpcHost; readonly forms: ClientForms },
  method: MethodDefinition<Request, Response>,
  list: Name,
  handler: (request: Request, call: ListCall) => Iterable<Response | Pause>,
  check?: StreamCheck<Request>,
): ServerStreamMethod<Caller> {
  const guarded = (response: Response): Buffer => {
    const values = response[list];
    const last = values.at(-1);
    const others = method.responseSerialize({ ...response, [list]: values.slice(0, -1) });
    return last === undefined ? others : Buffer.concat([others, firstRelease.onlyForFirstRelease(last)]);
  };
  return rpc.encodedStream(
    method,
    (request, caller, call) => {
      const { isFirstRelease, isGuarded, beforeEnd } = forms.list(call, method.requestSerialize(request));
      const encoder: ListCall['encoder'] = (field) => (isFirstRelease ? field.encode : toJson);
      const responses = handler(request, { caller, call, encoder });
      return { messages: map(responses, isGuarded ? guarded : method.responseSerialize), beforeEnd };
    },
    check,
  );
}
