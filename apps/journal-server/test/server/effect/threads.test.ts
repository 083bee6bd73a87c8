/** Plans render their templates outside of the thread of Raft. */
import { renderedSteps } from '@pact-journal/boot-files/internal/translation';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, it, vi } from 'vitest';
import { proposedEffect } from '../../../src/server/effect/describe.ts';
import { runWithPauses } from '../../../src/server/rpc/pages.ts';
import { rendererFor } from '../../../src/server/threads/renderer.ts';
import { hashOf, LIQUID, Site } from './site.ts';

function planOf(nodes: number, old: string, draft: string) {
  const site = new Site();
  for (let at = 1; at <= nodes; at += 1) site.assign(`n${at}`, 'all');
  const commit = (value: string) =>
    aCommit({ VCluster: 'all' }, { files: { '/etc/list': { value, spec: LIQUID } } });
  site.append(commit(site.store(old)));
  const contents = new Map([[hashOf(draft), { content: Buffer.from(draft), secret: false }]]);
  const change = commit(hashOf(draft));
  const renderer = () => rendererFor(site.journal, 'questions');
  return {
    site,
    here: () => site.proposed(change, contents),
    inThreads: (reader = {}) =>
      runWithPauses(proposedEffect({ ...site.reader, renderer, ...reader }, [change], contents)),
  };
}

it('a small site uses threads as soon as its templates have taken as long as their start', async () => {
  const { site, here, inThreads } = planOf(3, 'old', '{{ node.name }}{% for n in (1..30000) %}.{% endfor %}');
  expect(rendererFor(site.journal)).toBeUndefined();
  expect(await inThreads()).toMatchObject({ nodes: 'n[1-3]' });
  const withThreads = renderedSteps();
  here();
  const withoutThreads = renderedSteps() - withThreads;
  expect(withoutThreads / withThreads).toBeCloseTo(3);
});

it.each([
  ['{{ nodes | hostlist }}', '{% for n in nodes %}{{ n.name }}\n{% endfor %}'],
  ['{{ node.name }}', '{{ node.name | replace: "n10", "ten" }}'],
  ['{{ node.name }}', '{% if node.name == "n500" %}{{ variables.lacking }}{% endif %}{{ node.name }}'],
  ['{{ node.name }}', '{% if %}'],
  ['{{ node.name }}', '{{ node.name }}'.repeat(60_000)],
])('the effect is the same as without threads: %#', async (old, draft) => {
  const { here, inThreads } = planOf(1_000, old, draft);
  const before = renderedSteps();
  const effect = await inThreads();
  expect(renderedSteps()).toBe(before);
  expect(effect.node_count).toBeGreaterThan(0);
  expect(effect).toEqual(here());
});

it('a plan fails if its thread does', async () => {
  const thread = vi.fn().mockRejectedValue(new Error('out of memory'));
  await expect(planOf(3, 'a', 'b').inThreads({ renderer: () => thread })).rejects.toThrow('out of memory');
});
