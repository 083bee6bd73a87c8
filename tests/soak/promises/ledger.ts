/** What the journal has acknowledged in a run, and what the nodes have received. */
import { createHash } from 'node:crypto';
import { markersIn } from '../names.ts';
import { Departures } from './logins.ts';
import { Model } from './model.ts';
import type { Views } from './views.ts';

/** The text up to the first colon names the check. A shorter script must fail with the same one. */
export function demand(holds: boolean, complaint: string): asserts holds {
  if (!holds) throw new Error(complaint);
}

/** Names, each with the length of the log when it was acknowledged. A restore takes back the later ones. */
type Dated = Map<string, number>;

export class Ledger {
  model = new Model();
  /** What the nodes have received, by the length of the log. */
  readonly views = new Map<number, Views>();
  /** At these lengths, the nodes have changed without an entry. A restore can have either state. */
  readonly ambiguous = new Set<number>();
  /** The generated contents by their hashes. */
  readonly contents = new Map<string, string>();
  /** The markers of secrets. */
  readonly secrets = new Set<string>();
  /** The secrets that the present backup store can have from a time without encryption. */
  readonly plainInBackup = new Set<string>();
  readonly keys: Dated = new Map();
  readonly erased: Dated = new Map();
  readonly revoked: Dated = new Map();
  readonly decommissioned: Dated = new Map();
  /** The nodes with a report that a member may still commit. */
  readonly heldReports = new Set<string>();
  readonly records: Dated = new Map();
  /** The messages of the changes that the journal has refused. */
  readonly refused = new Set<string>();
  /** The protections that each node had when a rollout began, as `ROLLOUT NODE`. */
  readonly neededApproval = new Set<string>();
  readonly departures = new Departures();
  /** The damaged objects of the backup. `bad` is missing for a deleted one. */
  readonly damage = new Map<string, { readonly good: Buffer; readonly bad: Buffer | undefined }>();
  /** How often each check had something to compare. */
  readonly checks = new Map<string, number>();

  get length(): number {
    return this.model.entries.length;
  }

  get present(): Views {
    return this.views.get(this.length) ?? new Map();
  }

  /** Notes a generated content, and returns its hash. */
  remember(content: string, isSecret: boolean): string {
    const hash = `sha256:${createHash('sha256').update(content).digest('hex')}`;
    this.contents.set(hash, content);
    for (const marker of isSecret ? markersIn(content) : []) {
      this.secrets.add(marker);
      if (this.keys.size === 0) this.plainInBackup.add(marker);
    }
    return hash;
  }

  count(check: string): void {
    this.checks.set(check, (this.checks.get(check) ?? 0) + 1);
  }

  /** Goes back to a log of this length. Audit records right after its last entry can be lost too. */
  takeBack(length: number): void {
    const kept = this.model.entries.slice(0, length);
    this.departures.takeBack(length);
    this.model = new Model();
    for (const entry of kept) this.model.follow(entry);
    for (const at of this.views.keys()) if (at > length || this.ambiguous.has(at)) this.views.delete(at);
    for (const dated of [this.keys, this.erased, this.revoked, this.decommissioned, this.records])
      for (const [name, at] of dated) if (at >= length) dated.delete(name);
    for (const each of this.neededApproval) if (parseInt(each) >= length) this.neededApproval.delete(each);
  }
}
