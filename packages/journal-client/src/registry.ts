import { randomUUID } from 'node:crypto';
import { enrollment, identityToWire, journal } from '@pact-journal/journal-proto';
import type { ComputeNodeId, HardwareIdentity, Identity } from '@pact-journal/journal-state';
import type { Calls } from './calls.ts';
import { FileCalls } from './files.ts';
import type { WriteOptions } from './options.ts';
import type { DecommissionedNode } from './types.ts';

const registry = enrollment.EnrollmentServiceDefinition;

/** The calls about the registry of compute nodes, and about the certificates of users. */
export class RegistryCalls extends FileCalls {
  readonly #calls: Calls;

  protected constructor(calls: Calls) {
    super(calls);
    this.#calls = calls;
  }

  /** Allows a node with this hardware to get certificates from the journal. */
  async registerNode(
    nodeId: ComputeNodeId,
    { bmc_serial, extra = {}, mac_address }: HardwareIdentity,
    options: WriteOptions = {},
  ): Promise<void> {
    const hardwareIdentity = { macAddress: mac_address, bmcSerial: bmc_serial, extra: { ...extra } };
    const call = writing(`registering node ${nodeId}`, options);
    await this.#calls.unary(registry.registerNode, { nodeId, hardwareIdentity }, call, () => undefined);
  }

  /** Revokes all certificates of a node, and ends its connections. Without `force`, it must have no subscriptions. */
  async decommissionNode(
    nodeId: ComputeNodeId,
    options: WriteOptions & { readonly force?: boolean } = {},
  ): Promise<DecommissionedNode> {
    const { force = false, ...others } = options;
    const call = writing(`decommissioning node ${nodeId}`, others);
    return await this.#calls.unary(registry.decommissionNode, { nodeId, force }, call, (answer) => ({
      node_id: answer.nodeId,
      ended_subscriptions: answer.sessionsTerminated,
    }));
  }

  /**
   * Revokes all certificates with the name of a user for good. Returns the entry that records it, or undefined if the name
   * was already revoked. @internal
   */
  async revokeUser(name: string, author: Identity, message = ''): Promise<number | undefined> {
    return (await this.revokeUserWithOutcomes(name, author, message)).sequence;
  }

  /** Like `revokeUser`, but also returns what has happened to the user's unfinished changes. @internal */
  async revokeUserWithOutcomes(
    name: string,
    author: Identity,
    message: string,
  ): Promise<journal.RevokeUserResponse> {
    const request = { name, author: identityToWire(author), message };
    const call = writing(`revoking the certificates of ${name}`, {});
    const { revokeUser } = journal.UserServiceDefinition;
    return await this.#calls.unary(revokeUser, request, call, (response) => response);
  }
}

const writing = (doing: string, options: WriteOptions) =>
  ({ ...options, doing, requestId: options.requestId ?? randomUUID(), repeat: 'write' }) as const;
