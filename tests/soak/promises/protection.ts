/** What a protected node receives changes only with its approval and its rollout, or by a documented exception. */
import { ADMINISTRATORS, NODES, ROLES } from '../names.ts';
import type { Ledger } from './ledger.ts';
import type { Entry, Model } from './model.ts';

function isApproved(model: Model, entry: Entry | undefined, node: string): boolean {
  if (entry?.decision?.outcome !== 'approved') return false;
  const { by, pending } = entry.decision;
  const hasRole =
    ADMINISTRATORS.includes(by.principal) ||
    (by.principal === 'olga' && model.scopesOf(node).includes('--vcluster=v'));
  // Root and certificates are no people, so their requests need two approvals.
  const request = model.entries[pending];
  const first = (request?.decision?.by ?? request?.author)?.principal ?? '';
  return hasRole && by.principal in ROLES && first in ROLES && by.principal !== first;
}

function satisfiesApproval({ model, neededApproval }: Ledger, entry: Entry, node: string): boolean {
  if (model.policyOf(node).two_person_approval !== true || entry.expires !== undefined) return true;
  const id = entry.rollout?.id;
  if (id === undefined) return isApproved(model, entry, node);
  return !neededApproval.has(`${id} ${node}`) || isApproved(model, model.entries[id], node);
}

function satisfiesRollout(model: Model, entry: Entry, node: string): boolean {
  if ((model.policyOf(node).required_rollout ?? '') === '' || entry.rollout !== undefined) return true;
  const isRollback = entry.entry_type === 'Rollback' || entry.change?.undoes !== undefined;
  const isMove = entry.assignment !== undefined || (entry.change?.moves.length ?? 0) > 0;
  return isRollback || isMove || model.scopesOf(node).some((scope) => model.emergencies.has(scope));
}

/** Returns the nodes that an entry may change. Call it before the model follows the entry. */
export function nodesOpenTo(ledger: Ledger, entry: Entry): readonly string[] {
  const { model } = ledger;
  if (entry.entry_type === 'PendingApproval' || entry.rollout?.step === 'acknowledge') return [];
  if (entry.rollout?.step !== 'start')
    return NODES.filter(
      (node) => satisfiesApproval(ledger, entry, node) && satisfiesRollout(model, entry, node),
    );
  for (const node of NODES)
    if (model.policyOf(node).two_person_approval === true)
      ledger.neededApproval.add(`${entry.sequence} ${node}`);
  return [];
}
