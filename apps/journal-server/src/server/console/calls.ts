/** Calls the services of this member for a browser, with the authentication and the rights of the client port. */
import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { status, type MethodDefinition } from '@grpc/grpc-js';
import {
  IncomingCall,
  RpcError,
  type Admission,
  type Admit,
  type CallOrigin,
  type RpcServerOptions,
} from '@pact-journal/rpc-server';
import type { Access, Caller } from '@pact-journal/journal-auth/internal/access';
import type { RpcHost } from '@pact-journal/journal/internal/member';

const TIMEOUT = '5S';
const WITHOUT_AUTHENTICATION: Admission<Caller | undefined> = {
  type: 'admitted',
  identity: undefined,
  expiresAtMs: Infinity,
};

export interface ServiceCallsOptions {
  readonly rpc: RpcHost;
  readonly access: Access;
  readonly methods: RpcServerOptions<Caller>['methods'];
  /** Undefined without authentication. */
  readonly admit: Admit<Caller> | undefined;
}

/** The calls of one HTTP request. */
export class ServiceCalls {
  readonly #options: ServiceCallsOptions;
  readonly #request: IncomingMessage;
  /** Emits `close` when the browser has disconnected. */
  readonly #connection = new EventEmitter().setMaxListeners(0);

  constructor(options: ServiceCallsOptions, request: IncomingMessage) {
    this.#options = options;
    this.#request = request;
    request.socket.once('close', () => this.#connection.emit('close'));
  }

  /** Rejects with the error that a client of the client port would get. */
  unary<Request, Response>(method: MethodDefinition<Request, Response>, request: Request): Promise<Response> {
    const found = this.#options.methods[method.path];
    if (found?.type !== 'unary') throw new Error(`assertion failed: ${method.path} has one response`);
    return this.#admitted(method.path, async (call) => {
      const response = await found.handle(Buffer.from(method.requestSerialize(request)), call);
      return method.responseDeserialize(Buffer.from(response));
    });
  }

  /** Returns all messages of the response. Rejects like {@link unary}. */
  list<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<readonly Response[]> {
    return this.#admitted(method.path, (call) => this.#options.rpc.list(method, request, call));
  }

  /** Returns the caller. Rejects like {@link unary} if the table of roles does not allow the call. */
  authorize<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): Promise<Caller> {
    const { access } = this.#options;
    return this.#admitted(method.path, (call) => {
      const { caller } = access.authorize(access.callerOf(call.identity), method.path, request, call);
      return Promise.resolve(caller);
    });
  }

  async #admitted<Result>(
    path: string,
    run: (call: IncomingCall<Caller>) => Promise<Result>,
  ): Promise<Result> {
    const { socket, headers } = this.#request;
    const { authorization } = headers;
    const sent = {
      ':path': path,
      'grpc-timeout': TIMEOUT,
      ...(authorization === undefined ? {} : { authorization }),
    };
    const admission =
      (await this.#options.admit?.({ path, headers: sent, socket })) ?? WITHOUT_AUTHENTICATION;
    if (admission.type === 'refused') {
      const { code, message, trailers } = admission.status;
      throw new RpcError(code, message, trailers);
    }
    const origin: CallOrigin = {
      address: socket.remoteAddress,
      share: admission.share ?? socket,
      startedMs: performance.now(),
      statusCode: undefined,
      onceClosed: (listener) => {
        this.#connection.once('close', listener);
      },
    };
    try {
      return await run(new IncomingCall(origin, sent, admission.identity));
    } finally {
      origin.statusCode = status.OK;
      admission.release?.();
    }
  }
}
