/** Reads the runbooks of the alarms from the page for operators. */
import { readFileSync } from 'node:fs';
import { marked } from 'marked';

const PAGE = new URL('../../docs/operations/runbooks.md', import.meta.url);

/**
 * Returns the runbook of each alarm by its code: the row of the table of alarms, and the section that the row links to.
 * Links to other runbooks and sections become plain text, because the console works without a network.
 */
export function readRunbooks() {
  const page = readFileSync(PAGE, 'utf8');
  const sections = new Map(sectionsOf(page));
  const runbooks = {};
  for (const [, code, meaning] of page.matchAll(/^\| `(\w+)` +\| (.+?) +\|$/gm)) {
    const [, anchor] = /\]\(#([\w-]+)\)/.exec(meaning) ?? [];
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
