/** The plan of a revert of adopted updates names the nodes that can have lost their previous packages. */
import { formatUpdates, UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import type { DeliveryOptions } from '@pact-journal/journal-state/internal/effect';
import { aCommit } from '@pact-journal/journal-state/testing';
import { expect, test } from 'vitest';
import { anInventory } from '../inventories.ts';
import { aSite } from '../site.ts';
import { DESCRIBE, entry, LAB, NOW, rollback, send, type Subject } from './requests.ts';

const ADOPTION = formatUpdates({
  adoptions: ['may'],
  versions: [{ system: 'debian-12-x64', name: 'ssl', version: '2', adoption: 'may' }],
});

test('the plan warns of a diskless node only if it reverts an adoption without a reboot', async () => {
  const site = await aSite({ nodes: ['n1', 'n2'], policy: { manage_packages: true } });
  await site.node('n1').requests.post('updates', JSON.stringify(anInventory({ imageLacks: 1 })));
  await site.node('n2').requests.post('updates', JSON.stringify(anInventory()));
  const warned = async (subject: Subject, options: DeliveryOptions) =>
    (await send(site, subject, options, DESCRIBE)).effect?.notes?.flatMap(({ nodes, text }) =>
      /^a diskless node .* add --reboot/u.test(text) ? nodes : [],
    );
  const before = site.state.entryCount - 1;
  const adoption = { files: { [UPDATES_PATH]: await site.store(ADOPTION) } };
  expect(await warned(entry(aCommit(LAB, adoption)), {})).toEqual([]);
  await site.submit(adoption, NOW);
  expect(await warned(rollback(before), {})).toEqual(['n1']);
  expect(await warned(rollback(before), NOW)).toEqual(['n1']);
  expect(await warned(rollback(before), { reboot: true, reboot_nodes: ['n2'] })).toEqual(['n1']);
  expect(await warned(rollback(before), { reboot: true })).toEqual([]);
});
