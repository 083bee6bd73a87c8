/** The types of `BootFront`. */
import type { IncomingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { Server } from '@grpc/grpc-js';
import type * as rpc from '@pact-journal/rpc-server';
import type { BootServer } from '../server/boot-server.ts';

/** @deprecated Use `CallStatus` of `@pact-journal/rpc-server`. */
export type CallStatus = rpc.CallStatus;

/** @deprecated Use `TlsOptions` of `@pact-journal/rpc-server`. */
export type FrontTls = rpc.TlsOptions;

/** @deprecated Use `CallHead` of `@pact-journal/rpc-server`. */
export type FrontRequest = rpc.CallHead;

/** @deprecated Use `Admitted` of `@pact-journal/rpc-server`, with `identity` instead of `metadata`. */
export interface Admitted extends Omit<rpc.Admitted, 'identity'> {
  /** Handlers get these values. Their names begin with `x-pact-front-`. */
  readonly metadata: Readonly<Record<string, string>>;
}

/** @deprecated Use `Refused` of `@pact-journal/rpc-server`. */
export type Refused = rpc.Refused;

/** @deprecated Use `Admission` of `@pact-journal/rpc-server`. */
export type Admission = Admitted | Refused;

/** @deprecated Use `Admit` of `@pact-journal/rpc-server`. */
export type Admit = (request: FrontRequest) => Admission | Promise<Admission>;

/** @deprecated Use `AddressLimits` of `@pact-journal/rpc-server`, with `maxConnections`. */
export interface AddressLimits extends Omit<rpc.AddressLimits, 'maxConnections'> {
  readonly connectionsMax: number;
}

/** @deprecated Use `IncomingCall` of `@pact-journal/rpc-server`. */
export interface UnaryCall {
  readonly headers: IncomingHttpHeaders;
  /** The metadata that `admit` returned. */
  readonly metadata: Readonly<Record<string, string>>;
  /** When the client gives up, in milliseconds of performance.now. */
  readonly deadlineMs: number;
  onCancel(this: void, listener: () => void): void;
}

/** @deprecated Use `UnaryMethod` of `@pact-journal/rpc-server`. */
export interface UnaryMethod {
  readonly requestSizeBytesMax: number;
  handle(message: Buffer, call: UnaryCall): Promise<Uint8Array>;
  /** Returns the status for an error of `handle`. Must not throw. */
  failure(error: unknown): CallStatus;
}

/** @deprecated Use `IncomingCall` and `DuplexStream` of `@pact-journal/rpc-server`. */
export interface DuplexCall extends rpc.DuplexStream {
  readonly headers: IncomingHttpHeaders;
  /** The metadata that `admit` returned. */
  readonly metadata: Readonly<Record<string, string>>;
}

/** @deprecated Use `DuplexListener` of `@pact-journal/rpc-server`. */
export type DuplexListener = rpc.DuplexListener;

/** @deprecated Use `DuplexMethod` of `@pact-journal/rpc-server`. */
export interface DuplexMethod {
  readonly messageSizeBytesMax: number;
  readonly windowSizeBytes?: number;
  open(call: DuplexCall): DuplexListener;
}

/** @deprecated Use `BootCall`. */
export interface FrontCall {
  readonly method: 'StreamBootConfig' | 'SubscribeConfigUpdates';
  readonly nodeId: string;
  readonly vclusterId: string;
  readonly headers: IncomingHttpHeaders;
  /** The metadata that `admit` returned. */
  readonly metadata: Readonly<Record<string, string>>;
  readonly socket: Socket;
}

/** @deprecated Use `BootCallEnd`. */
export interface FrontCallEnd {
  readonly method: FrontCall['method'];
  readonly statusCode: number;
  readonly durationMs: number;
}

/** @deprecated Use `BootMethodsOptions`, and `RpcServerOptions` of `@pact-journal/rpc-server`. */
export interface BootFrontOptions {
  readonly bootServer: BootServer;
  /** By their path, for example `/pact.journal.ConfigService/GetEntry`. */
  readonly unaryMethods?: ReadonlyMap<string, UnaryMethod>;
  readonly duplexMethods?: ReadonlyMap<string, DuplexMethod>;
  /** Gets all other calls. It needs no port. */
  readonly grpcServer: Server;
  readonly tls?: FrontTls;
  readonly admit?: Admit;
  /** Throws or rejects with a BootStreamError to refuse a boot or subscription. */
  readonly authorize?: (call: FrontCall) => void | Promise<void>;
  /** Returns more metadata for the calls that `grpcServer` gets. The names begin with `x-pact-front-`. */
  readonly peerMetadata?: (socket: Socket) => Readonly<Record<string, string>>;
  readonly onCallEnd?: (end: FrontCallEnd) => void;
  readonly connectionsMax?: number;
  readonly perAddress?: AddressLimits;
  readonly streamsPerConnectionMax?: number;
  readonly keepAliveIntervalMs?: number;
  readonly keepAliveTimeoutMs?: number;
  readonly sessionMemoryBytesMax?: number;
  readonly headerSizeBytesMax?: number;
  readonly handshakeTimeoutMs?: number;
  readonly idleTimeoutMs?: number;
  readonly stallTimeoutMs?: number;
  readonly onFlood?: (address: string, reason: 'flood' | 'stalled') => void;
  readonly onHandshakeFailure?: (error: Error) => void;
}

/** @deprecated Use `RpcServerStats` of `@pact-journal/rpc-server`. */
export interface BootFrontStats extends rpc.RpcServerStats {
  /** Open calls of `grpcServer`. */
  readonly forwardedStreams: number;
}
