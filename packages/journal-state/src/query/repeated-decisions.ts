/** Repeats in a restored journal the later decisions that only remove access or data. */
import { encodeBase64 } from '../base64.ts';
import { JournalStateError } from '../errors.ts';
import { entrySeq } from '../parse/fields.ts';
import { RULES_FOR_LONG_HISTORIES, RULES_NEWEST } from '../parse/rules.ts';
import { sameScope } from '../parse/scope.ts';
import { PLATFORM_ADMIN } from '../policy/actions.ts';
import { findEntries } from './entries.ts';
import { laterDecisions, type LaterDecision } from './later-decisions.ts';
import { RESTORE_IDENTITY } from '../rollouts/restored.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, Identity, JournalCommand, Scope } from '../types.ts';
import { removeApproved } from '../apply/assignment.ts';
import { parseCommand, rowOf } from '../apply/commands.ts';
import { raiseLevel } from '../apply/level.ts';

/** @internal */
export interface RepeatedDecisions {
  readonly repeated: readonly LaterDecision[];
  /** These need a person. */
  readonly left: readonly LaterDecision[];
}

const AUTHOR: Identity = { ...RESTORE_IDENTITY, role: PLATFORM_ADMIN };
const MESSAGE = 'repeated by a restore';

/** The result depends only on the two states, so all members that restore from the same source get the same journal. */
export function repeatDecisions(tables: Tables, later: Tables): RepeatedDecisions {
  const point = tables.entries.length;
  const repeated: LaterDecision[] = [];
  const left: LaterDecision[] = [];
  for (const decision of laterDecisions(tables, later)) {
    const step = stepFor(decision, { later, point, tables });
    // Each of these commands exists at this level, and the later journal has reached the level of those that it has applied.
    const rules = Math.max(tables.featureLevel, Math.min(later.featureLevel, RULES_FOR_LONG_HISTORIES));
    const isRepeated = step !== undefined && isAccepted(tables, rules, step);
    (isRepeated ? repeated : left).push(decision);
  }
  return { repeated, left };
}

interface Journals {
  readonly tables: Tables;
  readonly later: Tables;
  /** The number of entries that the two have in common. */
  readonly point: number;
}

/** Returns undefined for a decision that can also give access, or that needs a key or a new content. */
function stepFor(decision: LaterDecision, journals: Journals): (() => unknown) | undefined {
  const { later, tables } = journals;
  const run = (command: JournalCommand) => (): unknown => apply(tables, command);
  switch (decision.kind) {
    case 'revokedUser':
      return run({ type: 'RevokeUser', author: AUTHOR, name: decision.name, message: MESSAGE });
    case 'revokedNode':
      return () => lockOut(tables, decision.name);
    case 'removedNode':
      return () => removeApproved(tables, decision.name, AUTHOR, MESSAGE);
    case 'erasure':
      return run({ type: 'EraseContent', author: AUTHOR, hash: decision.hash, message: MESSAGE });
    case 'secrecy': {
      const data = encodeBase64(tables.contents.get(decision.hash) ?? new Uint8Array());
      return run({ type: 'StoreContent', author: AUTHOR, data, secret: true });
    }
    case 'denial': {
      const pending = entrySeq(Number(decision.name));
      // Only people decide about requests and emergencies, so these entries name the same person again.
      const approver = later.entries.get(later.approvals.decidedBy(pending) ?? 0).decision?.by ?? AUTHOR;
      return run({ type: 'DecideApproval', approver, decision: 'rejected', pending, reason: MESSAGE });
    }
    case 'emergencyEnd': {
      const command = emergencyEnd(decision.scope, journals);
      return command && run(command);
    }
    case 'abort':
    case 'encryption':
    case 'pin':
    case 'policy':
    case 'registration':
    case 'replacement':
    case 'rotation':
      return undefined;
  }
}

function apply(tables: Tables, given: JournalCommand): unknown {
  const command = parseCommand(given);
  return rowOf(command).apply(tables, command);
}

/** A node that the restored journal lacks can still have a certificate. It stays unlisted, like a removed node. */
function lockOut(tables: Tables, node_id: ComputeNodeId): void {
  const isKnown = tables.nodes.has(node_id);
  if (!isKnown) tables.nodes.setState(tables.nodes.ensure(node_id), 'ObserveOnly');
  apply(tables, { type: 'RevokeNode', author: AUTHOR, node_id });
  if (!isKnown) tables.nodes.remove(node_id);
}

function emergencyEnd(scope: Scope, { later, point }: Journals): JournalCommand | undefined {
  const ends = findEntries(later, { entry_types: ['EmergencyEnd'], from_sequence: entrySeq(point) });
  for (const { author, emergency_reason, entry_type, scope: ended } of ends) {
    if (!sameScope(ended, scope)) continue;
    const empty = { parent: null, policy_ref: null, state_delta: null, ttl_seconds: null };
    const entry = { ...empty, author, emergency_reason, entry_type, message: MESSAGE, scope };
    return { type: 'AppendEntry', entry };
  }
  return undefined;
}

/** Returns false if the restored state refuses the step, such as the erasure of a content that it uses. */
function isAccepted(tables: Tables, rules: number, step: () => unknown): boolean {
  tables.past.command += 1;
  tables.rules = rules;
  try {
    raiseLevel(tables);
    step();
    return true;
  } catch (error) {
    if (error instanceof JournalStateError) return false;
    throw error;
  } finally {
    tables.rules = RULES_NEWEST;
  }
}
