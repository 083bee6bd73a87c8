/** The hostname and the kernel command line. */
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { readText } from '@pact-journal/host-capture/internal/readers';
import { hasProgram, mustRun } from '../system/programs.ts';
import { NEEDS_REBOOT, NotApplied, unless, type ItemKind } from './kind.ts';

/** Argument: the name. */
export const hostnameKind: ItemKind<{ readonly name: string }, string> = {
  declare: ({ args: [name = ''] }) => ({ name }),
  observer: () => () => hostname(),
  isComparable: ({ host }) => host.isLive,
  fields: { name: (name, present) => unless(name === present, 'changed on the node') },
  async put({ declared: { name }, scene }) {
    if (!scene.host.isBooting) throw new NotApplied(NEEDS_REBOOT);
    // In a container, /proc/sys is read-only.
    if (hasProgram('hostname')) await mustRun('hostname', ['--', name]);
    else writeFileSync('/proc/sys/kernel/hostname', `${name}\n`);
  },
};

/** Argument: the parameters. */
export const commandLineKind: ItemKind<{ readonly words: string }, string> = {
  declare: ({ args: [words = ''] }) => ({ words: ` ${words} ` }),
  observer: () => () => ` ${readText('/proc/cmdline')?.trim() ?? ''} `,
  isComparable: ({ host }) => host.isLive,
  fields: { words: (words, present) => unless(present.includes(words), NEEDS_REBOOT) },
  put() {
    throw new NotApplied(NEEDS_REBOOT);
  },
  restore({ declared, observed, scene }) {
    if (scene.host.isLive && observed.includes(declared.words)) throw new NotApplied(NEEDS_REBOOT);
  },
};
