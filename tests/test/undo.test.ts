import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../../scripts/lib/workspace.mjs';
import { ENDINGS, generate, TOPICS } from '../undo/generate.ts';
import { buildPlanted, plantedSource, PLANTS } from '../undo/plants.ts';

it.each(Object.entries(PLANTS))('the bug %s still fits the source of pact-node', (_, bug) => {
  expect(plantedSource(bug)).toContain(bug.replacement);
  expect(() => plantedSource({ ...bug, text: 'a text that is gone' })).toThrow('update tests/undo/plants.ts');
});

it('a planted text reaches the built program', () => {
  const folder = mkdtempSync(`${tmpdir()}/pact-planted-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = 'src/main.ts';
  const text = readFileSync(`${root}/apps/pact-node/${file}`, 'utf8');
  buildPlanted({ file, text, replacement: `${text}console.log(20_250_101);` }, `${folder}/copy`, folder);
  expect(readFileSync(`${folder}/pact-node.cjs`, 'utf8')).toContain('20250101');
});

it('a change depends only on its seed and its number', () => {
  const { layers } = generate(1, 7);
  expect(generate(2, 7).layers).not.toEqual(layers);
  expect(generate(1, 7).layers).toEqual(layers);
});

it('500 changes end each topic in each way', () => {
  const pairs = Array.from({ length: 500 }, (_, at) => generate(1, at + 1)).flatMap(({ layers, ending }) =>
    layers.flatMap((layer) => [...layer.keys()].map((topic) => `${topic} ${ending}`)),
  );
  expect(new Set(pairs).size).toBe(Object.keys(TOPICS).length * ENDINGS.length);
});

it.each(globSync('tests/{campaign,undo}/*.ts', { cwd: root }))(
  '%s imports nothing that it judges',
  (file) => {
    expect(readFileSync(`${root}/${file}`, 'utf8')).not.toMatch(
      /from '[^']*(?:pact-node|host-capture|boot-files)/u,
    );
  },
);
