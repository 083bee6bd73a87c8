export type SectionValues = Readonly<Record<string, string | number | readonly string[] | undefined>>;

/** Returns the lines of a section in a unit or a key file, with one line per value. An empty section has no lines. */
export function section(name: string, settings: SectionValues): readonly string[] {
  const lines = Object.entries(settings).flatMap(([key, values = []]) =>
    [values].flat().map((value) => `${key}=${String(value)}`),
  );
  return lines.length === 0 ? [] : [`[${name}]`, ...lines];
}
