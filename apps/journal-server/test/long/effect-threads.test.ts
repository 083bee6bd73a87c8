/** Plans render their templates outside of the thread of Raft. */
import { renderedSteps } from '@pact-journal/boot-files/internal/translation';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { proposedEffect, runWithPauses } from '@pact-journal/journal/internal/member';
import { rendererFor } from '../../src/server/threads/renderer.ts';
import { hashOf, LIQUID, Site } from '../../../../packages/journal/test/effect/site.ts';

/** The threads that a large site has from the start. */
const threads = rendererFor({ nodeCount: 1_000 }, 'questions');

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

const LONG = '{% for n in (1..1100) %}{% assign last = n %}{% endfor %}';

it.each([
  ['{{ nodes | hostlist }}', '{% for n in nodes %}{{ n.name }}\n{% endfor %}'],
  ['old', `${LONG}{{ node.name | replace: "n10", "ten" }}`],
  ['old', `${LONG}{% if node.name == "n50" %}{{ variables.lacking }}{% endif %}{{ node.name }}`],
  ['old', '{% if %}'],
])('long templates have the same effect as without threads: %#', async (old, draft) => {
  const { here, inThreads } = planOf(60, old, draft);
  const before = renderedSteps();
  const effect = await inThreads({ renderer: () => threads });
  expect(renderedSteps()).toBe(before);
  expect(effect.node_count).toBe(60);
  expect(effect).toEqual(here());
});

it('a short template takes only its first run to a thread', async () => {
  const { here, inThreads } = planOf(60, '{{ node.name }}', '{{ node.name }} of {{ nodes | size }}');
  const thread = vi.fn(threads);
  expect(await inThreads({ renderer: () => thread })).toEqual(here());
  expect(thread).toHaveBeenCalledTimes(2);
});

it('plans at the same time each send their list of nodes once', async () => {
  const plans = [1, 2, 3].map((at) => planOf(20, 'old', `${LONG}{{ node.name }} ${at} {{ nodes | size }}`));
  const lists = vi.spyOn(MessagePort.prototype, 'postMessage');
  onTestFinished(() => lists.mockRestore());
  await Promise.all(plans.map(({ inThreads }) => inThreads({ renderer: () => threads })));
  expect(lists.mock.calls.filter(([answers]) => String(answers).includes('"n1","n2"'))).toHaveLength(3);
});

it('a plan fails if its thread does', async () => {
  const thread = vi.fn().mockRejectedValue(new Error('out of memory'));
  await expect(planOf(3, 'a', 'b').inThreads({ renderer: () => thread })).rejects.toThrow('out of memory');
});
