/** Reads the runbooks of the alarms from the pages for operators. */
import { readFileSync } from 'node:fs';
import { marked } from 'marked';

const read = (page) => readFileSync(new URL(`../../docs/operations/${page}`, import.meta.url), 'utf8');

/**
 * Returns the runbook of each alarm by its code: the row of the table of alarms, and the section that the row links to.
 * Links to other runbooks and sections become plain text, because the console works without a network.
 */
export function readRunbooks() {
  const sections = new Map(sectionsOf(read('runbooks.md')));
  const runbooks = {};
  for (const [, code, meaning] of read('alarms.md').matchAll(/^\| `(\w+)` +\| (.+?) +\|$/gm)) {
    const [, anchor] = /\]\(runbooks\.md#([\w-]+)\)/.exec(meaning) ?? [];
    runbooks[code] = { meaning: htmlOf(meaning, true), ...sections.get(anchor) };
  }
  return runbooks;
}

/** Returns the sections of a page by their anchors. A section ends at the next heading of its level. */
function sectionsOf(text) {
  return [...text.matchAll(/^(##+) (.+)\n([^]*?)(?=^##+ |(?![^]))/gm)].map(([, , title, body]) => {
    const anchor = title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-');
    return [anchor, { title, html: htmlOf(body) }];
  });
}

function htmlOf(text, isInline = false) {
  const plain = text.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
  // Long lines scroll, also with the keyboard.
  return isInline ? marked.parseInline(plain) : marked.parse(plain).replaceAll('<pre>', '<pre tabindex="0">');
}
