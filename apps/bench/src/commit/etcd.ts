/** Runs three nodes of etcd (Debian: etcd-server) on loopback, with their default settings. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client, credentials } from '@grpc/grpc-js';
import { KEYS_PER_COMMIT } from './entry.ts';
import { freePorts, waitFor } from './processes.ts';

export interface EtcdCluster {
  /** Client address of the leader. */
  readonly leader: string;
  /** Client addresses of all members, in the order of `pids`. */
  readonly addresses: readonly string[];
  readonly pids: readonly number[];
  readonly version: string;
  stop(): Promise<void>;
}

/** Starts the cluster in a new directory, and waits until it has a leader. */
export async function startEtcd(): Promise<EtcdCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'pact-bench-etcd-'));
  const port = await freePorts(6);
  const members = [0, 1, 2].map((at) => ({
    name: `node${at}`,
    client: `127.0.0.1:${port + at}`,
    peer: `127.0.0.1:${port + at + 3}`,
  }));
  const initial = members.map(({ name, peer }) => `${name}=http://${peer}`).join(',');
  const children = members.map(({ name, client, peer }) =>
    spawn(
      'etcd',
      [
        `--name=${name}`,
        `--data-dir=${join(directory, name)}`,
        `--listen-client-urls=http://${client}`,
        `--advertise-client-urls=http://${client}`,
        `--listen-peer-urls=http://${peer}`,
        `--initial-advertise-peer-urls=http://${peer}`,
        `--initial-cluster=${initial}`,
        '--initial-cluster-state=new',
        '--quota-backend-bytes=8589934592',
        '--logger=zap',
        '--log-level=error',
      ],
      { stdio: 'ignore', env: { ...process.env, ETCD_UNSUPPORTED_ARCH: process.arch } },
    ),
  );
  const stop = async () => {
    await Promise.all(children.map(end));
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    const addresses = members.map(({ client }) => client);
    const found = await waitFor('etcd has a leader', () => findLeader(addresses));
    return { ...found, addresses, pids: children.flatMap(({ pid }) => pid ?? []), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** The part of etcdserverpb.StatusResponse that is used here, as JSON. */
interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly version: string;
}

async function findLeader(
  addresses: readonly string[],
): Promise<{ readonly leader: string; readonly version: string } | undefined> {
  for (const address of addresses) {
    const response = await fetch(`http://${address}/v3/maintenance/status`, { method: 'POST', body: '{}' });
    const { header, leader, version } = (await response.json()) as Status;
    if (leader === header.member_id) return { leader: address, version };
  }
  return undefined;
}

export const ETCD_PUT_PATH = '/etcdserverpb.KV/Put';

/** Encodes etcdserverpb.PutRequest { key = 1: bytes; value = 2: bytes }. */
export function encodePut(key: string, value: Uint8Array): Buffer {
  return Buffer.concat([lengthDelimited(1, Buffer.from(key)), lengthDelimited(2, value)]);
}

function lengthDelimited(field: number, bytes: Uint8Array): Buffer {
  const head: number[] = [(field << 3) | 2];
  for (let rest = bytes.length; ; rest >>>= 7) {
    head.push(rest < 0x80 ? rest : (rest & 0x7f) | 0x80);
    if (rest < 0x80) break;
  }
  return Buffer.concat([Buffer.from(head), bytes]);
}

/** Sends encoded Put requests with grpc-js. */
export class EtcdPutClient {
  readonly #client: Client;
  #batch: { readonly puts: Buffer[]; readonly sent: Promise<void> } | undefined;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure());
  }

  put(request: Buffer): Promise<void> {
    return callEtcd(this.#client, ETCD_PUT_PATH, request);
  }

  /** Writes different keys in one transaction, which is one commit. */
  putAll(requests: readonly Buffer[]): Promise<void> {
    // TxnRequest { success = 2: RequestOp { request_put = 2 } }
    const operations = requests.map((request) => lengthDelimited(2, lengthDelimited(2, request)));
    return callEtcd(this.#client, '/etcdserverpb.KV/Txn', Buffer.concat(operations));
  }

  /** Like our clients, sends the writes of one turn in one message. Their keys must differ, because it is a transaction. */
  putWithOthers(request: Buffer): Promise<void> {
    if (this.#batch === undefined || this.#batch.puts.length === KEYS_PER_COMMIT) {
      const puts: Buffer[] = [];
      const sent = nextTurn().then(() => {
        if (this.#batch?.puts === puts) this.#batch = undefined;
        return this.putAll(puts);
      });
      this.#batch = { puts, sent };
    }
    this.#batch.puts.push(request);
    return this.#batch.sent;
  }

  close(): void {
    this.#client.close();
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGKILL');
  await ended;
}

export function callEtcd(client: Client, path: string, request: Buffer): Promise<void> {
  const same = (bytes: Buffer): Buffer => bytes;
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, same, same, request, (error) => (error ? reject(error) : resolve()));
  });
}
