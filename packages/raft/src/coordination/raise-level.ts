import type { StartedMember } from '../start-member.ts';
import type { Group } from './group.ts';
import { LEVEL_NEWEST } from './state/commands.ts';
import type { Answer } from './state/commands.ts';

const INTERVAL_MS = 250;
const WARN_AFTER_CHECKS = 20;

/** Lets the leader raise the level of the group when all members can apply it. Ends with the member. */
export function raiseLevel({ member: { node }, levelOf }: StartedMember<Answer>, group: Group): void {
  let checks = 0;
  const check = (): void => {
    const { lifecycle, role, members } = node.status();
    if (lifecycle !== 'running' || group.state.level === LEVEL_NEWEST) return clearInterval(timer);
    if (role !== 'leader') return;
    const older = members.filter(({ id }) => id !== node.id && levelOf(id) < LEVEL_NEWEST);
    const level = Math.min(LEVEL_NEWEST, ...older.map(({ id }) => levelOf(id)));
    if (level > group.state.level) group.propose({ type: 'raise', level }).catch(() => undefined);
    else if ((checks += 1) === WARN_AFTER_CHECKS) {
      const names = older.map(({ id }) => `member ${id}`).join(' and ');
      const task = group.state.level === 0 ? 'refuse late changes under a lost lock' : 'run transactions';
      group.warn(`maps cannot ${task} yet: upgrade, start or remove ${names}`);
    }
  };
  const timer = setInterval(check, INTERVAL_MS).unref();
  node.on('roleChange', check);
  check();
}
