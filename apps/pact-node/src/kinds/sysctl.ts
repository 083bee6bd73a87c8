/** Sysctls. */
import { globSync } from 'node:fs';
import { SYSCTL, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import type { Bundle } from '../bundle/bundle.ts';
import { cached, type Scene } from '../scene.ts';
import { exists, readBytes, removeFile, statOf, writeFile } from '../system/files.ts';
import type { Host } from '../system/host.ts';
import { LATER, NEEDS_REBOOT, NotApplied, STAGES, unless, type ItemKind } from './kind.ts';
import { committedPaths } from './paths/archives.ts';
import { withSysctlsOfFiles } from './sysctl-files.ts';

interface Sysctl {
  readonly pattern: string;
  readonly value: string;
}

type Values = readonly (readonly [setting: string, value: string])[];

export interface SysctlOriginal {
  readonly setting: string;
  readonly value: string;
  /** The initramfs has seen the default of the kernel, before the files of the image took effect. */
  readonly isEarly: boolean;
  /** It was set by hand before its commit. */
  readonly isUnknown?: boolean;
  /** The settings that the kernel changes with it. */
  readonly coupled?: Values;
}

const MISSING = 'the kernel has no such setting';

const COUPLED: readonly (readonly [RegExp, ...string[]])[] = [
  [/^(vm\/dirty(?:_background)?|vm\/overcommit)_k?bytes$/u, '$1_ratio'],
  [/^(vm\/dirty(?:_background)?|vm\/overcommit)_ratio$/u, '$1_bytes', '$1_kbytes'],
  [
    /^(net\/ipv4)\/(?:ip_forward|conf\/all\/forwarding)$/u,
    '$1/conf/all/accept_redirects',
    '$1/conf/*/forwarding',
  ],
  [/^(net\/ipv6\/conf)\/all\/(forwarding|disable_ipv6)$/u, '$1/*/$2'],
];

const declaredSettings = cached(
  ({ items }: Bundle) =>
    new Set(SYSCTL.all(items).flatMap(({ pattern, value }) => (value === undefined ? [] : pattern))),
);

/** Returns undefined if the setting is missing, or can only be written. */
function valueOf({ root }: Host, setting: string): string | undefined {
  try {
    return readBytes(`${root}/proc/sys/${setting}`)
      .toString()
      .replace(/\n+$/u, '')
      .replaceAll(/[ \t\n]+/gu, ' ');
  } catch {
    return undefined;
  }
}

/** As in sysctl.d(5), a pattern leaves out the settings that are declared by their names. */
function valuesOf({ host, bundle }: Scene, { pattern, value }: Sysctl): Values {
  const cwd = `${host.root}/proc/sys`;
  const settings = /[*?[]/u.test(pattern)
    ? globSync(pattern, { cwd })
        .filter((setting) => !declaredSettings(bundle).has(setting))
        .sort()
    : [pattern];
  return settings
    .filter((setting) => statOf(`${cwd}/${setting}`)?.isFile())
    .map((setting) => [setting, valueOf(host, setting) ?? value]);
}

/** Returns false if the kernel refuses the value. */
function write({ root }: Host, setting: string, value: string): boolean {
  try {
    writeFile(`${root}/proc/sys/${setting}`, `${value}\n`);
    return true;
  } catch {
    return false;
  }
}

const printedForm = (value: string, values: Values): string =>
  [value, ...values.map((each) => each.join('\u001F'))].join('\n');

export const sysctlKind: ItemKind<
  Sysctl,
  { readonly values: Values; readonly printed: string | undefined },
  SysctlOriginal,
  ItemOf<typeof SYSCTL>
> = {
  format: SYSCTL,
  stage: STAGES.system,
  derive: withSysctlsOfFiles,
  // Ended sysctls get the values from the files of the image.
  async runJobs({ host }, jobs) {
    const prefixes = jobs.flatMap(({ verb, target }) => (verb === 'sysctl' ? `--prefix=/${target}` : []));
    const program = '/lib/systemd/systemd-sysctl';
    if (host.hasSystemd && prefixes.length > 0)
      await host.programs.run(exists(`${host.root}/usr${program}`) ? `/usr${program}` : program, prefixes);
  },
  declare: ({ pattern, value = '' }) => ({ pattern, value }),
  observer:
    (scene) =>
    (sysctl, { id }) => ({ values: valuesOf(scene, sysctl), printed: scene.state.records.get(id)?.printed }),
  fields: {
    pattern: (_, { values }) => unless(values.length > 0, MISSING),
    value(value, { values, printed }) {
      // If a setting has several numbers, a shorter value changes only the first ones.
      const other = values.find(([, present]) => !`${present} `.startsWith(`${value} `));
      return other && unless(printed === printedForm(value, values), `is ${other[1]}`);
    },
  },
  isComparable: (_, { value }) => value !== undefined,
  circumstances: ({ observed, scene: { host } }) => ({
    present: observed.values.map(([setting, value]) => [
      `sysctl ${setting}`,
      { setting, value, isEarly: host.isOffline },
    ]),
    ...(host.isOffline ? { obstacle: LATER } : {}),
  }),
  keep({ item, scene }, present, isAsDeclared) {
    const { setting } = present;
    const isUnknown = isAsDeclared && committedPaths(scene).has(`/proc/sys/${setting}`);
    if (isUnknown) writeFile(`${scene.host.run}/unknown-${item.id}`, '');
    const coupled = COUPLED.filter(([cause]) => cause.test(setting)).flatMap(([cause, ...others]) =>
      others.flatMap((other) => valuesOf(scene, { pattern: setting.replace(cause, other), value: '' })),
    );
    return { ...present, isUnknown, coupled };
  },
  put({ declared: { value }, observed: { values }, scene: { host } }) {
    if (values.length === 0) throw new Error(MISSING);
    if (!values.every(([setting]) => write(host, setting, value)))
      throw new Error(`the kernel refuses the value ${value}`);
  },
  printed: ({ declared, scene }) => printedForm(declared.value, valuesOf(scene, declared)),
  restore({ item, scene: { host, bundle } }, originals) {
    if (host.isOffline) return;
    const differs = (setting: string, value: string): boolean => (valueOf(host, setting) ?? value) !== value;
    // Only a boot or another manual change brings back what was there before a manual change.
    const mark = `${host.run}/unknown-${item.id}`;
    if (
      exists(mark) &&
      originals.some(({ setting, value }) => [value, item.value].includes(valueOf(host, setting)))
    )
      throw new NotApplied(NEEDS_REBOOT);
    removeFile(mark);
    const known = originals.filter(({ isUnknown }) => isUnknown !== true);
    for (const { setting, value, coupled = [] } of known) {
      if (differs(setting, value)) write(host, setting, value);
      for (const other of coupled)
        if (differs(...other) && !declaredSettings(bundle).has(other[0])) write(host, ...other);
    }
    if (known.some(({ setting, value }) => differs(setting, value))) throw new NotApplied(NEEDS_REBOOT);
  },
  // A file in sysctl.d can have taken the setting over.
  restoreJobs: ({ declared, observed }, originals) =>
    originals.length === 0 && observed.values.length > 0
      ? [`sysctl/${declared.pattern}`]
      : originals
          .filter(({ isEarly }) => isEarly)
          .flatMap(({ setting, coupled = [] }) => [setting, ...coupled.map(([other]) => other)])
          .map((setting) => `sysctl/${setting}`),
};
