/** The filters for a period of time, in the time zone of the browser. */
import type { JSX } from 'preact';
import type { Field } from './parts.tsx';

export const PERIOD_FIELDS: readonly Field[] = [
  { name: 'since', label: 'Since', placeholder: '2026-12-22 08:00, or 7d' },
  { name: 'until', label: 'Before', placeholder: '2026-12-23' },
];

const MINUTE_MS = 60_000;
const MINUTES: Readonly<Record<string, number>> = { m: 1, h: 60, d: 24 * 60 };

/** Returns undefined for a text that is neither a date nor a duration. */
function timeOf(text: string): string | undefined {
  const [, number, unit = ''] = /^(\d{1,5})([mhd])$/u.exec(text) ?? [];
  const [, day, time = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d)?))?$/u.exec(text) ?? [];
  // Whole minutes keep the address of the request the same between two refreshes.
  const minutes = Math.floor(Date.now() / MINUTE_MS) - Number(number) * (MINUTES[unit] ?? 0);
  const date = day === undefined ? new Date(minutes * MINUTE_MS) : new Date(`${day}T${time}`);
  return Number.isNaN(date.getTime()) ? undefined : date.toISOString();
}

/** Returns the parameters for the server. It leaves out those that `PeriodProblem` reports. */
export function periodIn(parameters: URLSearchParams): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(PERIOD_FIELDS.map(({ name }) => [name, timeOf(parameters.get(name) ?? '')]));
}

export function PeriodProblem({ parameters }: { readonly parameters: URLSearchParams }): JSX.Element | null {
  const period = periodIn(parameters);
  const wrong = PERIOD_FIELDS.find(({ name }) => parameters.has(name) && period[name] === undefined);
  return wrong === undefined ? null : (
    <p role="status">
      “{wrong.label}” is ignored: write a date such as 2026-12-22 08:00, or a duration such as 2h.
    </p>
  );
}
