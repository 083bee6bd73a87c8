import { decodeMessage } from '@pact-journal/rpc-server';
import type { ResponseStream, RpcMethods, ServerStreamMethod, StreamEnd } from '@pact-journal/rpc-server';
import { FOLLOWS_KEY, stream as wire } from '@pact-journal/journal-proto';
import { REQUEST_SIZE_BYTES_MAX } from '../limits.ts';
import type { BootServer } from './boot-server.ts';
import { isRustAgent } from './rust-agent.ts';
import { statusOf } from './status.ts';
import type { Interest } from './interest.ts';
import { parseConditions } from './validate.ts';

const { streamBootConfig, subscribeConfigUpdates } = wire.BootConfigServiceDefinition;

/** A boot or subscription that the server must authorize. */
export interface BootCall<Identity = unknown> {
  /** The gRPC method: a boot or a subscription. */
  readonly method: 'StreamBootConfig' | 'SubscribeConfigUpdates';
  /** The compute node that the request names. */
  readonly nodeId: string;
  /** The virtual cluster that the request names. It can be empty. */
  readonly vclusterId: string;
  /** The first entry of a new subscription. Undefined for a boot, and for an open subscription. */
  readonly fromSequence?: number;
  /** The identity that `admit` of the server returned. */
  readonly identity: Identity | undefined;
  /** The address of the client. Undefined after its connection is closed. */
  readonly address: string | undefined;
}

/** A boot or subscription that has ended. */
export interface BootCallEnd extends StreamEnd {
  /** The gRPC method: a boot or a subscription. */
  readonly method: BootCall['method'];
}

/** The options of `bootMethods`. */
export interface BootMethodsOptions<Identity = unknown> {
  /** Answers the calls. */
  readonly bootServer: BootServer;
  /**
   * Throws a BootStreamError or an RpcError to refuse a boot or subscription. Called again after a call has waited,
   * and for an open subscription when its node has moved to another virtual cluster.
   */
  readonly authorize?: (call: BootCall<Identity>) => void;
  /** Returns a promise if the call must wait before it is authorized. A rejection ends the call. @internal */
  readonly hold?: (call: BootCall<Identity>) => Promise<void> | undefined;
  /** Called for every boot that has ended with an error. Must not throw. @internal */
  readonly onBootRefused?: (
    call: Pick<BootCall<Identity>, 'nodeId' | 'identity'>,
    statusCode: number,
  ) => void;
  /** The number of entries that a restore is known to have kept. Later numbers can also belong to lost entries. @internal */
  readonly restoredEntries?: number | (() => number) | undefined;
  /** Called for every new subscription. Must not throw. */
  readonly onSubscribe?: (call: BootCall<Identity>, response: Pick<ResponseStream, 'onceClosed'>) => void;
  /** Called for every boot and subscription that has ended. Must not throw. */
  readonly onCallEnd?: (end: BootCallEnd) => void;
}

type Opened<Identity> = Parameters<ServerStreamMethod<Identity>['open']>;
type Serve<Identity, Request> = (
  request: Request,
  call: Opened<Identity>[1],
  response: ResponseStream,
) => void;

/** Returns `pact.stream.BootConfigService` as methods for an `RpcServer`. */
export function bootMethods<Identity = unknown>(options: BootMethodsOptions<Identity>): RpcMethods<Identity> {
  const { bootServer, authorize, hold, onBootRefused, onSubscribe, onCallEnd } = options;
  const method = <Request extends Interest>(
    name: BootCall['method'],
    decode: (message: Buffer) => Request,
    serve: Serve<Identity, Request>,
  ): ServerStreamMethod<Identity> => ({
    type: 'serverStream',
    maxMessageBytes: REQUEST_SIZE_BYTES_MAX,
    sharesMessages: true,
    open: (message, call, response) => {
      try {
        const sent = decode(message);
        const isAgent = isRustAgent(call.header('user-agent'));
        const resolve = (): Request => (isAgent ? bootServer.ofAgent(sent) : bootServer.ofAssignedNode(sent));
        const request = resolve();
        if (name === 'StreamBootConfig')
          watchBoot({ nodeId: sent.nodeId, identity: call.identity }, response);
        const held = hold?.({ method: name, ...request, identity: call.identity, address: call.address });
        if (held === undefined) return serve(request, call, response);
        held
          .then(() => (response.closed ? undefined : serve(resolve(), call, response)))
          .catch((error: unknown) => response.end(statusOf(error)));
      } catch (error) {
        response.end(statusOf(error));
      }
    },
    onEnd: (end) => onCallEnd?.({ method: name, ...end }),
  });
  const watchBoot = (call: Pick<BootCall<Identity>, 'nodeId' | 'identity'>, response: ResponseStream): void =>
    response.onceClosed(() => {
      const { statusCode = 0 } = response;
      if (statusCode !== 0) onBootRefused?.(call, statusCode);
    });
  const boot: Serve<Identity, wire.BootConfigRequest> = (request, call, response) => {
    const { nodeId, vclusterId } = request;
    const { address, identity } = call;
    const check = (): void =>
      authorize?.({ method: 'StreamBootConfig', nodeId, vclusterId, identity, address });
    check();
    const conditions = parseConditions((name) => call.header(name));
    bootServer.boot(response, request, { ...conditions, authorize: check });
  };
  const subscribe: Serve<Identity, wire.SubscribeRequest> = (request, call, response) => {
    const mayHave = authorizer(call.identity, response);
    const { fromSequence } = request;
    mayHave(request, { fromSequence });
    const { address, identity } = call;
    onSubscribe?.({ method: 'SubscribeConfigUpdates', ...request, identity, address }, response);
    const follows = call.header(FOLLOWS_KEY);
    const { restoredEntries = Infinity } = options;
    const kept = typeof restoredEntries === 'number' ? restoredEntries : restoredEntries();
    // The Rust agent resumes by number alone. If that can be a lost entry, it starts over with the present policy.
    const mayBeLost = follows === undefined && fromSequence > kept;
    const skipsHistory =
      (fromSequence === 0 || mayBeLost) && request.nodeId !== '' && isRustAgent(call.header('user-agent'));
    bootServer.subscribe(response, skipsHistory ? { ...request, fromSequence: 0 } : request, {
      follows,
      skipsHistory,
      authorize: (interest) => mayHave(interest),
    });
  };
  /** This is a separate function, so that a subscription does not keep the headers of its call in memory. */
  const authorizer =
    (identity: Identity | undefined, { address }: ResponseStream) =>
    ({ nodeId, vclusterId }: Interest, begin: Pick<BootCall, 'fromSequence'> = {}): void =>
      authorize?.({ method: 'SubscribeConfigUpdates', nodeId, vclusterId, ...begin, identity, address });
  return {
    [streamBootConfig.path]: {
      ...method('StreamBootConfig', (message) => decodeMessage(streamBootConfig, message), boot),
      maxDurationMs: bootServer.limits.bootDurationMsMax,
    },
    [subscribeConfigUpdates.path]: method(
      'SubscribeConfigUpdates',
      (message) => decodeMessage(subscribeConfigUpdates, message),
      subscribe,
    ),
  };
}
