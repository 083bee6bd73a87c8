/**
 * The certificates that nodes already have, but whose records are not committed yet. The records are only in memory. If
 * they are lost, the members refuse the certificates, and the nodes enroll again.
 */
import { status } from '@grpc/grpc-js';
import { RETRY_AFTER_KEY } from '@pact-journal/boot-stream';
import type { journal } from '@pact-journal/journal-proto';
import type { Enrollment, NodeRegistry } from '@pact-journal/journal-state';
import type { IssuedCertificate } from '@pact-journal/journal-state/internal/names';
import { RpcError } from '@pact-journal/rpc-server';
import { validationError, type MemberLog } from '@pact-journal/journal/internal/member';
import { sleep, type Timers } from '../timers.ts';
import { parseChange, type MemberChange } from './registry-writer.ts';

export interface IssuedCertificatesOptions {
  readonly registry: () => NodeRegistry;
  readonly submit: (command: MemberChange) => Promise<unknown>;
  /** Resolves when this member has applied everything that was committed before the call. */
  readonly catchUp: () => Promise<unknown>;
  /** Returns the result of `list` on each other member, or undefined if it does not answer. */
  readonly askOthers: (nodeId: string) => readonly Promise<journal.ListIssuedResponse | undefined>[];
  readonly timers: Timers;
  readonly log: Pick<MemberLog, 'warn'>;
}

/** How long a record waits for others, in ms. */
const COLLECT_MS = 250;
/** More records in one command would delay the commits of others. */
const RECORDS_PER_COMMAND = 100;
const WAITING_RECORDS_MAX = 200_000;
/** A node that reboots again and again must not take the room of the others. */
export const RECORDS_PER_NODE_MAX = 8;
const RETRY_AFTER_MS = 10_000;

/** Also serves as the registry with these certificates in it. */
export class IssuedCertificates implements Pick<NodeRegistry, 'authorities' | 'get'> {
  readonly #options: IssuedCertificatesOptions;
  /** By node, the oldest first. */
  readonly #waiting = new Map<string, readonly IssuedCertificate[]>();
  #count = 0;
  #writing: Promise<void> | undefined;
  #isFailing = false;
  readonly #closed = new AbortController();

  constructor(options: IssuedCertificatesOptions) {
    this.#options = options;
  }

  get authorities(): NodeRegistry['authorities'] {
    return this.#options.registry().authorities;
  }

  /** Returns the record of a node as it will be after the commit. */
  get(nodeId: string): Enrollment | undefined {
    return this.#options.registry().after(nodeId, this.#of(nodeId));
  }

  /** Returns true if a certificate of the node waits for its commit. */
  has(nodeId: string): boolean {
    return this.#waiting.has(nodeId);
  }

