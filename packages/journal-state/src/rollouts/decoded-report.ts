/** Turns what the leader has seen of a node into the one record that decisions read. */
import type { ComputeNodeId } from '../types.ts';
import type { DecodedReport, Sighting } from './facts.ts';
import { codeOf, warnsOfOutage } from './reports.ts';

function decode(sighting: Sighting | undefined): DecodedReport {
  const { accepted, blocked, boot, check, turn } = sighting ?? {};
  const isImage = boot === '0';
  return {
    isKnown: sighting !== undefined,
    seenMs: sighting?.seenMs ?? -Infinity,
    check,
    code: check && codeOf(check),
    turn,
    turnSinceMs: sighting?.turnSinceMs ?? 0,
    blockedSinceMs: blocked?.sinceMs ?? 0,
    drainingMs: sighting?.drainingMs ?? 0,
    accepted,
    boot,
    isOutOfService: turn !== undefined && warnsOfOutage(turn.output),
    isImage,
    isOutdated: sighting?.isOutdated === true,
    lacksReboots: boot === '' || isImage,
  };
}

const NEVER_SEEN = decode(undefined);

/** Returns a function that decodes each node once. All decisions of a round can share it, as long as `sightings` stays the same. */
export function decodedReports(
  sightings: ReadonlyMap<ComputeNodeId, Sighting>,
): (nodeId: ComputeNodeId) => DecodedReport {
  const reports = new Map<ComputeNodeId, DecodedReport>();
  return (nodeId) => {
    const known = reports.get(nodeId);
    if (known !== undefined) return known;
    const sighting = sightings.get(nodeId);
    const report = sighting === undefined ? NEVER_SEEN : decode(sighting);
    reports.set(nodeId, report);
    return report;
  };
}
