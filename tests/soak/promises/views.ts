/** Reads what a node receives from its boot archive. */
import { FILES } from '../names.ts';

/** The items by `KIND KEY`. Files that the journal derives from other items have the kind `derived`. */
export type View = ReadonlyMap<string, { readonly text: string; readonly mode: number }>;
export type Views = ReadonlyMap<string, View>;

export function viewOf(tar: Buffer): View {
  const view = new Map<string, { text: string; mode: number }>();
  for (let at = 0; (tar[at] ?? 0) !== 0;) {
    const field = (from: number, bytes: number): string =>
      tar.toString('latin1', at + from, at + from + bytes).split('\0')[0] ?? '';
    const [path, mode, size] = [`/${field(0, 100)}`, parseInt(field(100, 8), 8), parseInt(field(124, 12), 8)];
    const text = tar.toString('latin1', at + 512, at + 512 + size) + field(157, 100);
    at += 512 + Math.ceil(size / 512) * 512;
    if (path.startsWith(`${FILES}/`)) view.set(`files ${path}`, { text, mode });
    else if (path === '/etc/sysctl.d/90-pact.conf')
      for (const [, key = '', value = ''] of text.matchAll(/^-?(\S+) = (.*)$/gmu))
        view.set(`kernel ${key}`, { text: value, mode });
    else if (path.endsWith('-eth0.network')) view.set('network eth0', { text, mode });
    else if (!path.startsWith('/etc/pact/')) view.set(`derived ${path}`, { text, mode });
  }
  return view;
}

export function changedKeys(before: View = new Map(), after: View = new Map()): readonly string[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter(
      (key) =>
        before.get(key)?.text !== after.get(key)?.text || before.get(key)?.mode !== after.get(key)?.mode,
    )
    .sort();
}
