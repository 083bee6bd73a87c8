/** Alarms that follow from the present state. Nothing raises or clears them. */
import { formatScope, type JournalState, type Scope } from '@pact-journal/journal-state';
import type { CertificateFacts } from '@pact-journal/journal-auth/internal/tls';
import type { ProviderOutage } from '@pact-journal/journal-auth/internal/tokens';
import type { DiskFacts } from '@pact-journal/journal/internal/member';
import type { OverdueExport } from '../../confirmation-clock.ts';
import type { Alarm } from './alarms.ts';

const DAY_MS = 86_400_000;
/** Warn a month before a certificate expires. */
const CERTIFICATE_DAYS_MIN = 30;
/** Warn when both limits are reached. Then one snapshot and a burst of writes could fill the disk. */
const FREE_BYTES_MIN = 2 * 2 ** 30;
const FREE_SHARE_MIN = 0.1;

/** Returns an alarm for each emergency that has lasted too long. The journal never ends emergencies automatically. */
export function staleEmergencies(
  emergencies: ReturnType<JournalState['emergencies']>,
  nameOf: (principal: string) => string = String,
): readonly Alarm[] {
  return emergencies
    .filter(({ stale }) => stale)
    .map(({ scope, sequence, author, window_ends_at }) => ({
      code: 'staleEmergency',
      message: `the emergency of ${formatScope(scope)} that ${nameOf(author.principal)} started with entry ${String(sequence)} has lasted longer than planned: end it with "pact-journal emergency end ${optionOf(scope)}"`,
      since: new Date(window_ends_at),
    }));
}

function optionOf(scope: Scope): string {
  if (scope === 'Global') return '--global';
  return 'VCluster' in scope ? `--vcluster ${scope.VCluster}` : `--node ${scope.Node}`;
}

/** The compute nodes of these virtual clusters cannot boot. */
export function tooLargeOverlays(
  overlays: readonly { readonly error: Error; readonly since: Date }[],
): readonly Alarm[] {
  const [first] = overlays;
  if (first === undefined) return [];
  const message = overlays.map(({ error }) => error.message).join('; ');
  return [{ code: 'overlayTooLarge', message, since: first.since }];
}

const SERVICES = {
  lokiFailing: { name: 'Loki', effect: 'the entries stay in the journal, and are sent later' },
  tracesFailing: {
    name: 'the collector of traces',
    effect: 'this member keeps spans until its buffer is full',
  },
} as const;

/** Returns the alarm for a service that does not confirm what it is sent. */
export function unconfirmed(
  code: keyof typeof SERVICES,
  overdue: OverdueExport | undefined,
): readonly Alarm[] {
  if (overdue === undefined) return [];
  const { name, effect } = SERVICES[code];
  const { seconds, reason, since } = overdue;
  return [
    { code, message: `${name} has confirmed nothing for ${String(seconds)} s (${reason}): ${effect}`, since },
  ];
}

export function unavailableProvider(outage: ProviderOutage | undefined): readonly Alarm[] {
  if (outage === undefined) return [];
  const { issuer, reason, since } = outage;
  const message = `the OpenID provider ${issuer} is unavailable (${reason}): repair it, because its tokens work for only one day without it`;
  return [{ code: 'providerUnavailable', message, since }];
}

/** Warns before the disk is full. */
export class DiskWatch {
  #sinceMs: number | undefined;

  /** Returns the alarm, with the time at which the free space became too small. */
  alarms(disk: DiskFacts | undefined, nowMs: number): readonly Alarm[] {
    if (disk === undefined || !isScarce(disk)) {
      this.#sinceMs = undefined;
      return [];
    }
    this.#sinceMs ??= nowMs;
    const free = `${String(Math.floor(disk.freeBytes / 2 ** 20))} MiB`;
    const message = `only ${free} are free for ${disk.dataDir}: free some space. If the disks of most members are full, the journal refuses commits`;
    return [{ code: 'diskLow', message, since: new Date(this.#sinceMs) }];
  }
}

function isScarce({ freeBytes, totalBytes }: DiskFacts): boolean {
  return freeBytes < FREE_BYTES_MIN && freeBytes < FREE_SHARE_MIN * totalBytes;
}

/** Returns an alarm for each certificate that has expired or expires within a month. */
export function endingCertificates(
  certificates: readonly CertificateFacts[],
  nowMs: number,
): readonly Alarm[] {
  return certificates.flatMap(({ purpose, subject, path, notAfter }): readonly Alarm[] => {
    const days = Math.floor((notAfter.getTime() - nowMs) / DAY_MS);
    if (days >= CERTIFICATE_DAYS_MIN) return [];
    const hasExpired = notAfter.getTime() <= nowMs;
    const when = hasExpired ? 'has expired' : `expires in ${String(days)} ${days === 1 ? 'day' : 'days'}`;
    const message = `the ${purpose} certificate of ${subject} in ${path} ${when} (${notAfter.toISOString()}): renew it`;
    if (hasExpired) return [{ code: 'certificateExpired', message, since: notAfter }];
    const since = new Date(notAfter.getTime() - CERTIFICATE_DAYS_MIN * DAY_MS);
    return [{ code: 'certificateEnds', message, since }];
  });
}