  /** Makes a certificate valid on this member. Throws if it would be outdated, or if too many records wait. */
  add(issued: IssuedCertificate): void {
    const { kind, node_id } = issued;
    const registry = this.#options.registry();
    const earlier = this.#of(node_id);
    // A renewal depends on the records before it, but an enrollment can take the place of the last one.
    const isFull = earlier.length >= RECORDS_PER_NODE_MAX;
    const records = [...(isFull && kind === 'Enrollment' ? earlier.slice(0, -1) : earlier), issued];
    if (!contains(registry.after(node_id, records), issued.certificate.serial)) {
      const reason = `node ${node_id} has got another certificate in the meantime: try again`;
      throw validationError({ type: 'ValidationError', code: 'certificateReplaced', reason });
    }
    if (kind === 'Enrollment') registry.checkQuota(node_id);
    if (this.#closed.signal.aborted)
      throw new RpcError(status.UNAVAILABLE, 'this member is stopping: try another member');
    if (isFull ? kind === 'Renewal' : this.#count >= WAITING_RECORDS_MAX)
      throw new RpcError(status.RESOURCE_EXHAUSTED, 'too many certificates wait for a majority: try again', {
        [RETRY_AFTER_KEY]: String(RETRY_AFTER_MS),
      });
    this.#set(node_id, records);
  }

  /** Answers the question of another member. */
  list(nodeId: string): journal.ListIssuedResponse {
    const command: MemberChange = { type: 'RecordCertificates', issued: this.#of(nodeId) };
    return { command: Buffer.from(JSON.stringify(command)) };
  }

  /**
   * Looks for a certificate that `get` lacks. A signature alone is not enough, because the key of an authority can be
   * stolen. Rejects if the answer needs a majority that is missing.
   */
  readonly find = async (nodeId: string, serial: string): Promise<void> => {
    const { catchUp } = this.#options;
    const isKnown = (): boolean => contains(this.get(nodeId), serial);
    // A member forgets a record only after its commit. So one of these two steps finds it, but only in this order.
    await untilOrAll(this.#askOthers(nodeId), isKnown);
    if (isKnown()) return;
    await catchUp().catch((error: unknown) => {
      // A refusal makes the node enroll again, and with a pin, that needs no majority.
      if (this.get(nodeId)?.pin === undefined) throw error;
    });
  };

  /** Takes over the records of a node that wait on other members. */
  async collect(nodeId: string): Promise<void> {
    await Promise.allSettled(this.#askOthers(nodeId));
  }

  #askOthers(nodeId: string): readonly Promise<void>[] {
    return this.#options.askOthers(nodeId).map(async (answer) => this.#adopt(nodeId, await answer));
  }

  /** Refuses new records, and tries once more to commit the others. Never rejects. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#writing;
    if (this.#count > 0)
      this.#options.log.warn(
        { certificates: this.#count },
        'stopping before new certificates are recorded: the audit log can lack them, and their nodes then enroll again',
      );
  }

  #of(nodeId: string): readonly IssuedCertificate[] {
    return this.#waiting.get(nodeId) ?? [];
  }

  #set(nodeId: string, records: readonly IssuedCertificate[]): void {
    this.#count += records.length - this.#of(nodeId).length;
    if (records.length === 0) this.#waiting.delete(nodeId);
    else this.#waiting.set(nodeId, records);
    if (this.#count > 0) this.#writing ??= this.#writeAll();
  }

  /** Both members then forward the records, and the journal ignores the repeat. */
  #adopt(nodeId: string, answer: journal.ListIssuedResponse | undefined): void {
    const command = answer && parseChange(answer.command);
    if (command?.type !== 'RecordCertificates' || this.#count >= WAITING_RECORDS_MAX) return;
    const bySerial = new Map(
      [...this.#of(nodeId), ...command.issued].map((issued) => [issued.certificate.serial, issued]),
    );
    const inOrder = [...bySerial.values()].sort((a, b) => Date.parse(a.issued_at) - Date.parse(b.issued_at));
    this.#set(nodeId, inOrder.slice(-RECORDS_PER_NODE_MAX));
  }

  async #writeAll(): Promise<void> {
    const { signal } = this.#closed;
    do {
      await sleep(this.#options.timers, COLLECT_MS, signal);
      try {
        do await this.#writeOldest();
        while (this.#count >= (signal.aborted ? 1 : RECORDS_PER_COMMAND));
        this.#isFailing = false;
      } catch (error) {
        if (!this.#isFailing)
          this.#options.log.warn({ err: error }, 'cannot record the new certificates of nodes; trying again');
        this.#isFailing = true;
      }
    } while (this.#count > 0 && !signal.aborted);
    this.#writing = undefined;
  }

  async #writeOldest(): Promise<void> {
    const issued: IssuedCertificate[] = [];
    for (const records of this.#waiting.values()) if (issued.push(...records) >= RECORDS_PER_COMMAND) break;
    await this.#options.submit({ type: 'RecordCertificates', issued });
    // The leader answers before this member has applied the command.
    await this.#options.catchUp();
    for (const { certificate, node_id } of issued)
      this.#set(
        node_id,
        this.#of(node_id).filter((each) => each.certificate.serial !== certificate.serial),
      );
  }
}

const contains = (node: Enrollment | undefined, serial: string): boolean =>
  node?.certificates.some((each) => each.serial === serial) === true;

/** Resolves when all tasks have ended, or earlier if the condition holds after one of them. */
function untilOrAll(tasks: readonly Promise<unknown>[], isDone: () => boolean): Promise<unknown> {
  return new Promise((resolve) => {
    void Promise.allSettled(tasks.map((task) => task.then(() => isDone() && resolve(undefined)))).then(
      resolve,
    );
  });
}
