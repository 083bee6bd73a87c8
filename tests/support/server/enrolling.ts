/** Calls EnrollmentService as compute nodes and administrators do. */
import { setTimeout } from 'node:timers/promises';
import { Metadata, status, type ChannelCredentials, type ServiceError } from '@grpc/grpc-js';
import { enrollment } from '@pact-journal/journal-proto';

export { newKeyRequest, type KeyRequest } from '../../../packages/journal-auth/test/key-request.ts';

const WITHOUT_LEADER_MS_MAX = 15_000;

type Service = enrollment.EnrollmentServiceClient;
type Method =
  'enroll' | 'renewCert' | 'registerNode' | 'batchRegisterNodes' | 'decommissionNode' | 'assignNode';
type Name = Method | 'unassignNode' | 'moveNode' | 'listNodes' | 'inspectNode';
type Definition = typeof enrollment.EnrollmentServiceDefinition;
type RequestOf<N extends Name> = Parameters<Definition[N]['requestSerialize']>[0];
type ResponseOf<N extends Name> = ReturnType<Definition[N]['responseDeserialize']>;

export class EnrollmentClient {
  readonly #service: Service;
  readonly #metadata: Metadata;

  constructor(address: string, credentials: ChannelCredentials, metadata = new Metadata()) {
    this.#service = new enrollment.EnrollmentServiceClient(address, credentials, {
      'grpc.use_local_subchannel_pool': 1,
    });
    this.#metadata = metadata;
  }

  /** Returns the response. Rejects with a `ServiceError`. Waits while the cluster has no leader. */
  async call<N extends Name>(name: N, request: RequestOf<N>): Promise<ResponseOf<N>> {
    const deadlineMs = performance.now() + WITHOUT_LEADER_MS_MAX;
    for (;;) {
      try {
        return await this.#call(name, request);
      } catch (error) {
        const hasNoLeader = error instanceof Error && /no leader|leader is changing/.test(error.message);
        if (!hasNoLeader || performance.now() > deadlineMs) throw error;
        await setTimeout(100);
      }
    }
  }

  #call<N extends Name>(name: N, request: RequestOf<N>): Promise<ResponseOf<N>> {
    const { path, requestSerialize, responseDeserialize } = enrollment.EnrollmentServiceDefinition[name];
    return new Promise((resolve, reject) => {
      this.#service.makeUnaryRequest(
        path,
        requestSerialize as (value: unknown) => Buffer,
        responseDeserialize as (bytes: Buffer) => ResponseOf<N>,
        request,
        this.#metadata,
        { deadline: Date.now() + 20_000 },
        (error: ServiceError | null, response?: ResponseOf<N>) => {
          if (response !== undefined) resolve(response);
          else reject(error ?? new Error('no response'));
        },
      );
    });
  }

  /** Returns the refusal of a call that must fail, for example `NOT_FOUND NODE_NOT_ENROLLED: ...`. */
  async refusal<N extends Name>(name: N, request: RequestOf<N>): Promise<string> {
    return this.call(name, request).then(
      (response) => `accepted ${JSON.stringify(response)}`,
      ({ code, details }: ServiceError) => `${status[code]} ${details}`,
    );
  }

  close(): void {
    this.#service.close();
  }
}

/** `macEnd`: the last bytes of the MAC address. */
export const hardware = (macEnd: string, bmcSerial = ''): enrollment.HardwareIdentity => ({
  macAddress: macEnd === '' ? '' : `${'02:00:00:00:00:00:'.slice(0, 17 - macEnd.length)}${macEnd}`,
  bmcSerial,
  extra: {},
});
