/** The hostname and the kernel command line. */
import { COMMAND_LINE, HOSTNAME, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { readText, writeFile } from '../system/files.ts';
import { mustRun } from '../system/programs.ts';
import { NEEDS_REBOOT, NotApplied, STAGES, unless, type ItemKind } from './kind.ts';

const SETTING = '/proc/sys/kernel/hostname';

export const hostnameKind: ItemKind<{ readonly name: string }, string, never, ItemOf<typeof HOSTNAME>> = {
  format: HOSTNAME,
  stage: STAGES.system,
  declare: (item) => ({ name: item.hostname }),
  observer:
    ({ host }) =>
    () =>
      readText(host.root + SETTING)?.replace(/\n$/u, '') ?? host.kernel.hostname(),
  isComparable: ({ host }) => host.isLive,
  fields: { name: (name, present) => unless(name === present, 'changed on the node') },
  async put({ declared: { name }, scene: { host } }) {
    if (!host.isBooting) throw new NotApplied(NEEDS_REBOOT);
    // In a container, /proc/sys is read-only.
    if (host.programs.has('hostname')) await mustRun(host, 'hostname', ['--', name]);
    else writeFile(host.root + SETTING, `${name}\n`);
  },
};

export const commandLineKind: ItemKind<
  { readonly words: string },
  string,
  never,
  ItemOf<typeof COMMAND_LINE>
> = {
  format: COMMAND_LINE,
  stage: STAGES.system,
  declare: ({ parameters }) => ({ words: ` ${parameters} ` }),
  observer:
    ({ host }) =>
    () =>
      ` ${readText(`${host.root}/proc/cmdline`)?.trim() ?? ''} `,
  isComparable: ({ host }) => host.isLive,
  fields: { words: (words, present) => unless(present.includes(words), NEEDS_REBOOT) },
  put() {
    throw new NotApplied(NEEDS_REBOOT);
  },
  restore({ declared, observed, scene }) {
    if (scene.host.isLive && observed.includes(declared.words)) throw new NotApplied(NEEDS_REBOOT);
  },
};
