/** The alarms in `status`: one line per kind, so that the state of the cluster does not scroll away. */
import type { AlarmStatus } from '@pact-journal/journal-client';
import { formatTime } from './render.ts';
import { formatCount } from './tables.ts';

/** An alarm about the site is the same on all members, and counts as one case. */
const caseOf = ({ message, since }: AlarmStatus): string => `${since} ${message}`;

function membersOf(alarms: readonly AlarmStatus[]): string {
  const ids = [...new Set(alarms.map(({ node_id }) => node_id))];
  return `${ids.length === 1 ? 'member' : 'members'} ${ids.join(', ')}`;
}

/** Describes the alarms of one kind, with the message of the newest case. */
function lineOf(alarms: readonly AlarmStatus[]): string {
  const newest = alarms.reduce((a, b) => (Date.parse(b.since) > Date.parse(a.since) ? b : a));
  const count = new Set(alarms.map(caseOf)).size;
  const members = membersOf(alarms);
  const detail = `since ${formatTime(newest.since)}: ${newest.message}`;
  if (count === 1) return `${newest.code} on ${members} ${detail}`;
  const ofNewest = membersOf(alarms.filter((alarm) => caseOf(alarm) === caseOf(newest)));
  const where = ofNewest === members ? '' : ` on ${ofNewest}`;
  return `${newest.code} on ${members} (${formatCount(count)} cases, see --json), the newest${where} ${detail}`;
}

export function alarmLines(alarms: readonly AlarmStatus[]): readonly string[] {
  const codes = new Set(alarms.map(({ code }) => code));
  return Array.from(codes, (code) => lineOf(alarms.filter((alarm) => alarm.code === code)));
}
