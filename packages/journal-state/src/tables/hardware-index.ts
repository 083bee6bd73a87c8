import type { ComputeNodeId, Enrollment } from '../types.ts';
import { lowerCase } from '../unicode.ts';

interface IndexedNode {
  readonly node_id: ComputeNodeId;
  readonly enrollment?: Enrollment;
}

/** Finds registered nodes by their MAC address. A decommissioned node is found only if no other node has the address. */
export class HardwareIndex {
  readonly #nodes = new Map<string, ComputeNodeId>();
  readonly #revoked = new Map<string, ComputeNodeId>();

  find(macAddress: string): ComputeNodeId | undefined {
    const key = keyOf(macAddress);
    return this.#nodes.get(key) ?? this.#revoked.get(key);
  }

  add({ enrollment, node_id }: IndexedNode): void {
    if (enrollment === undefined || enrollment.hardware === null) return;
    const index = enrollment.state === 'Revoked' ? this.#revoked : this.#nodes;
    index.set(keyOf(enrollment.hardware.mac_address), node_id);
  }

  remove({ enrollment, node_id }: IndexedNode): void {
    if (enrollment === undefined || enrollment.hardware === null) return;
    const key = keyOf(enrollment.hardware.mac_address);
    for (const index of [this.#nodes, this.#revoked]) if (index.get(key) === node_id) index.delete(key);
  }
}

const keyOf = (macAddress: string): string => lowerCase(macAddress).replaceAll('-', ':');
