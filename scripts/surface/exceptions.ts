/** Reads the file that lists the lines on which two releases contradict each other. */

export interface Exception {
  readonly release: string;
  readonly line: string;
}

/** Parses paragraphs that consist of a reason after `#`, and lines of the form `RELEASE LINE`. Throws if a reason is missing. */
export function parseExceptions(text: string): Exception[] {
  return text.split(/\n{2,}/u).flatMap((paragraph) => {
    const rows = paragraph.split('\n').filter((row) => row !== '' && !row.startsWith('#'));
    if (rows.length > 0 && !/^# \S/u.test(paragraph))
      throw new Error(`an exception has no reason: write "# REASON" above "${rows[0] ?? ''}"`);
    return rows.map((row) => ({
      release: row.slice(0, row.indexOf(' ')),
      line: row.slice(row.indexOf(' ') + 1),
    }));
  });
}
