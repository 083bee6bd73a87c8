import type { NodeId } from '../../core/types.ts';
import { RaftError } from '../errors.ts';

interface Transfer {
  readonly to: NodeId;
  readonly deadline: number;
  readonly resolve: () => void;
  readonly reject: (error: RaftError) => void;
}

/**
 * The pending calls of `transferLeadership`. Each ends when another node becomes leader, at its deadline, or when the
 * transferee becomes unreachable.
 */
export class LeadershipTransfer {
  #transfers: Transfer[] = [];

  /** The transferee of the newest pending call. */
  get target(): NodeId | undefined {
    return this.#transfers.at(-1)?.to;
  }

  start(to: NodeId, deadline: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#transfers.push({ to, deadline, resolve, reject });
    });
  }

  /** Ends all transfers because `leader` was elected. */
  succeeded(leader: NodeId): void {
    const transfers = this.#transfers;
    this.#transfers = [];
    for (const { to, resolve, reject } of transfers) {
      if (to === leader) resolve();
      else
        reject(
          new RaftError(
            'transferTimeout',
            `transferring leadership to node ${to}: node ${leader} took it instead`,
          ),
        );
    }
  }

  /** Ends overdue transfers. Returns true if none is left, so that the core must accept proposals again. */
  expire(now: number): boolean {
    return this.#giveUp((transfer) => now >= transfer.deadline, 'it did not take over by the deadline');
  }

  /** Ends the transfers to an unreachable peer. Returns the same as `expire`. */
  targetLost(peer: NodeId): boolean {
    return this.#giveUp((transfer) => transfer.to === peer, 'it cannot be reached');
  }

  fail(error: RaftError): void {
    const transfers = this.#transfers;
    this.#transfers = [];
    for (const { reject } of transfers) reject(error);
  }

  #giveUp(hopeless: (transfer: Transfer) => boolean, why: string): boolean {
    const given = this.#transfers.filter(hopeless);
    if (given.length === 0) return false;
    this.#transfers = this.#transfers.filter((transfer) => !hopeless(transfer));
    for (const { to, reject } of given) {
      reject(new RaftError('transferTimeout', `transferring leadership to node ${to}: ${why}`));
    }
    return this.#transfers.length === 0;
  }
}
