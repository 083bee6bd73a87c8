/** systemd-networkd passes name servers only to systemd-resolved. An image without a resolver gets a plain /etc/resolv.conf. */
import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { parseUnitFile } from '@pact-journal/host-capture/internal/readers';
import { parseItem, SEPARATOR, type Bundle } from '../../bundle/bundle.ts';
import type { NodeRecords } from '../../state/records.ts';
import { statOf } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';

const PATH = '/etc/resolv.conf';
const ID = 'file-resolver';

/** Adds that file to the bundle, unless the image, a service or a declaration provides it. */
export function withResolver(host: Host, bundle: Bundle, { records }: NodeRecords): Bundle {
  const isMissing =
    host.hasSystemd && statOf(PATH) === undefined && !existsSync('/run/NetworkManager/resolv.conf');
  if (!(isMissing || records.has(ID)) || bundle.items.some(({ args }) => args[0] === PATH)) return bundle;
  const links = bundle.items
    .filter(({ name, args }) => name.startsWith('network ') && args[0]?.endsWith('.network'))
    .map(({ name, args }) => ({
      name,
      file: parseUnitFile(bundle.contents.get(args[1] ?? '')?.toString() ?? ''),
    }));
  const valuesOf = (key: string): readonly string[] => [
    ...new Set(links.flatMap(({ file }) => file.all('Network', key))),
  ];
  const first = links.find(({ file }) => file.last('Network', 'DNS') !== '');
  if (first === undefined) return bundle;
  const lines = [
    '# Written by pact-node from the declared interfaces.',
    ...valuesOf('DNS').map((server) => `nameserver ${server}`),
    ...(valuesOf('Domains').length === 0 ? [] : [`search ${valuesOf('Domains').join(' ')}`]),
  ];
  const content = Buffer.from(`${lines.join('\n')}\n`);
  const sha256 = hash('sha256', content);
  const item = parseItem([ID, 'file', first.name, '', PATH, sha256, '644', '0:0', 'public'].join(SEPARATOR));
  return {
    ...bundle,
    items: [...bundle.items, item],
    contents: new Map(bundle.contents).set(sha256, content),
  };
}
