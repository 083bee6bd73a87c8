/**
 * Watches a boot with changes that no boot has confirmed. If the node does not come up, it holds them back and reboots. That ends
 * their trial, so it does not reboot for them again.
 */
import { known, type FollowActions, type ResultOf, type Turn } from './model.ts';

const LOOK_SECONDS = 2;
const PROBE_SECONDS = 5;

const LOOK_AGAIN: FollowActions = [{ type: 'sleep', seconds: LOOK_SECONDS }, { type: 'lookAtBoot' }];
const CONFIRM: FollowActions = [{ type: 'confirmBoot' }];

const goBack = (failure: string): FollowActions => [
  {
    type: 'say',
    message: `this node does not come up (${failure}): going back to the last confirmed configuration`,
  },
  { type: 'takeBackBoot', failure },
];

export function afterBeginning(
  { state, facts }: Turn,
  { phase, seconds, order }: ResultOf<'beginBoot'>,
): FollowActions {
  state.bootLimit = { seconds, ends: facts.now + seconds };
  state.wasIdle = facts.hasRunIdle && order?.phase === 'forward' && facts.rebootDue !== order.id;
  return phase === 'trying' ? [{ type: 'lookAtBoot' }] : afterTakingBack({ mustReboot: phase === 'back' });
}

export function afterLook(
  { state, facts }: Turn,
  { stage, failedUnits }: ResultOf<'lookAtBoot'>,
): FollowActions {
  const { seconds, ends } = known(state.bootLimit);
  const causes = failedUnits.length === 0 ? '' : `; failed units: ${failedUnits.join(', ')}`;
  switch (stage) {
    case 'rescue':
      return [];
    case 'emergency':
      return goBack(`emergency mode${causes}`);
    case 'working':
      state.bootLimit = { seconds, ends: facts.now + seconds };
      return LOOK_AGAIN;
    case 'starting':
      return facts.now < ends
        ? LOOK_AGAIN
        : goBack(`the boot has not ended within ${String(seconds)} s${causes}`);
    case 'up':
      // Any other node can have jobs now, and an outage of the journal must not end them.
      return state.wasIdle === true ? [{ type: 'probe', seconds: PROBE_SECONDS, isLight: false }] : CONFIRM;
  }
}

export function afterBootProbe({ state, facts }: Turn, { reach }: ResultOf<'probe'>): FollowActions {
  const { seconds, ends } = known(state.bootLimit);
  if (reach !== 'unreached' || !facts.hasRunIdle) return CONFIRM;
  return facts.now < ends ? LOOK_AGAIN : goBack(`no member has answered within ${String(seconds)} s`);
}

export const afterTakingBack = ({ mustReboot }: ResultOf<'takeBackBoot'>): FollowActions =>
  mustReboot ? [{ type: 'rebootNow' }] : [];
