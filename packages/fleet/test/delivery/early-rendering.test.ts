import { hash } from 'node:crypto';
import { BootFiles } from '@pact-journal/boot-files';
import { templatesOf } from '@pact-journal/boot-files/internal/translation';
import { aCommit, anIdentity, JournalFixture } from '@pact-journal/journal-state/testing';
import { expect, it, onTestFinished } from 'vitest';
import { EarlyRendering } from '../../src/delivery/early-rendering.ts';
import { SimulatedTimers } from '../../src/testing/simulated-timers.ts';

const HOSTS = '{% for n in nodes %}{{ n.name }} {% endfor %}';
const ITEM = {
  value: `sha256:${hash('sha256', HOSTS)}`,
  spec: { syntax: 'liquid', template: true },
} as const;

it('renders the list of nodes after a start and after a change, before any node asks', async () => {
  const site = new JournalFixture();
  const journal = (): JournalFixture['journal'] => site.journal;
  site.try({ type: 'StoreContent', author: anIdentity(), data: btoa(HOSTS) });
  for (const name of 'abcde') site.assign(name, name);
  for (const name of ['n1', 'n2']) site.assign(name, 'large');
  site.append(aCommit({ VCluster: 'large' }, { files: { '/etc/hosts': ITEM } }));
  const isRendered = (): boolean =>
    templatesOf(journal()).preparation('n2', '/etc/hosts', ITEM) === undefined;
  const files = new BootFiles({ view: journal });
  await files.prepareWhile('n2', () => false);
  expect(isRendered()).toBe(false);

  const errors: unknown[] = [];
  const timers = new SimulatedTimers();
  const early = new EarlyRendering({ journal, files, timers, onError: (error) => errors.push(error) });
  onTestFinished(() => early.close());
  await timers.advance(1_000);
  await expect.poll(isRendered).toBe(true);
  site.assign('n3', 'large');
  early.changed();
  expect(isRendered()).toBe(false);
  await timers.advance(1_000);
  await expect.poll(isRendered).toBe(true);
  expect(Buffer.concat(await files.archive('n2').read('tar')).includes('n1 n2 n3 ')).toBe(true);
  expect(errors).toEqual([]);
});
