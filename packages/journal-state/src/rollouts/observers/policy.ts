/** What the policy of a node requires of its observers. */
import { coversSign } from '../../parse/signs.ts';
import type { ComputeNodeId } from '../../types.ts';
import type { SharedFacts } from '../facts.ts';

export const isObserved = (name: string): boolean => coversSign(['observer'], name);

export const requiredOfObserver = (
  { facts }: { readonly facts: SharedFacts },
  nodeId: ComputeNodeId,
): string | undefined => facts.policyOf?.(nodeId)?.required_checks?.find(isObserved);
