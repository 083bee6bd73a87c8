import { Client, credentials } from '@grpc/grpc-js';
import { callEtcd, encodePut } from '../commit/etcd.ts';

/** Uses the lock service of etcd over grpc-js, with a separate lease. */
export class EtcdLock {
  readonly #client: Client;
  readonly #lease: number;

  /** `lease` is an unused id from 1 to 127. */
  constructor(address: string, lease: number) {
    this.#client = new Client(address, credentials.createInsecure());
    this.#lease = lease;
  }

  /** Sends LeaseGrantRequest { TTL = 1; ID = 2 } for 16,383 seconds. */
  async open(): Promise<void> {
    const grant = Buffer.from([0x08, 0xff, 0x7f, 0x10, this.#lease]);
    await callEtcd(this.#client, '/etcdserverpb.Lease/LeaseGrant', grant);
  }

  /** Sends LockRequest { name = 1; lease = 2 }, and then UnlockRequest { key = 1 }. */
  async use(): Promise<void> {
    const field = (text: string): Buffer => encodePut(text, new Uint8Array()).subarray(0, -2);
    const lock = Buffer.concat([field('bench'), Buffer.from([0x10, this.#lease])]);
    await callEtcd(this.#client, '/v3lockpb.Lock/Lock', lock);
    await callEtcd(this.#client, '/v3lockpb.Lock/Unlock', field(`bench/${this.#lease.toString(16)}`));
  }

  close(): void {
    this.#client.close();
  }
}
