/** Reads Stryker's report, and prints one line per surviving mutant. */

/** Both numbers start at 1. */
interface Position {
  readonly line: number;
  readonly column: number;
}

interface Mutant {
  readonly status: string;
  readonly replacement?: string;
  readonly location: { readonly start: Position; readonly end: Position };
}

export interface Report {
  readonly files: Readonly<Record<string, { readonly source: string; readonly mutants: readonly Mutant[] }>>;
}

const KILLED_PERCENT_MIN = 85;
const EXCERPT_LENGTH = 90;

/** A mutant that only crashes the test runner does not count: the crash can have another cause. */
const isKilled = ({ status }: Mutant): boolean => status === 'Killed' || status === 'Timeout';

/** Returns the results that the next run can reuse. Stryker would also reuse a survivor after a test's helper has changed. */
export function onlyKills(report: Report): Report {
  const files = Object.entries(report.files).map(
    ([name, file]) => [name, { ...file, mutants: file.mutants.filter(isKilled) }] as const,
  );
  return { ...report, files: Object.fromEntries(files) };
}

function describe(source: string, { status, replacement = '', location: { start, end } }: Mutant): string {
  const lines = source.split('\n').slice(start.line - 1, end.line);
  const original = [...lines.slice(0, -1), lines.at(-1)?.slice(0, end.column - 1)]
    .join('\n')
    .slice(start.column - 1);
  const excerpt = (code: string): string => code.replaceAll(/\s+/gu, ' ').slice(0, EXCERPT_LENGTH);
  return `  line ${start.line}: ${excerpt(original)}  ->  ${excerpt(replacement)}${status === 'Survived' ? '' : `  (${status})`}`;
}

export function summarize({ files }: Report): { readonly text: string; readonly hasPassed: boolean } {
  const score = (mutants: readonly Mutant[]): string =>
    `${mutants.filter(isKilled).length} of ${mutants.length} mutants killed`;
  const lines = Object.entries(files).flatMap(([name, { source, mutants }]) => [
    `${name}: ${score(mutants)}`,
    ...mutants
      .filter((mutant) => !isKilled(mutant))
      .sort((a, b) => a.location.start.line - b.location.start.line)
      .map((mutant) => describe(source, mutant)),
  ]);
  const all = Object.values(files).flatMap(({ mutants }) => mutants);
  if (all.length === 0) return { text: 'these sources have no code to mutate', hasPassed: false };
  const percent = (100 * all.filter(isKilled).length) / all.length;
  const total = `${score(all)}: ${percent.toFixed(1)} %, and the goal is ${KILLED_PERCENT_MIN} %`;
  return { text: [...lines, total].join('\n'), hasPassed: percent >= KILLED_PERCENT_MIN };
}
