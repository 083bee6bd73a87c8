export type SectionValues = Readonly<Record<string, string | number | readonly string[] | undefined>>;

/** Returns the lines of a section in a unit or a key file, with one line per value. An empty section has no lines. */
export function section(name: string, settings: SectionValues): readonly string[] {
  const lines = [`[${name}]`];
  for (const key in settings) {
    const values = settings[key];
    if (typeof values === 'object') for (const value of values) lines.push(`${key}=${value}`);
    else if (values !== undefined) lines.push(`${key}=${String(values)}`);
  }
  return lines.length === 1 ? [] : lines;
}
