/** The changes that outlive their commands. A revocation and a restore must both deal with them. */
import { objectionToAuthor, objectionToStart, revocationOf } from '../apply/waiting.ts';
import { awaitsDecision } from '../rollouts/restored.ts';
import type { ActiveRollout } from '../tables/rollouts.ts';
import type { Tables } from '../tables/tables.ts';
import type { Identity } from '../types.ts';

/** The leader asks twice a second, and the first entry of a rollout can be large. */
const authors = new WeakMap<ActiveRollout, Identity>();

export class UnfinishedChanges {
  readonly #tables: Tables;

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The rollouts that can still change, drain or reboot a node, the oldest first. */
  get rollouts(): readonly ActiveRollout[] {
    const { active, catchingUp, returning } = this.#tables.rollouts;
    return [...active.values(), ...catchingUp.values(), ...returning.values()]
      .filter(({ isResting, waiting }) => isResting !== true || (waiting?.size ?? 0) > 0)
      .sort((a, b) => a.id - b.id);
  }

  authorOf(rollout: ActiveRollout): Identity {
    const author = authors.get(rollout) ?? this.#tables.entries.get(rollout.id).author;
    authors.set(rollout, author);
    return author;
  }

  /** Returns the reason if the author of a rollout has been revoked. */
  revocationOf(rollout: ActiveRollout): string | undefined {
    return revocationOf(this.#tables, this.authorOf(rollout));
  }

  /** Returns why a rollout that no node has yet must not start now, or undefined. */
  objectionToStart(rollout: ActiveRollout): string | undefined {
    return objectionToStart(this.#tables, rollout);
  }

  /** Returns why a pending request must not be approved now, or undefined. `apply` checks the policies. */
  objectionToApproval(pending: number): string | undefined {
    const { approvals, entries } = this.#tables;
    return approvals.get(pending) && objectionToAuthor(this.#tables, entries.get(pending));
  }

  /** Returns true if a restore has paused the rollout, and no person has resumed or aborted it since. */
  awaitsDecision(rollout: ActiveRollout): boolean {
    return awaitsDecision(this.#tables, rollout);
  }
}
