/** What the help says about each kind. Every command loads this, so it imports no other package. */
import type { SiteKind } from '@pact-journal/journal-state/internal/effect';
import type { Command } from 'commander';

type Row = readonly [key: string, value: string | undefined, exampleKey: string, exampleValue: string];

// prettier-ignore
export const KIND_WORDS: Readonly<Record<SiteKind, Row>> = {
  variables: ['the name of a variable', 'its text, or JSON with --syntax json', 'ntp_server', 'ntp1'],
  users: ['the name of a user', undefined, 'ada', '--uid 2001 --groups ops'],
  unix_groups: ['the name of a Unix group', undefined, 'ops', '--gid 2000'],
  mounts: ['the mount point', 'the source', '/home', 'nfs1:/home --type nfs'],
  files: ['the path of a file', 'the hash of a stored content', '/etc/motd', '--from motd.txt'],
  network: ['the name of an interface', 'its attributes', 'ib0', 'mtu=4092'],
  services: ['the name of a unit', 'enabled, disabled or masked', 'chronyd', 'enabled'],
  kernel: ['the name of a kernel setting', 'its value', 'vm.swappiness', '10'],
  packages: ['the name of a package', 'its version (default: any)', 'jq', '1.6'],
  gpu: ['the index of a GPU', 'its state', '0', 'healthy'],
};

export const takesKind = (command: Command): boolean => command.registeredArguments[0]?.name() === 'kind';

/** Returns the kind in a command line such as `set users --help`. */
export const typedKind = (command: Command): SiteKind | undefined =>
  takesKind(command)
    ? (Object.keys(KIND_WORDS) as SiteKind[]).find((kind) => kind === command.args[0]?.toLowerCase())
    : undefined;
