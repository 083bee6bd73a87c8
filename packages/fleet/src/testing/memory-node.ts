/** The requests of one compute node to a member in memory. The caller decides what the node reports. */
import { encodeProgress, type WaitProgress } from '@pact-journal/boot-files/internal/protocol';
import type { ComputeNode } from '@pact-journal/journal-auth';
import { BOOT_PATHS } from '@pact-journal/journal-auth/internal/wire';
import type { BundleContent } from '../delivery/node-view.ts';
import type { NodeRequest } from '../host.ts';
import type { MemoryMember } from './memory-member.ts';

type Headers = Readonly<Record<string, string | number | undefined>>;

export interface OpenWait {
  /** Ends the request without a response, as a lost connection does. Idempotent. */
  close(): void;
}

interface Sent {
  readonly path: string;
  readonly identity: ComputeNode;
  readonly headers?: Headers;
  /** With a body, the request is a POST. */
  readonly body?: string;
  readonly onResponse: (status: number) => void;
}

class MemoryRequest implements NodeRequest, OpenWait {
  readonly address = undefined;
  readonly port = undefined;
  readonly connection = undefined;
  readonly identity: ComputeNode;
  readonly share: string;
  readonly path: string;
  readonly method: NodeRequest['method'];
  closed = false;
  readonly #sent: Sent;
  readonly #listeners: (() => void)[] = [];

  constructor(sent: Sent) {
    this.#sent = sent;
    this.identity = sent.identity;
    this.share = sent.identity.nodeId;
    this.path = sent.path;
    this.method = sent.body === undefined ? 'GET' : 'POST';
  }

  header(name: string): string | undefined {
    return this.#sent.headers?.[name]?.toString();
  }

  body(): Promise<Buffer> {
    return Promise.resolve(Buffer.from(this.#sent.body ?? ''));
  }

  onceClosed(listener: () => void): void {
    this.#listeners.push(listener);
  }

  respond(status: number): void {
    if (this.closed) return;
    this.close();
    this.#sent.onResponse(status);
  }

  close(): void {
    this.closed = true;
    for (const listener of this.#listeners.splice(0)) listener();
  }
}

export class MemoryNode {
  readonly name: string;
  readonly #member: () => MemoryMember;
  readonly #identity: ComputeNode;

  /** `member` returns the member that the node uses now. */
  constructor(name: string, member: () => MemoryMember) {
    this.name = name;
    this.#member = member;
    this.#identity = { kind: 'node', nodeId: name, expiresAtMs: Infinity };
  }

  /** Waits for a change. `onResponse` gets 412 if the bundle has changed, 204 after a quiet wait, or the status of an error. */
  wait(progress: WaitProgress, onResponse: (status: number) => void): OpenWait {
    return this.#send('changes', { headers: encodeProgress(progress), onResponse });
  }

  /** Returns the node's next bundle without encoding it. The site must have no Liquid templates, because they render in steps. */
  fetch(present?: BundleContent['header']): BundleContent {
    const { contacts, view, waits } = this.#member().parts.boots;
    const content = view.contentOf(this.name, {}, present?.tag ?? '', present?.sequence ?? -1);
    waits.fetched(this.name);
    contacts.booted(this.name);
    return content;
  }

  /** Sends a report to a route such as `observed`, and resolves with the HTTP status. */
  post(route: string, body: string, headers: Headers = {}): Promise<number> {
    return new Promise((onResponse) => this.#send(route, { body, headers, onResponse }));
  }

  #send(route: string, rest: Omit<Sent, 'identity' | 'path'>): MemoryRequest {
    const request = new MemoryRequest({
      ...rest,
      path: `${BOOT_PATHS}${encodeURIComponent(this.name)}/${route}`,
      identity: this.#identity,
    });
    this.#member().serve(request);
    return request;
  }
}
