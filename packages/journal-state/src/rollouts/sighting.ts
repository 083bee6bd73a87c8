/** Adds the newest request of a node to what the leader remembers about it. */
import { OUTPUT_LENGTH_MAX } from '../parse/rollout.ts';
import { textOf, uncheckedLinesIn } from '../reasons.ts';
import type { Sighting } from './facts.ts';
import { codeOf } from './reports.ts';

/** A node that cannot drain tries again every minute, and reports its jobs in between. */
const RETRY_MS_MAX = 300_000;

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
  { seenMs, check, boot, turn, isOutdated }: Sighting,
  isRecorded: (rollout: number) => boolean,
): Sighting {
  const hasFailed = earlier?.check?.state === 'failed' && !isRecorded(earlier.check.rollout);
  const hasLeft = check === undefined && earlier?.check !== undefined && isRecorded(earlier.check.rollout);
  const [code, blocked] = [codeOf(check), earlier?.blocked];
  const blockedMs =
    blocked !== undefined && (earlier?.turn?.state === 'failed' || seenMs - blocked.lastMs < RETRY_MS_MAX)
      ? blocked.sinceMs
      : seenMs;
  const isUnchanged =
    earlier?.turn?.state === turn?.state && (turn !== undefined || earlier?.check?.state === check?.state);
  const accepts = check !== undefined && check.rollout !== earlier?.accepted?.rollout && code !== 'draining';
  return {
    seenMs: Math.max(seenMs, earlier?.seenMs ?? -Infinity),
    check: hasFailed ? earlier.check : hasLeft ? undefined : withEarlierWarnings(check, earlier?.check),
    boot: boot ?? earlier?.boot,
    turn,
    turnSinceMs: (isUnchanged ? earlier?.turnSinceMs : undefined) ?? seenMs,
    blocked: turn?.state === 'failed' ? { sinceMs: blockedMs, lastMs: seenMs } : blocked,
    isOutdated,
    drainingMs: code === 'draining' ? seenMs : earlier?.drainingMs,
    accepted: accepts ? { rollout: check.rollout, wasUnhealthy: code === 'wasUnhealthy' } : earlier?.accepted,
  };
}
