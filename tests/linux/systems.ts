/** The systems of `pnpm test:long linux`, and what runs on each. */

const IMAGES = ['accounts', 'packages', 'update', 'keys'];
export const UNDO: Readonly<Record<string, readonly string[]>> = {
  undo: [`--only=${Array.from({ length: 16 }, (_, at) => at + 1).join()}`],
  'undo-packages': ['--changes=8', '--topics=packages,accounts,commands'],
  upgrade: ['--changes=1', '--upgrade'],
};
const ALL = [...IMAGES, ...Object.keys(UNDO)];
/** The parts that run on each system. Except for `takeover` and those in `UNDO`, they begin the names of test files. */
export const SYSTEMS: Readonly<Record<string, readonly string[]>> = {
  bullseye: ALL,
  bookworm: ALL,
  'bookworm+selinux': ALL,
  sid: [...ALL, 'firewall', 'takeover'],
  'sid+dnf': Object.keys(UNDO),
  'sid+zypper': ['undo-packages'],
};
