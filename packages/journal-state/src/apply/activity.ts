/** Adds the records of `pact-node` to the audit log (`RecordActivity`). */
import { ACTIVITIES, type ActivityBatch } from '../activity-types.ts';
import { NODES_MAX } from '../limits.ts';
import { operationScope } from '../parse/node-set.ts';
import { payerOf } from '../tables/history-usage.ts';
import type { Tables } from '../tables/tables.ts';
import type { ComputeNodeId, NewAdminOperation } from '../types.ts';

/** Keeps a record with long names below the size limit. */
const SHARING_NODES_MAX = 500;

const operationsOf = ({ node_id, stream, first, records }: ActivityBatch): readonly NewAdminOperation[] =>
  records.map(({ type, at, detail, person, session, exit_code = null }, index) => ({
    author: {
      principal: person ?? 'pact-node',
      principal_type: person === undefined ? 'Agent' : 'Human',
      reported_by: node_id,
      role: `node-${type}`,
    },
    detail,
    exit_code,
    occurred_at: at,
    operation_id: `${stream}.${String(first + index)}${session === undefined ? '' : `@${session}`}`,
    operation_type: ACTIVITIES[type][0],
    scope: { Node: node_id },
  }));

/** The node's newest batch is known forever. The recent IDs find a delayed copy from an earlier stream. */
function isRepeated({ nodes, operations }: Tables, batch: ActivityBatch, firstId = ''): boolean {
  const [stream, first] = nodes.get(batch.node_id)?.recorded?.split('.') ?? [];
  return stream === batch.stream
    ? batch.first <= Number(first)
    : operations.find(firstId)?.author.reported_by === batch.node_id;
}

function append({ operations, history, clock }: Tables, operation: NewAdminOperation): void {
  operations.append(operation, clock);
  history.add(payerOf(operation.author), clock, operations.segments.newestSizeBytes);
}

/**
 * Refuses nothing, because the batches of many nodes share a command. Nodes that run the same job of a unit in the same second
 * share a record.
 */
export function recordActivity(tables: Tables, batches: readonly ActivityBatch[]): void {
  const { nodes } = tables;
  const jobs = new Map<string, Map<ComputeNodeId, NewAdminOperation>>();
  for (const batch of batches) {
    const { node_id, stream, first } = batch;
    const operations = operationsOf(batch);
    if (isRepeated(tables, batch, operations[0]?.operation_id)) continue;
    if (nodes.get(node_id) !== undefined || nodes.size < NODES_MAX)
      nodes.noteBatch(node_id, `${stream}.${String(first)}`);
    for (const operation of operations) {
      const { author, occurred_at, exit_code, detail } = operation;
      if (author.role === 'node-unit' && author.principal_type === 'Agent') {
        const key = `${occurred_at.slice(0, 19)} ${String(exit_code)} ${detail}`;
        const alike = jobs.get(key) ?? new Map<ComputeNodeId, NewAdminOperation>();
        if (alike.has(node_id) || alike.size >= SHARING_NODES_MAX) append(tables, operation);
        else jobs.set(key, alike.set(node_id, operation));
      } else append(tables, operation);
    }
  }
  for (const alike of jobs.values()) {
    const [operation, other] = alike.values();
    const scope = other && operationScope(alike.keys());
    if (operation === undefined || scope === undefined) alike.forEach((each) => append(tables, each));
    else {
      const { reported_by: _node, ...author } = operation.author;
      append(tables, { ...operation, author, scope });
    }
  }
}
