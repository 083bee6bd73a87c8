/** A file in sysctl.d sets sysctls through the unit that it restarts. That unit never sets one back, so the node keeps their originals. */
import { digestOf, FILE, SYSCTL } from '@pact-journal/boot-files/internal/protocol';
import { contentOf, type Bundle } from '../bundle/bundle.ts';
import type { Scene } from '../scene.ts';

const SETTERS = /^re\w+\/(?:systemd-sysctl|procps)\.service$/u;

/** In a name such as net/ipv4/conf/eth0.1/forwarding, a dot is no separator. */
export const settingOf = (key: string): string =>
  /^[^./]*\//u.test(key) ? key : key.replaceAll(/[./]/gu, (each) => (each === '.' ? '/' : '.'));

/** Adds an item without a value for each of these sysctls. */
export function withSysctlsOfFiles({ bundle }: Scene): Bundle {
  const keys = bundle.items
    .filter(({ type, jobs }) => type === FILE.type && jobs.some((job) => SETTERS.test(job)))
    .flatMap((item) => contentOf(bundle, item).split('\n'))
    .flatMap((line) => /^\s*-?(\w[\w./*-]*)\s*=/u.exec(line)?.[1] ?? [])
    .filter((key) => !settingOf(key).includes('..'));
  const items = [...new Set(keys)].map((key) =>
    SYSCTL.make(
      { id: `sysctl-file-${digestOf(key)}`, name: `kernel ${key}`, jobs: [] },
      { pattern: settingOf(key), value: undefined },
    ),
  );
  return items.length === 0 ? bundle : { ...bundle, items: [...bundle.items, ...items] };
}
