/** Turns a plan into requests: one entry if the cluster can, and otherwise scope by scope. */
import {
  formatScope,
  scopeOfNodes,
  type Change,
  type Identity,
  type NewConfigEntry,
} from '@pact-journal/journal-state';
import { changeWords, partsOf, type Intent } from '@pact-journal/journal-state/internal/commands';
import { changesOf, type Plan } from '@pact-journal/site-config/internal/plan';
import { commitEntry } from '../input/new-entry.ts';
import { describeScope } from '../output/render.ts';
import { hasSites } from './present.ts';
import { fitsEntry } from '../input/entry-sized.ts';
import type { Step } from './requests.ts';

export interface CommitReason {
  readonly author: Identity;
  readonly message?: string | undefined;
  /** The ID of a site. */
  readonly policyRef?: string | undefined;
  readonly intent?: Intent | undefined;
}

/** Returns one step, unless the plan is too large for an entry or the cluster is too old. In an emergency, an ordinary entry would get a TTL. */
export function stepsOf(
  plan: Plan,
  reason: CommitReason,
  level: number,
  isInEmergency = false,
): readonly Step[] {
  return changesOf(plan, level).flatMap((change) => {
    const [only, ...others] = change.values;
    const isOrdinary =
      !isInEmergency &&
      change.policies === undefined &&
      change.groups.length + change.moves.length + others.length === 0 &&
      only?.node_values === undefined &&
      fitsEntry(change);
    const hasGroupValues = change.values.some(({ scope }) => scope !== 'Global' && 'Group' in scope);
    return hasGroupValues || (hasSites(level) && !isOrdinary)
      ? [changeStep(change, reason)]
      : separateSteps(change, reason, level);
  });
}

/** Returns the plan as one step, or undefined if it is empty or too large for that. */
export function wholeStep(plan: Plan, reason: CommitReason): Step | undefined {
  const [only, other] = changesOf(plan);
  return only && !other ? changeStep(only, reason) : undefined;
}

export function changeStep(bare: Change, { intent, ...reason }: CommitReason): Step {
  const change = { ...bare, ...(intent && { intent }) };
  const { text, isCount } = changeWords(change);
  return { where: text, ...(isCount && { target: `(${text})` }), request: { ...reason, change } };
}

function separateSteps(
  { groups, moves, values }: Change,
  { author, intent, message, policyRef }: CommitReason,
  level: number,
): readonly Step[] {
  // The first feature level has no lists of nodes.
  const commits = values.flatMap((value) =>
    value.node_values === undefined && level > 0
      ? [{ scope: value.scope, delta: value.state_delta }]
      : [...partsOf({ values: [value] })],
  );
  return [
    ...moves.flatMap(({ nodes, to }) =>
      (level > 0 ? [nodes] : nodes.map((node) => [node])).map((move) => ({
        where: describeScope(scopeOfNodes(move)),
        request: { author, message, move, to },
      })),
    ),
    ...groups.map(({ name, nodes }) => ({
      where: formatScope({ Group: name }),
      request: { author, message, group: name, nodes: nodes ?? [] },
    })),
    ...commits.flatMap(({ scope, delta }) =>
      scope !== 'Global' && 'Group' in scope
        ? []
        : [
            entryStep({
              ...commitEntry({ scope, delta, author, message }),
              ...(intent && { intent }),
              policy_ref: policyRef ?? null,
            }),
          ],
    ),
  ];
}

export const entryStep = (entry: NewConfigEntry, replace = false): Step => ({
  where: describeScope(entry.scope),
  request: { entry, replace },
});
