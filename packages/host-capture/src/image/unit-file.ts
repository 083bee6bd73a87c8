/** Reads the format of systemd's files (systemd.syntax(7)): sections of `Key=value` lines. */

export interface UnitFile {
  /** Returns the values of a key in the order of the file. An empty value removes the earlier ones. */
  all(section: string, key: string): readonly string[];
  /** Returns the last value, or an empty text. */
  last(section: string, key: string): string;
}

export function parseUnitFile(text: string): UnitFile {
  const values = new Map<string, string[]>();
  let section = '';
  for (const line of text
    .replaceAll('\\\n', ' ')
    .split('\n')
    .map((each) => each.trim())) {
    if (line === '' || line.startsWith('#') || line.startsWith(';')) continue;
    const [, name] = /^\[(.*)\]$/u.exec(line) ?? [];
    if (name !== undefined) {
      section = name;
      continue;
    }
    const at = line.indexOf('=');
    if (at < 0) continue;
    const key = `${section}.${line.slice(0, at).trimEnd()}`;
    const value = line.slice(at + 1).trimStart();
    values.set(key, value === '' ? [] : [...(values.get(key) ?? []), value]);
  }
  const all = (from: string, key: string): readonly string[] => values.get(`${from}.${key}`) ?? [];
  return { all, last: (from, key) => all(from, key).at(-1) ?? '' };
}
