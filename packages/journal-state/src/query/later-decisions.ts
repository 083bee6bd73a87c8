/**
 * Finds the protective decisions that a journal has and an earlier state of it lacks. It compares states and not
 * commands, so it leaves out what was refused or reversed, and it needs no log between the two.
 */
import { canonicalJson } from '../canonical.ts';
import type { HardwareIdentity } from '../registry-types.ts';
import { rolloutName } from '../parse/step-in.ts';
import type { Tables } from '../tables/tables.ts';
import type { Scope } from '../types.ts';
import { fileUses } from '../apply/content-use.ts';

/** `file` is a use of the content in the earlier state. @internal */
export type LaterDecision =
  | {
      readonly kind: 'erasure' | 'secrecy' | 'replacement';
      readonly hash: string;
      readonly file: string | undefined;
    }
  | { readonly kind: 'encryption' | 'rotation'; readonly keyId: string }
  | {
      readonly kind: 'revokedUser' | 'revokedNode' | 'removedNode' | 'pin' | 'denial' | 'abort';
      readonly name: string;
    }
  | { readonly kind: 'registration'; readonly name: string; readonly hardware: HardwareIdentity }
  | { readonly kind: 'emergencyEnd'; readonly scope: Scope }
  | {
      readonly kind: 'policy';
      readonly name: string;
      readonly fields: readonly (readonly [string, unknown])[];
    };

/** Policies come last, because they can make the other decisions wait for a second person. */
export function laterDecisions(earlier: Tables, later: Tables): readonly LaterDecision[] {
  return [aboutChanges, aboutSecrets, aboutIdentities, aboutPolicies].flatMap((find) => [
    ...find(earlier, later),
  ]);
}

function* aboutChanges(earlier: Tables, later: Tables): Generator<LaterDecision> {
  for (const { id } of earlier.rollouts.active.values()) {
    const [name, end] = [rolloutName(id), later.rollouts.all.get(id)?.end];
    if (end !== undefined && later.entries.get(end).rollout?.step === 'undo') yield { kind: 'abort', name };
  }
  for (const { sequence } of earlier.approvals.all()) {
    const by = later.approvals.decidedBy(sequence);
    if (by !== undefined && later.entries.get(by).decision?.outcome === 'rejected')
      yield { kind: 'denial', name: String(sequence) };
  }
  for (const { scope } of earlier.emergencies.all())
    if (later.emergencies.get(scope) === undefined) yield { kind: 'emergencyEnd', scope };
}

function* aboutSecrets(earlier: Tables, later: Tables): Generator<LaterDecision> {
  const { keyId } = later.contents;
  if (keyId !== undefined && keyId !== earlier.contents.keyId)
    yield { kind: earlier.contents.keyId === undefined ? 'encryption' : 'rotation', keyId };
  const uses = new Map(Array.from(fileUses(earlier), (use) => [use.hash, use]));
  const stillUsed = new Set(Array.from(fileUses(later), ({ hash }) => hash));
  for (let row = 0; row < earlier.contents.size; row += 1) {
    const hash = earlier.contents.index.hashOf(row);
    const [before, after] = [earlier.contents.access(hash), later.contents.access(hash)];
    if (before === undefined || after === 'public') continue;
    const use = uses.get(hash);
    const file = use && `${use.path} ${use.where()}`;
    if (after === undefined) yield { kind: 'erasure', hash, file };
    else if (before === 'public') yield { kind: 'secrecy', hash, file };
    else if (use !== undefined && !stillUsed.has(hash)) yield { kind: 'replacement', hash, file };
  }
}

function* aboutIdentities(earlier: Tables, later: Tables): Generator<LaterDecision> {
  for (const name of later.revokedUsers)
    if (!earlier.revokedUsers.has(name)) yield { kind: 'revokedUser', name };
  for (const { node_id: name, enrollment: before } of earlier.nodes.records()) {
    const after = later.nodes.get(name)?.enrollment;
    if (after !== undefined && before?.state !== 'Revoked') {
      const { state, hardware, registered_at, pin } = after;
      if (state === 'Revoked') yield { kind: 'revokedNode', name };
      else if (before && hardware && before.registered_at !== registered_at) {
        // Only a decommissioned node can be registered again.
        yield { kind: 'revokedNode', name };
        yield { kind: 'registration', name, hardware };
      } else if (before && pin?.kind === 'TpmKey' && before.pin?.kind !== 'TpmKey')
        yield { kind: 'pin', name };
    }
    if (earlier.nodes.has(name) && !later.nodes.has(name)) yield { kind: 'removedNode', name };
  }
  // A node that was added after the earlier state keeps its certificate, and would be admitted if it is declared again.
  for (const { node_id: name, enrollment } of later.nodes.records())
    if (enrollment?.state === 'Revoked' && earlier.nodes.get(name) === undefined)
      yield { kind: 'revokedNode', name };
}

function* aboutPolicies(earlier: Tables, later: Tables): Generator<LaterDecision> {
  for (const policy of later.policies.stored()) {
    const name = policy.vcluster_id;
    const before = new Map<string, unknown>(Object.entries(earlier.policies.get(name)));
    const fields = Object.entries(policy).filter(
      ([field, value]) =>
        field !== 'updated_at' && canonicalJson([value]) !== canonicalJson([before.get(field) ?? null]),
    );
    if (fields.length > 0 && earlier.knowsVCluster(name)) yield { kind: 'policy', name, fields };
  }
}
