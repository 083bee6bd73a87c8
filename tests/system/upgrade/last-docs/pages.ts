/** The docs of the last release. They come from its checkout, which the tests in this folder build from the git history. */
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { DOCS_BREAKS, unintended, type DocsCheck } from '../../../../scripts/last-release/intended-breaks.ts';

export const RELEASE: string =
  process.env['PACT_RELEASE_DIRECTORY'] ?? expect.unreachable('no release is built');

/** The pages for users. The other ones promise nothing. */
export const PAGES: readonly string[] = globSync(
  ['README.md', 'docs/{getting-started,guides,operations,reference}/*.md', '{apps,packages}/*/README.md'],
  { cwd: RELEASE },
).sort();

export const readReleased = (path: string): string => readFileSync(join(RELEASE, path), 'utf8');

export interface CodeBlock {
  readonly page: string;
  /** The page and the line, such as `README.md:12`. */
  readonly name: string;
  readonly language: string;
  readonly code: string;
}

export function codeBlocks(...languages: readonly string[]): readonly CodeBlock[] {
  return PAGES.flatMap((page) =>
    [...readReleased(page).matchAll(/^ *```(\w+)\n(.*?)^ *```$/gmsu)].flatMap((match) => {
      const [, language = '', code = ''] = match;
      const line = match.input.slice(0, match.index).split('\n').length;
      return languages.includes(language) ? { page, name: `${page}:${String(line)}`, language, code } : [];
    }),
  );
}

/** Returns an empty folder that lasts until the end of the test. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'pact-last-docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Fails unless the list of intended breaks has exactly these findings. Each has its details as its value. */
export function expectOnlyIntended(check: DocsCheck, findings: ReadonlyMap<string, string>): void {
  const intended = DOCS_BREAKS.filter((each) => each.check === check).map(({ what }) => what);
  expect(unintended(findings, intended), `the check "${check}" of the last release's docs`).toEqual([]);
}
