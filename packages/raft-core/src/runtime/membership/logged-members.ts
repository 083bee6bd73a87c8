import { decodeConfChange } from '../../core/confchange/codec.ts';
import type { Entry } from '../../core/types.ts';
import type { Member } from '../interfaces.ts';
import { decodeMembers } from './member-directory.ts';

/** Returns the members after the membership changes in `entries`. */
export function membersAfter(before: readonly Member[], entries: Iterable<Entry>): readonly Member[] {
  const members = new Map(before.map((member) => [member.id, member]));
  for (const { type, data } of entries) {
    if (type === 'normal') continue;
    const { changes, context } = decodeConfChange(data);
    for (const member of decodeMembers(context)) members.set(member.id, member);
    for (const change of changes) if (change.type === 'removeNode') members.delete(change.nodeId);
  }
  return [...members.values()];
}
