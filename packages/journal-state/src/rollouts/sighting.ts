/** Adds the newest request of a node to what the leader remembers about it. */
import { OUTPUT_LENGTH_MAX } from '../parse/rollout.ts';
import { textOf, uncheckedLinesIn } from '../reasons.ts';
import type { Sighting } from './facts.ts';

const [DRAINING, WAS_UNHEALTHY] = [textOf({ code: 'draining' }), textOf({ code: 'wasUnhealthy' })];

/** Carries the unchecked vital signs of a rollout forward, because a diskless node forgets them when it reboots. */
function withEarlierWarnings(check: Sighting['check'], earlier: Sighting['check']): Sighting['check'] {
  const warnings = uncheckedLinesIn(earlier?.output ?? '');
  if (earlier === undefined || warnings.length === 0) return check;
  const now = check ?? { rollout: earlier.rollout, state: 'checking', output: textOf({ code: 'accepted' }) };
  if (now.rollout !== earlier.rollout || now.state === 'failed' || uncheckedLinesIn(now.output).length > 0)
    return now;
  return { ...now, output: [now.output, ...warnings].join('\n').trim().slice(0, OUTPUT_LENGTH_MAX) };
}

/** A failure stays until `isRecorded` returns true for its rollout, so that a reboot of the node cannot hide it. */
export function nextSighting(
  earlier: Sighting | undefined,
  { seenMs, check, boot, turn, isOlder, canObserve }: Sighting,
  isRecorded: (rollout: number) => boolean,
): Sighting {
  const hasFailed = earlier?.check?.state === 'failed' && !isRecorded(earlier.check.rollout);
  const accepts =
    check !== undefined && check.rollout !== earlier?.accepted?.rollout && check.output !== DRAINING;
  return {
    seenMs: Math.max(seenMs, earlier?.seenMs ?? -Infinity),
    check: hasFailed ? earlier.check : withEarlierWarnings(check, earlier?.check),
    boot: boot ?? earlier?.boot,
    turn,
    isOlder,
    canObserve,
    drainingMs: check?.output.startsWith(DRAINING) === true ? seenMs : earlier?.drainingMs,
    accepted: accepts
      ? { rollout: check.rollout, wasUnhealthy: check.output === WAS_UNHEALTHY }
      : earlier?.accepted,
  };
}
