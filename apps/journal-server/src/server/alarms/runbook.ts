/** Sections of docs/operations/runbooks.md that alarms refer to. */
export const SECTIONS = [
  'A member is cut off',
  'Most members are lost',
  'A member is dead',
  'A member was reinstalled',
  'A member has another journal',
  'The history is damaged',
  'PactBackupDamaged',
] as const;

/** Returns a reference to a section. */
export function section(name: (typeof SECTIONS)[number]): string {
  return `"${name}" in docs/operations/runbooks.md`;
}
