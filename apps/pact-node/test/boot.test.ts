/** What the node concludes from the state of a boot, and from the menu of GRUB. */
import { expect, test } from 'vitest';
import { lookAtBoot } from '../src/follow/boot-guard.ts';
import { readBootLoader } from '../src/kinds/packages/boot-loader.ts';
import { modelHost } from './model-host.ts';

test.each([
  ['multi-user.target', '', '', 'starting'],
  ['multi-user.target', 'systemd.unit=multi-user.target', '', 'starting'],
  ['system-update.target', '', '', 'working'],
  ['update.service', '', 'system-update.target', 'working'],
  ['firmware.target', 'ro systemd.unit=firmware.target', '', 'working'],
  ['system-update.target', '', 'emergency.service', 'emergency'],
])('only a usual boot has a time limit: %s, "%s", "%s"', async (job, parameters, active, stage) => {
  const host = modelHost({ '/proc/cmdline': parameters }, (command) =>
    command.includes('list-jobs') ? `1 ${job} start waiting\n` : `${active} loaded active active\n`,
  );
  expect((await lookAtBoot(host)).stage).toBe(stage);
});

const MENU = `set default="\${saved_entry}"
menuentry 'Linux' {\n\tlinux /vmlinuz-6.2\n}
submenu 'Advanced' {
\tmenuentry 'New' {\n\t\tlinux /vmlinuz-6.2\n\t}
\tmenuentry 'Old' {\n\t\tlinux /vmlinuz-6.1\n\t}
}
menuentry 'Other' {\n\tlinux /vmlinuz-5.0\n}`;

test.each([
  ['0', '6.2'],
  ['1', undefined],
  ['1>1', '6.1'],
  ['Advanced>0', '6.2'],
  ['2', '5.0'],
  ['9', undefined],
])('saved_entry=%s starts the kernel %s', async (saved, next) => {
  const host = modelHost({ '/boot/grub/grub.cfg': MENU, '/boot/grub/grubenv': `saved_entry=${saved}\n` });
  expect(await readBootLoader(host)).toMatchObject({ next, selectsNoKernel: next === undefined });
});
