/** Turns the options of a `BootFront` into methods of an `RpcServer`. */
import type { Socket } from 'node:net';
import { FOLLOWS_KEY, stream as wire } from '@pact-journal/journal-proto';
import { decodeMessage, RpcError } from '@pact-journal/rpc-server';
import type { IncomingCall, RpcMethod, RpcMethods, ServerStreamMethod } from '@pact-journal/rpc-server';
import { BootStreamError } from '../errors.ts';
import { REQUEST_SIZE_BYTES_MAX } from '../limits.ts';
import type { Interest } from '../server/interest.ts';
import { parseConditions } from '../server/validate.ts';
import type { BootFrontOptions, DuplexMethod, FrontCall, UnaryMethod } from './front-types.ts';

/** The identity of each admitted call. */
export interface FrontCaller {
  readonly metadata: Readonly<Record<string, string>>;
  readonly socket: Socket;
}

const { streamBootConfig, subscribeConfigUpdates } = wire.BootConfigServiceDefinition;

export function frontMethods(options: BootFrontOptions): RpcMethods<FrontCaller> {
  const methods: Record<string, RpcMethod<FrontCaller>> = {};
  for (const [path, method] of options.duplexMethods ?? []) methods[path] = duplex(method);
  for (const [path, method] of options.unaryMethods ?? []) methods[path] = unary(method);
  return { ...methods, ...streamMethods(options) };
}

function unary(method: UnaryMethod): RpcMethod<FrontCaller> {
  return {
    type: 'unary',
    maxMessageBytes: method.requestSizeBytesMax,
    handle: async (message, call) => {
      const { headers, deadlineMs, identity } = call;
      const onCancel = (listener: () => void): void => call.onCancel(listener);
      try {
        return await method.handle(message, {
          headers,
          metadata: identity?.metadata ?? {},
          deadlineMs,
          onCancel,
        });
      } catch (error) {
        const status = method.failure(error);
        throw new RpcError(status.code, status.message, status.trailers);
      }
    },
  };
}

function duplex(method: DuplexMethod): RpcMethod<FrontCaller> {
  return {
    type: 'duplex',
    maxMessageBytes: method.messageSizeBytesMax,
    windowBytes: method.windowSizeBytes ?? 0,
    open: ({ headers, identity }, stream) =>
      method.open({
        headers,
        metadata: identity?.metadata ?? {},
        write: (message) => stream.write(message),
        end: (status) => stream.end(status),
        pause: () => stream.pause(),
        resume: () => stream.resume(),
      }),
  };
}

/** Like `bootMethods`, but `authorize` gets the headers and may return a promise. */
function streamMethods({ bootServer, authorize, onCallEnd }: BootFrontOptions): RpcMethods<FrontCaller> {
  const serverStream = (
    method: FrontCall['method'],
    open: ServerStreamMethod<FrontCaller>['open'],
  ): ServerStreamMethod<FrontCaller> => ({
    type: 'serverStream',
    maxMessageBytes: REQUEST_SIZE_BYTES_MAX,
    sharesMessages: true,
    open,
    onEnd: ({ statusCode, durationMs }) => onCallEnd?.({ method, statusCode, durationMs }),
  });
  const check = async (
    method: FrontCall['method'],
    { nodeId, vclusterId }: Interest,
    { headers, identity }: IncomingCall<FrontCaller>,
  ): Promise<void> => {
    if (identity === undefined) throw new Error('assertion failed: an admitted call has an identity');
    await authorize?.({ method, nodeId, vclusterId, headers, ...identity });
  };
  const boot = serverStream('StreamBootConfig', async (message, call, response) => {
    const request = bootServer.ofAssignedNode(decodeMessage(streamBootConfig, message));
    await check('StreamBootConfig', request, call);
    if (response.closed || response.statusCode !== undefined) return;
    bootServer.boot(
      response,
      request,
      parseConditions((name) => call.header(name)),
    );
  });
  const subscribe = serverStream('SubscribeConfigUpdates', async (message, call, response) => {
    const request = bootServer.ofAssignedNode(decodeMessage(subscribeConfigUpdates, message));
    await check('SubscribeConfigUpdates', request, call);
    if (response.closed || response.statusCode !== undefined) return;
    const terms = authorize === undefined ? {} : { authorize: staysIn(request.vclusterId) };
    bootServer.subscribe(response, request, { ...terms, follows: call.header(FOLLOWS_KEY) });
  });
  return {
    [streamBootConfig.path]: { ...boot, maxDurationMs: bootServer.limits.bootDurationMsMax },
    [subscribeConfigUpdates.path]: subscribe,
  };
}

/**
 * A subscription to a node's own virtual cluster follows the node when it moves, but `authorize` has accepted only the
 * named one. So the subscription ends, and the client's next request is authorized again.
 */
function staysIn(named: string): (interest: Interest) => void {
  return ({ vclusterId }) => {
    if (vclusterId !== named)
      throw new BootStreamError('unavailable', 'the node may have moved: subscribe again');
  };
}
