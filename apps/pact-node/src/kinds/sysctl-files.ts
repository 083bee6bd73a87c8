/** A file in sysctl.d sets sysctls through the unit that it restarts. That unit never sets one back, so the node keeps their originals. */
import { parseItem, SEPARATOR, type Bundle } from '../bundle/bundle.ts';
import { digestOf } from '../state/records.ts';

const SETTERS = /^re\w+\/(?:systemd-sysctl|procps)\.service$/u;

/** In a name such as net/ipv4/conf/eth0.1/forwarding, a dot is no separator. */
export const settingOf = (key: string): string =>
  /^[^./]*\//u.test(key) ? key : key.replaceAll(/[./]/gu, (each) => (each === '.' ? '/' : '.'));

/** Adds an item without a value for each of these sysctls. */
export function withSysctlsOfFiles(bundle: Bundle): Bundle {
  const keys = bundle.items
    .filter(({ type, jobs }) => type === 'file' && jobs.some((job) => SETTERS.test(job)))
    .flatMap(
      ({ args }) =>
        bundle.contents
          .get(args[1] ?? '')
          ?.toString()
          .split('\n') ?? [],
    )
    .flatMap((line) => /^\s*-?(\w[\w./*-]*)\s*=/u.exec(line)?.[1] ?? [])
    .filter((key) => !settingOf(key).includes('..'));
  const items = [...new Set(keys)].map((key) =>
    parseItem(
      [`sysctl-file-${digestOf(key)}`, 'sysctl', `kernel ${key}`, '', settingOf(key)].join(SEPARATOR),
    ),
  );
  return items.length === 0 ? bundle : { ...bundle, items: [...bundle.items, ...items] };
}
