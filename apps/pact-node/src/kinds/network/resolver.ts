/** systemd-networkd passes name servers only to systemd-resolved. An image without a resolver gets a plain /etc/resolv.conf. */
import { FILE, isOfKind } from '@pact-journal/boot-files/internal/protocol';
import { parseUnitFile } from '@pact-journal/host-capture/internal/readers';
import { contentOf, type Bundle } from '../../bundle/bundle.ts';
import { openFile } from '../../bundle/derived.ts';
import type { Scene } from '../../scene.ts';
import { exists, statOf } from '../../system/files.ts';

const PATH = '/etc/resolv.conf';
const ID = 'file-resolver';

/** Adds that file to the bundle, unless the image, a service or a declaration provides it. */
export function withResolver({ host, bundle, state: { records } }: Scene): Bundle {
  const isMissing =
    host.hasSystemd &&
    statOf(host.root + PATH) === undefined &&
    !exists(`${host.root}/run/NetworkManager/resolv.conf`);
  if (!(isMissing || records.has(ID)) || bundle.items.some(({ key }) => key === PATH)) return bundle;
  const links = bundle.items
    .filter(({ name, key }) => isOfKind(name, 'network') && key.endsWith('.network'))
    .map((item) => ({ name: item.name, file: parseUnitFile(contentOf(bundle, item)) }));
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
  const item = FILE.make({ id: ID, name: first.name, jobs: [] }, openFile(PATH, content));
  return {
    ...bundle,
    items: [...bundle.items, item],
    contents: new Map(bundle.contents).set(item.sha256, content),
  };
}
