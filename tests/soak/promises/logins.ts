/**
 * Who can log in where, and whose access someone has asked to remove. It reads what the nodes receive, and knows nothing of how a change has
 * ended: a leaver who can still log in must be reported.
 */
import type { Model } from './model.ts';

/** By leaver: the nodes that accept the login. */
export type Logins = ReadonlyMap<string, readonly string[]>;

export interface Departure {
  readonly leaver: string;
  /** The flag of the scope in which the access should end. */
  readonly scope: string;
  /** The first entry of the change. Undefined if a restore has deleted it. */
  change: number | undefined;
  /** The length of the log when the leaver was first seen locked out, and when a person acknowledged the failure. */
  lockedOutAt: number | undefined;
  acknowledgedAt: number | undefined;
}

/** Returns the leavers that can log in according to a node's bundle: with an account that is not locked, an SSH key, or a rule of sudo. */
export function leaversIn(bundle: string): readonly string[] {
  const accounts = bundle.match(/\{[^{}]*"comment": "leaver\d+"[^{}]*\}/gu) ?? [];
  const lines = bundle.match(/ssh-ed25519 AAAAleaver\d+|(?<=keeper,)leaver\d+(?=[\w,]* ALL=)/gu) ?? [];
  const open = accounts.filter((account) => !/"(?:locked|absent)": true/u.test(account));
  return [...open, ...lines].flatMap((text) => /leaver\d+/u.exec(text) ?? []);
}

export class Departures {
  all: Departure[] = [];
  logins: Logins = new Map();

  /** Returns true if the leaver can log in on a node that the removal should cover. */
  canLogIn({ leaver, scope }: Pick<Departure, 'leaver' | 'scope'>, model: Model): boolean {
    return (this.logins.get(leaver) ?? []).some((node) => model.scopesOf(node).includes(scope));
  }

  /** Call it after each step. A canary of an open rollout proves nothing, because an undo lets the leaver in again. */
  see(logins: Logins, model: Model): void {
    this.logins = logins;
    for (const each of this.all)
      if (!this.canLogIn(each, model) && !isUnderWay(each, model)) each.lockedOutAt ??= model.entries.length;
    for (const each of this.all) each.acknowledgedAt ??= acknowledgementOf(each, model);
  }

  /** Returns the departures that must have an alert. While a rollout is open, it can still carry the removal. */
  unattended(model: Model): readonly Departure[] {
    const isCarried = ({ leaver }: Departure): boolean =>
      [...model.rollouts.keys()].some((id) => JSON.stringify(model.entries[id]).includes(leaver));
    return this.all.filter(
      (each) =>
        (each.lockedOutAt ?? each.acknowledgedAt) === undefined &&
        this.canLogIn(each, model) &&
        !isUnderWay(each, model) &&
        !isCarried(each),
    );
  }

  /** Goes back to a log of this length. Who was let in again after a removal is no longer a leaver. */
  takeBack(length: number): void {
    const isLater = (at: number | undefined): boolean => at !== undefined && at > length;
    this.all = this.all.filter(
      ({ leaver, lockedOutAt }) => lockedOutAt === undefined || !this.logins.has(leaver),
    );
    for (const each of this.all) {
      if (each.change !== undefined && each.change >= length) each.change = undefined;
      if (isLater(each.lockedOutAt)) each.lockedOutAt = undefined;
      if (isLater(each.acknowledgedAt)) each.acknowledgedAt = undefined;
    }
  }
}

/** Returns the start of the change's rollout, which follows the approvals of its request. */
export function rolloutOf({ change }: Departure, { entries }: Model): number | undefined {
  let last = change;
  for (const { decision, sequence } of entries)
    if (last !== undefined && decision?.pending === last) last = sequence;
  return last;
}

function isUnderWay(departure: Departure, model: Model): boolean {
  const last = rolloutOf(departure, model) ?? -1;
  return model.requests.has(last) || model.rollouts.has(last);
}

/** A removal that a restore has deleted is acknowledged through the note of that restore. */
function acknowledgementOf(departure: Departure, model: Model): number | undefined {
  const { change, leaver } = departure;
  const { entries } = model;
  const isAbout = (id: number): boolean =>
    [change, rolloutOf(departure, model)].includes(id) ||
    (entries[id]?.author.principal === 'system:restore' && entries[id].policy_ref?.includes(leaver) === true);
  const found = entries.find(
    ({ rollout }) =>
      rollout?.step === 'acknowledge' && rollout.wanted === undefined && isAbout(rollout.id ?? -1),
  );
  return found && found.sequence + 1;
}
