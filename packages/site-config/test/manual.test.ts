/** The sites in the guides must be valid as printed. */
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readSiteFile } from '../src/index.ts';

const GUIDES = join(import.meta.dirname, '../../../docs/guides');
const PASSWORD_HASH = `$6$salt$${'a'.repeat(86)}\n`;

const sites = globSync('*.md', { cwd: GUIDES }).flatMap((page) =>
  Array.from(readFileSync(join(GUIDES, page), 'utf8').matchAll(/```toml\n(.*?)```/gsu), ([, text = '']) => ({
    page,
    text,
  }))
    // These are settings of a member.
    .filter(({ text }) => !text.includes('[listen]')),
);

test.each(sites)('example %# is a site: $page', async ({ text }) => {
  const folder = mkdtempSync(join(tmpdir(), 'pact-manual-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [, source = ''] of text.matchAll(/source = "((?:files|secrets)\/[^"]+)"/gu)) {
    mkdirSync(dirname(join(folder, source)), { recursive: true });
    writeFileSync(join(folder, source), source.endsWith('.hash') ? PASSWORD_HASH : 'text\n');
  }
  writeFileSync(join(folder, 'site.toml'), text);
  await expect(readSiteFile(join(folder, 'site.toml'))).resolves.toBeDefined();
});
