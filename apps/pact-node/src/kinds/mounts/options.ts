/** Compares declared mount options with those that the kernel prints. It omits defaults, and has its own spellings. */
import type { Mounted } from './mount-table.ts';

/** The kernel prints these for every file system if they are on. The values turn them off. */
const FLAGS: ReadonlyMap<string, string> = new Map([
  ['nosuid', 'suid'],
  ['nodev', 'dev'],
  ['noexec', 'exec'],
  ['noatime', 'atime'],
  ['nodiratime', 'diratime'],
  ['nosymfollow', 'symfollow'],
  ['sync', 'async'],
  ['lazytime', 'nolazytime'],
]);

const ALTERNATIVES = [
  ['ro', 'rw'],
  ['sync', 'async'],
  ['hard', 'soft', 'softerr'],
  ['flock', 'localflock', 'noflock'],
  ['noatime', 'relatime', 'strictatime'],
];

const SPELLINGS: readonly (readonly [RegExp, string])[] = [
  [/^nfsvers=/u, 'vers='],
  [/^(tcp|udp|rdma)$/u, 'proto=$1'],
  [/^proto=(\w+)6$/u, 'proto=$1'],
  [/^hidepid=off$/u, 'hidepid=0'],
  [/^hidepid=noaccess$/u, 'hidepid=1'],
  [/^hidepid=invisible$/u, 'hidepid=2'],
  [/^hidepid=ptraceable$/u, 'hidepid=4'],
];

const DEFAULTS: Readonly<Record<string, readonly string[]>> = {
  tmpfs: ['size=50%', 'mode=1777', 'uid=0', 'gid=0'],
  proc: ['hidepid=0', 'gid=0'],
};

/** The kernel rounds sizes up to whole pages. */
const PAGE_BYTES_MAX = 65_536;

const spelled = (option: string): string =>
  SPELLINGS.reduce((text, [from, to]) => text.replace(from, to), option);
const nameOf = (option: string): string => option.split('=', 1).join();
const valueIn = (options: readonly string[], name: string): string | undefined =>
  options.find((option) => option.startsWith(`${name}=`))?.slice(name.length + 1);

const contradicts = (a: string, b: string): boolean =>
  a === `no${b}` ||
  b === `no${a}` ||
  (a !== b && ALTERNATIVES.some((each) => each.includes(a) && each.includes(b)));

/** Returns NaN for a word. */
function amountOf(text: string, memoryBytes: number): number {
  const [, digits, unit = ''] = /^(\d+)([kmgtp%]?)$/u.exec(text.toLowerCase()) ?? [];
  return Number(digits) * (unit === '%' ? memoryBytes / 100 : 1024 ** ' kmgtp'.indexOf(unit));
}

function isSameValue(
  { type, memoryBytes }: Mounted,
  name: string,
  declared: string,
  present: string,
): boolean {
  // A server chooses among several, and completes a version.
  if (
    declared.split(':').includes(present) ||
    [`${declared}.`, `${declared}:`].some((start) => present.startsWith(start))
  )
    return true;
  const [wanted, found] = [amountOf(declared, memoryBytes), amountOf(present, memoryBytes)];
  if (Number.isNaN(wanted) || Number.isNaN(found))
    return (
      declared.toLowerCase() === present.toLowerCase() ||
      /^(?:[ug]id|mpol|\w*context)$/u.test(name) ||
      declared === 'default'
    );
  if (/^[rw]size$/u.test(name)) return found <= wanted;
  if (name !== 'size') return wanted === found;
  // Other file systems round to huge pages. The kernel frees memory after the first mounts.
  return (
    type !== 'tmpfs' ||
    Math.abs(wanted - found) < (`${declared}${present}`.includes('%') ? wanted / 20 : PAGE_BYTES_MAX)
  );
}

/** Returns the declared options that are not in effect. An option that the kernel never prints cannot be among them. */
export function missingOptions(
  declared: readonly string[],
  mounted: Mounted,
  isRemount = false,
): readonly string[] {
  const { type, options } = mounted;
  const present = [...options.map(spelled), ...(DEFAULTS[type] ?? [])];
  return declared.filter((written, at) => {
    const option = spelled(written);
    const name = nameOf(option);
    if (
      declared
        .slice(at + 1)
        .map(spelled)
        .some((later) => nameOf(later) === name || contradicts(later, option))
    )
      return false;
    // The kernel prints nothing for strictatime.
    if (option === 'relatime' && isRemount) return !present.includes(option);
    if (name === option)
      return FLAGS.has(option)
        ? !present.includes(option)
        : present.some((each) => contradicts(each, option));
    const value = valueIn(present, name);
    return value !== undefined && !isSameValue(mounted, name, option.slice(name.length + 1), value);
  });
}

/** Returns the options that turn a mount back into an earlier state of it. */
export function optionsBack(former: readonly string[], mounted: Mounted): readonly string[] {
  const defaults = (DEFAULTS[mounted.type] ?? []).filter(
    (option) => valueIn(former, nameOf(option)) === undefined,
  );
  const off = [...FLAGS].flatMap(([on, opposite]) => (former.includes(on) ? [] : opposite));
  const atime = former.includes('noatime') || former.includes('relatime') ? [] : ['strictatime'];
  return missingOptions([...off, ...atime, ...defaults, ...former], mounted);
}

/** Only systemd and mount(8) read these. */
const FOR_USER_SPACE = /^(?:defaults|(?:no)?fail|_netdev|x-(?:systemd|pact)\..*)$/u;
/** A remount can change these values. tmpfs ignores a new mode or owner. */
const ADJUSTABLE: Readonly<Record<string, readonly string[]>> = { tmpfs: ['size'], proc: ['hidepid', 'gid'] };

/** Returns true for a flag of one mount. Other options belong to the file system. */
export const isPerMount = (option: string): boolean =>
  /^(?:r[ow]|(?:no)?(?:suid|dev|exec|(?:dir|rel|strict)?atime|symfollow))$/u.test(option);

/** Returns the options that cancel one in a remount, or undefined if a remount cannot change it. */
function resetOf(option: string, type: string): readonly string[] | undefined {
  if (option === 'noatime' || option === 'strictatime') return ['atime', 'relatime'];
  const opposite = FLAGS.get(option);
  if (opposite !== undefined) return [opposite];
  if (['ro', 'rw', 'relatime', ...FLAGS.values()].includes(option)) return [];
  return ADJUSTABLE[type]?.includes(nameOf(option)) === true
    ? DEFAULTS[type]?.filter((each) => nameOf(each) === nameOf(option))
    : undefined;
}

/**
 * Returns the options of a remount that leads from one declaration to another, or undefined if that needs a new mount.
 * An `inherited` flag stays when it is no longer declared.
 */
export function remountOptions(
  former: readonly string[],
  wanted: readonly string[],
  type: string,
  inherited: readonly string[],
): readonly string[] | undefined {
  const canChange = (option: string): boolean => resetOf(option, type) !== undefined;
  const dropped = former.filter((option) => !wanted.includes(option));
  const added = wanted.filter((option) => !former.includes(option));
  if (![...dropped, ...added].every((option) => canChange(option) || FOR_USER_SPACE.test(option)))
    return undefined;
  const resets = dropped.flatMap((option) =>
    inherited.includes(option)
      ? []
      : [...(resetOf(option, type) ?? []), ...inherited.filter((flag) => FLAGS.get(flag) === option)],
  );
  return [
    ...resets.filter((reset) => !wanted.some((option) => contradicts(option, reset))),
    ...wanted.filter(canChange),
  ];
}
