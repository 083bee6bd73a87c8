/**
 * Selects the form of a response: JSON, or the messages of the first release.
 *
 * The clients of the first and the second release send the same queries with the same metadata, and no list is readable
 * for both. So every connection starts with JSON, and changes to the first form on one of two signs:
 *
 * - The client sends an entry in the first form.
 * - The client behaves like a journal-client that cannot decode a list: see {@link Repeats}.
 *
 * A wrong choice never yields wrong data, because each client fails to decode the other form. journal-client then repeats
 * its call. The exception is about one JSON list in twelve, which the first release reports as malformed at once. Only
 * other bytes could prevent that, and the second release has priority.
 */
import { crc32 } from 'node:zlib';
import type { MethodDefinition } from '@grpc/grpc-js';
import { toJson } from '@pact-journal/journal-proto';
import { firstRelease } from '@pact-journal/journal-proto/internal/formats';
import type { IncomingCall } from '@pact-journal/rpc-server';
import { LRUCache } from 'lru-cache';
import { wasForwarded } from './leader-client.ts';
import { Repeats, roundTrips } from './repeats.ts';

type Call = Pick<IncomingCall, 'connection' | 'header' | 'onCancel' | 'path'>;

/** A response whose first field can have a second form. */
export type WithFirstForm<Response> = Response & { readonly first?: Uint8Array | undefined };

/** What the server knows about the client on one connection. */
interface Client {
  isFirstRelease: boolean;
  /** The version of the last overlay with texts of mounts that it has read. */
  overlayVersion?: number;
  /** By a checksum of the method and the request. */
  /** Most connections ask for no list, and so need no memory for it. */
  repeats?: LRUCache<number, Repeats>;
}

/** How to answer one call for a list. */
export interface ListForm {
  readonly isFirstRelease: boolean;
  /** The client must fail to decode the first form if it expects JSON. */
  readonly isGuarded: boolean;
  /** Resolves when the call can end. */
  readonly beforeEnd: (() => Promise<void>) | undefined;
}

/** Clients accept messages of this size by default. A second form must not push a response above it. */
const BOTH_FORMS_BYTES_MAX = 4 * 1024 * 1024 - 16;
const REQUESTS_PER_CONNECTION_MAX = 16;

export class ClientForms {
  readonly #clients = new WeakMap<object, Client>();
  readonly #hasPlainMounts: () => boolean;

  /** `hasPlainMounts`: returns true while overlays have the form of the first release. */
  constructor(hasPlainMounts: () => boolean) {
    this.#hasPlainMounts = hasPlainMounts;
  }

  /** Remembers the form of an entry that the client has sent. */
  noteEntry(call: Call, isFirstRelease: boolean): void {
    const client = this.#clientOf(call);
    if (client !== undefined) client.isFirstRelease = isFirstRelease;
  }

  noteOverlay(call: Call, version: number): void {
    const client = this.#clientOf(call);
    if (client !== undefined && !this.#hasPlainMounts()) client.overlayVersion = version;
  }

  /** Returns true if the last overlay that the client has read has this version, and texts of mounts. */
  hasOverlay(call: Call, version: number | undefined): boolean {
    return version !== undefined && this.#clientOf(call)?.overlayVersion === version;
  }

  /** Encodes the only value of a response. `first` is for {@link withBothForms}. */
  single<Value extends object>(
    call: Call,
    field: firstRelease.Field<Value>,
    value: Value,
  ): WithFirstForm<{ readonly bytes: Uint8Array }> {
    const client = this.#clientOf(call);
    if (client === undefined) return { bytes: toJson(value) };
    if (!isGrpcJs(call)) return { bytes: client.isFirstRelease ? field.encode(value) : toJson(value) };
    try {
      return { bytes: toJson(value), first: field.encode(value) };
    } catch (error) {
      if (client.isFirstRelease || !(error instanceof firstRelease.VersionsDifferError)) throw error;
      return { bytes: toJson(value) };
    }
  }

  /** Selects the form of a list. Call it once per call. */
  list(call: Call, request: Uint8Array): ListForm {
    const client = this.#clientOf(call);
    if (client === undefined || !isGrpcJs(call))
      return { isFirstRelease: client?.isFirstRelease === true, isGuarded: false, beforeEnd: undefined };
    const key = crc32(request, crc32(call.path));
    client.repeats ??= new LRUCache({ max: REQUESTS_PER_CONNECTION_MAX });
    const repeats = client.repeats.get(key) ?? new Repeats();
    client.repeats.set(key, repeats);
    const isRepeat = repeats.begin(performance.now());
    // One failure is enough to return to JSON, because the second release has priority.
    if (client.isFirstRelease ? repeats.failures > 0 : repeats.isBackingOff) {
      client.isFirstRelease = !client.isFirstRelease;
      repeats.restart();
    }
    call.onCancel(repeats.cancelled());
    const { isFirstRelease } = client;
    const beforeEnd = isRepeat ? () => roundTrips(call.connection) : undefined;
    return { isFirstRelease, isGuarded: isFirstRelease, beforeEnd };
  }

  /** Returns undefined for callers that always read JSON. */
  #clientOf(call: Call): Client | undefined {
    const { connection } = call;
    // The console has no gRPC connection. The connection of a member carries the entries of many clients.
    if (connection === undefined || wasForwarded(call)) return undefined;
    if (call.header(firstRelease.READS_JSON_KEY) !== undefined) return undefined;
    const client = this.#clients.get(connection) ?? { isFirstRelease: false };
    this.#clients.set(connection, client);
    return client;
  }
}

/** journal-client uses grpc-js. Decoders of other languages reject a field that exceeds its message. */
const isGrpcJs = (call: Call): boolean => call.header('user-agent')?.includes('grpc-node-js/') === true;

/** Returns the method with an encoder that also sends the `first` form of a response. */
export function withBothForms<Request, Response>(
  method: MethodDefinition<Request, Response>,
): MethodDefinition<Request, WithFirstForm<Response>> {
  return {
    ...(method as MethodDefinition<Request, WithFirstForm<Response>>),
    responseSerialize: (response) => {
      const bytes = method.responseSerialize(response);
      const { first } = response;
      const fits = first !== undefined && first.length + bytes.length <= BOTH_FORMS_BYTES_MAX;
      return fits ? firstRelease.inBothForms(first, bytes) : bytes;
    },
  };
}
