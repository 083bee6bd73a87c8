import type { JournalState } from '@pact-journal/journal-state';
import { restoreFrom } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { collect } from '../../src/loki/batch.ts';
import type { ChangeFields } from '../../src/loki/change-fields.ts';
import { START } from '../../src/loki/line.ts';
import {
  journal,
  newest,
  pact,
  startJournal,
} from '../../../../packages/journal-cli/test/intent/requests.ts';
import { apply, finish } from '../../../../packages/journal-cli/test/outcomes/site.ts';

type Line = ChangeFields & { readonly entry_type: string };

async function linesOf(state: JournalState, lineSizeBytesMax = Infinity): Promise<readonly Line[]> {
  const limits = {
    clusterId: 'c',
    batchSizeBytesMax: Infinity,
    entriesMax: 999,
    oldestNs: 0n,
    until: 999,
    isLate: false,
  };
  const { entries } = await collect(() => state, { ...START, next: 5 }, { ...limits, lineSizeBytesMax });
  return entries.map(({ line }) => JSON.parse(line) as Line);
}

test('Loki gets one event per outcome, whichever member sends it, when, and in which length', async () => {
  await startJournal();
  await pact('set kernel vm.a 2 --vcluster a -m good');
  const early = await linesOf(journal.state);
  await finish('complete');
  await pact('set kernel vm.a 3 --vcluster a -m bad');
  const bad = await finish('undo');
  await pact(`rollout acknowledge ${bad}`);
  await pact('set kernel vm.a 4 --vcluster a -m older');
  await pact('set kernel vm.a 5 --vcluster a -m newer');
  await pact('rollout abort');
  await pact(`set kernel vm.a 6 --vcluster a --ttl 1h --now -m ${'x'.repeat(400)}`);
  await journal.pass(61);
  await apply('[vclusters.b]\nkernel.vm.b = 1\npolicy.two_person_approval = true', '--now -m protect');
  await pact('set kernel vm.b 2 --vcluster b -m unwanted');
  await pact(`policy deny ${newest()} --author other`);
  await pact('set kernel vm.b 3 --vcluster b -m wanted');
  await pact(`policy approve ${newest()} --author other`);
  await pact('set kernel vm.b 4 --vcluster b -m forgotten');
  await journal.pass(8 * 24 * 60);

  const whole = await linesOf(journal.state);
  expect(whole.slice(0, early.length)).toEqual(early);
  expect(await linesOf(restoreFrom(journal.state.snapshot()))).toEqual(whole);
  const [first] = journal.state.entries({ entry_types: ['PendingApproval'] });
  for (const lines of [whole, await linesOf(journal.state, 0)]) {
    const events = lines.filter(({ outcome }) => outcome);
    expect(events.map(({ change_message, outcome }) => `${outcome} ${change_message}`)).toEqual([
      ...['committed good', 'reverted bad', 'replaced older', 'aborted newer'],
      ...[`committed ${'x'.repeat(300)}`, `ended ${'x'.repeat(300)}`],
      ...['committed protect', 'denied unwanted', 'committed wanted', 'expired forgotten'],
    ]);
    expect(new Set(events.map(({ change_author }) => change_author))).toEqual(
      new Set([first?.author.principal]),
    );
    expect(lines.filter(({ change_id }) => change_id === bad).map(({ step }) => step)).toEqual([
      'start',
      'wave',
      'pass',
      'undo',
      'acknowledge',
    ]);
    expect(lines.filter(({ entry_type, step }) => entry_type === 'PolicyUpdate' && !step)).toMatchObject([
      { change_id: events[6]?.change_id },
    ]);
  }
});
