/** After a rollback, a node gets the files that it had at the target entry. The oracle is a recording of those files. */
import { isDeepStrictEqual } from 'node:util';
import type { EntryScope, FileSpec, Scope } from '@pact-journal/journal-state';
import { aCommit, aDelta, aRollback } from '@pact-journal/journal-state/testing';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { BootFiles } from '../../src/index.ts';
import { LIQUID, Site } from '../site.ts';

const NODES = ['a1', 'a2', 'b1'];
const PATHS = ['/etc/hosts', '/etc/peers'];
const TEMPLATES = [
  '{% for n in nodes %}{{ n.address }} {{ n.name }}\n{% endfor %}',
  '{{ node.name }}: {{ nodes | map: "name" | join }}',
  '{{ groups.controllers.first.name }}',
];
const [A, A1, RACK] = [{ VCluster: 'a' }, { Node: 'a1' }, { Group: 'rack' }];

class RenderedSite extends Site {
  /** It lives as long as the journal, so its caches are tested too. */
  readonly #files = new BootFiles({ view: () => this.journal });

  constructor(rules: number | 'newest' = 'newest') {
    super({ rules });
    for (const [at, Node] of NODES.entries()) {
      this.move(Node, Node.charAt(0));
      this.append(aCommit({ Node }, { network: { eth0: `ip=10.0.0.${String(at + 1)}/24` } }));
    }
    this.change({
      groups: [
        { name: 'controllers', nodes: ['b1'], order: 0 },
        { name: 'rack', nodes: ['a1', 'b1'], order: 0 },
      ],
    });
  }

  get newest(): number {
    return this.journal.entryCount - 1;
  }

  itemOf(text: string): { value: string; spec: FileSpec } {
    return { value: this.store(text), spec: text.includes('{') ? LIQUID : {} };
  }

  /** Returns the file or its deletion in the node's archive, by `NODE PATH`. */
  rendered(): Record<string, unknown> {
    return Object.fromEntries(
      NODES.flatMap((Node) => {
        const files = this.#files.files(Node);
        return PATHS.map((path) => {
          const content = files.findLast((file) => file.path === path)?.content;
          return [
            `${Node} ${path}`,
            content instanceof Uint8Array ? Buffer.from(content).toString() : content,
          ];
        });
      }),
    );
  }
}

/** Each kind of scope with its nodes, and the scopes whose changes its rollback takes back. */
const KINDS: [string, EntryScope, readonly string[], readonly (Scope | typeof RACK)[]][] = [
  ['a node', A1, ['a1'], ['Global', A, RACK, A1]],
  ['a list of nodes', { Nodes: ['a1', 'b1'] }, ['a1', 'b1'], ['Global', A, RACK, A1]],
  ['a virtual cluster', A, ['a1', 'a2'], ['Global', A]],
  ['the global scope', 'Global', NODES, ['Global']],
];

test.each(KINDS)('a rollback of %s restores its files, and changes no others', (_, scope, nodes, scopes) => {
  const plain = fc.constantFrom(...scopes.flatMap((each) => (each === RACK ? [] : (each as Scope))));
  const path = fc.constantFrom(...PATHS);
  const text = fc.constantFrom(...TEMPLATES, 'plain');
  const parts = fc.uniqueArray(fc.tuple(fc.constantFrom(...scopes), text), {
    minLength: 1,
    maxLength: 2,
    selector: ([each]) => each,
  });
  const step = fc.oneof(
    // Narrower values hide global ones, so global changes must be the most frequent.
    { weight: 3, arbitrary: fc.record({ at: fc.constant<Scope>('Global'), path, text }) },
    fc.record({ at: plain, path, text }),
    fc.record({ at: plain, path, action: fc.constantFrom('Remove', 'Unset', 'Unset') }),
    fc.record({ path, parts }),
    fc.record({ at: plain, to: fc.nat() }),
    { weight: 3, arbitrary: fc.record({ to: fc.nat(), only: fc.option(path, { freq: 2 }) }) },
  );
  let restored = 0;
  const property = fc.property(fc.array(step, { minLength: 25, maxLength: 25 }), (steps) => {
    const site = new RenderedSite();
    const first = site.newest;
    const recorded = new Map<number, Record<string, unknown>>();
    for (const each of steps) {
      const before = site.rendered();
      recorded.set(site.newest, before);
      if ('parts' in each) {
        site.change({
          values: each.parts.map(([at, content]) => ({
            scope: at,
            state_delta: aDelta({ files: { [each.path]: site.itemOf(content) } }),
          })),
        });
      } else if ('path' in each) {
        const item = 'text' in each ? site.itemOf(each.text) : { action: each.action };
        site.append(aCommit(each.at, { files: { [each.path]: item } }));
      } else if ('at' in each) site.append(aRollback(each.at, first + (each.to % recorded.size)));
      else {
        const { only } = each;
        const target = first + (each.to % recorded.size);
        const state_delta = only === null ? null : aDelta({ files: { [only]: { action: 'Unset' } } });
        site.append(aRollback(scope, target, { state_delta }));
        const expected = { ...before };
        for (const key of nodes.flatMap((node) =>
          (only === null ? PATHS : [only]).map((file) => `${node} ${file}`),
        ))
          expected[key] = recorded.get(target)?.[key];
        expect(site.rendered()).toEqual(expected);
        if (!isDeepStrictEqual(before, expected)) restored += 1;
      }
    }
  });
  fc.assert(property, { numRuns: 12, unbiased: true });
  expect(restored).toBeGreaterThan(8);
});

test.each([A, A1])(
  'a template that an older release has kept for %o sees all nodes, but a copy does not',
  (scope) => {
    const site = new RenderedSite(12);
    const names = '{{ nodes | map: "name" | join }}';
    site.change({
      values: [{ scope: 'Global', state_delta: aDelta({ files: { '/f': site.itemOf(names) } }) }],
    });
    site.declare('Global', '/f', 'newer');
    site.append(aRollback(scope, site.newest - 1));
    expect(site.text('a1')).toBe('a1 a2 b1');
    site.declare(scope, '/f', names, LIQUID);
    expect(site.text('a1')).toBe('a1 a2');
  },
);

test('only a rollback to a withdrawn template shows more nodes than the scope sees now', () => {
  const site = new RenderedSite();
  site.declare('Global', '/f', '{{ nodes | json }}', LIQUID);
  const target = site.newest;
  const { review } = site.journal;
  site.declare('Global', '/f', '{{ nodes | json }} newer', LIQUID);
  expect(review.revivesListing(A, target, null)).toBe(false);
  site.declare('Global', '/f', 'withdrawn');
  expect([A, A1].map((scope) => review.revivesListing(scope, target, null))).toEqual([true, true]);
  expect(review.revivesListing(A, target, aDelta({ files: { '/other': { action: 'Unset' } } }))).toBe(false);
});
