/** The website with all pages for users. It shows the same files as the repository. */
import { readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitepress';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const REPOSITORY = 'https://github.com/pact-journal/pact-journal/blob/main/';
/** Pages for developers of this project. The website links to the repository instead. */
const LEFT_OUT = ['ARCHITECTURE.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'packages/raft-core/conformance/**'];

const page = (text, file) => ({ text, link: `/${file}` });
const packages = [
  'journal-client',
  'boot-stream',
  'boot-files',
  'journal-state',
  'journal-proto',
  'host-capture',
  'journal',
  'journal-backup',
  'journal-auth',
  'site-config',
  'journal-cli',
];
const raft = ['raft', 'raft-core', 'wal-storage', 'raft-grpc'];
const readme = (name) => page(name, `packages/${name}/README`);
/** The sections of the manual's table of contents, with the page that each item starts with. */
const chapters = readFileSync(resolve(root, 'docs/README.md'), 'utf8')
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    text: section.split('\n')[0],
    items: Array.from(section.matchAll(/^- \[(.+?)\]\((\w.*?)\.md\)/gm), ([, text, file]) =>
      page(text, `docs/${file}`),
    ),
  }));

export default defineConfig({
  title: 'pact-journal',
  description: 'The configuration journal of an HPC cluster',
  srcDir: root,
  srcExclude: [...LEFT_OUT, '.changeset/**', 'release/**', '**/dist/**'],
  outDir: 'dist',
  rewrites: { 'docs/README.md': 'index.md' },
  markdown: {
    anchor: { slugify: githubSlug },
    config: (md) => {
      md.core.ruler.push('links_to_files', resolveLinks);
      md.core.ruler.push('templates', keepTemplates);
    },
    languageAlias: { ipxe: 'sh' },
  },
  themeConfig: {
    // Works without a server and without a network.
    search: { provider: 'local' },
    outline: [2, 3],
    sidebar: [
      ...chapters,
      {
        text: 'Libraries',
        items: [
          { text: 'The journal', collapsed: true, items: packages.map(readme) },
          { text: 'Raft', collapsed: true, items: raft.map(readme) },
          page('Examples', 'apps/examples/README'),
        ],
      },
      { text: 'Command help', items: [page('All options and examples', 'docs/site/commands')] },
    ],
  },
});

/** Headings get the same anchors as on GitHub, so that links work in both places. */
function githubSlug(heading) {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');
}

/** Links to pages do not depend on the place of this page. The website contains no other files, so links to them lead to the repository. */
function resolveLinks({ env, tokens }) {
  const folder = dirname(env.realPath ?? env.path);
  for (const token of tokens.flatMap(({ children }) => children ?? [])) {
    const href = token.type === 'link_open' ? token.attrGet('href') : null;
    if (href === null || /^(?:[a-z]+:|#)/.test(href)) continue;
    const [path, anchor] = href.split('#');
    const file = relative(root, resolve(folder, path));
    const isPage = file.endsWith('.md') && !LEFT_OUT.includes(file);
    const target = !isPage ? `${REPOSITORY}${file}` : file === 'docs/README.md' ? '/' : `/${file}`;
    token.attrSet('href', anchor === undefined ? target : `${target}#${anchor}`);
  }
}

/** The generator would replace text such as `{{node.name}}` by a value. */
function keepTemplates({ md, tokens }) {
  for (const token of tokens.flatMap(({ children }) => children ?? [])) {
    if (!token.content.includes('{{')) continue;
    if (token.type === 'code_inline') token.attrSet('v-pre', '');
    if (token.type !== 'text') continue;
    token.type = 'html_inline';
    token.content = `<span v-pre>${md.utils.escapeHtml(token.content)}</span>`;
  }
}
