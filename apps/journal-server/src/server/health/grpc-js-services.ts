/** Runs services of grpc-js on the RPC server: health and reflection. */
import { EventEmitter } from 'node:events';
import type { MethodDefinition, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';
import { decodeMessage, OK, RpcError, type RpcMethod } from '@pact-journal/rpc-server';
import { SMALL_REQUEST_BYTES_MAX } from '@pact-journal/journal/internal/member';

type Method = MethodDefinition<unknown, unknown>;
type Handler = (call: object, answer?: (error: Failure | null, message: unknown) => void) => void;
type Failure = Pick<RpcError, 'code'> & { readonly details: string };

/** Returns the methods of a service by their paths. */
export function methodsOf(
  definition: ServiceDefinition,
  handlers: UntypedServiceImplementation,
): Record<string, RpcMethod> {
  const methods = Object.entries(definition).map(([name, method]) => {
    const handler = handlers[name] ?? handlers[method.originalName ?? ''];
    if (handler === undefined) throw new Error(`assertion failed: ${method.path} has a handler`);
    const adapted = method.responseStream ? streaming : unary;
    return [method.path, adapted(method, handler as Handler)] as const;
  });
  return Object.fromEntries(methods);
}

function unary(method: Method, handler: Handler): RpcMethod {
  return {
    type: 'unary',
    maxMessageBytes: SMALL_REQUEST_BYTES_MAX,
    handle: (message) =>
      new Promise((resolve, reject) => {
        handler({ request: decodeMessage(method, message) }, (error, answer) => {
          if (error === null) resolve(method.responseSerialize(answer));
          else reject(new RpcError(error.code, error.details));
        });
      }),
  };
}

/** Calls a handler with the parts of a grpc-js call that it uses: events, `request`, `write` and `end`. */
function streaming(method: Method, handler: Handler): RpcMethod {
  return {
    type: 'duplex',
    maxMessageBytes: SMALL_REQUEST_BYTES_MAX,
    open: (_call, stream) => {
      const call = Object.assign(new EventEmitter(), {
        write: (message: unknown) => stream.write(method.responseSerialize(message)),
        end: () => {
          stream.end(OK);
        },
      });
      if (method.requestStream) handler(call);
      return {
        onMessage: (bytes) => {
          const message = decodeMessage(method, bytes);
          if (method.requestStream) call.emit('data', message);
          else handler(Object.assign(call, { request: message }));
        },
        onEnd: () => call.emit('end'),
        onDrain: () => undefined,
        onOver: () => call.emit('cancelled'),
      };
    },
  };
}
