/** Sections of docs/operations/runbooks.md that alarms refer to. */
export const SECTIONS = [
  'Most members are lost',
  'A member is dead',
  'A member has another journal',
  'A member has a new address',
] as const;

/** Returns a reference to a section. */
export function section(name: (typeof SECTIONS)[number]): string {
  return `"${name}" in docs/operations/runbooks.md`;
}
