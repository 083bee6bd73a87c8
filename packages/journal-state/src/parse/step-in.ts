/** The messages of undoings, and the part of a step that the reader of one scope can see. */
import { foldNames } from './fold-names.ts';
import { namesNode } from './scope.ts';
import type { ConfigEntry, Scope } from '../types.ts';
import type { NodeStep, RolloutStep } from '../rollout-types.ts';

export const NODE_STEPS: readonly NodeStep[] = [
  'enlist',
  'invite',
  'prepare',
  'pass',
  'aside',
  'observe',
  'reserve',
  'release',
];

export const isNodeStep = (step: string): step is NodeStep => NODE_STEPS.includes(step as NodeStep);

/** Longer lists of nodes and outputs in messages are cut. */
const SHOWN_LENGTH_MAX = 200;

const shortened = (text: string): string =>
  text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}...` : text;

export function undoMessage({ failures = [], id, reason = 'aborted' }: RolloutStep): string {
  const outputs = failures.map(
    ({ nodes, output }) => `; ${shortened(foldNames(nodes))}: ${shortened(output.replaceAll('\n', ' '))}`,
  );
  return `${rolloutName(id)} undone: ${reason}${outputs.join('')}`;
}

/** Returns a wave or its undoing without the names and outputs of other nodes, and the record of a site without its items. */
export function stepIn(entry: ConfigEntry, scope: Scope): ConfigEntry {
  const { rollout: whole } = entry;
  if (whole === undefined || whole.step === 'start') return entry;
  const { wanted, ...bare } = whole;
  if (wanted !== undefined) return { ...entry, rollout: bare };
  if (whole.step === 'reboot' || whole.step === 'revert' || isNodeStep(whole.step))
    return { ...entry, rollout: { id: whole.id, step: whole.step }, scope };
  if ((whole.step !== 'wave' && whole.step !== 'undo') || entry.scope === 'Global') return entry;
  const own = scope !== 'Global' && 'Node' in scope ? scope.Node : undefined;
  if (own !== undefined && 'Node' in entry.scope && namesNode(entry.scope, own)) return entry;
  const { failures = [], id, off, reason, step } = whole;
  if (step === 'wave')
    return {
      ...entry,
      rollout: { id, ...(own !== undefined && namesNode({ Nodes: off ?? [] }, own) && { off: [own] }), step },
      scope,
    };
  const rollout = {
    failures: failures.flatMap(({ nodes, output }) =>
      own !== undefined && namesNode({ Nodes: nodes }, own) ? [{ nodes: [own], output }] : [],
    ),
    id,
    // A timeout names the nodes that it has waited for.
    ...(reason !== undefined && { reason: reason.replace(/^(it has waited \d+ s) .*/su, '$1') }),
    step,
  };
  return { ...entry, message: undoMessage(rollout), rollout, scope };
}

export const rolloutName = (id: number): string => `rollout-${String(id)}`;
