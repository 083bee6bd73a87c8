/** Interfaces. Their files are separate items. A change could cut the node off, so it needs a reboot. */
import { INTERFACE, type ItemOf } from '@pact-journal/boot-files/internal/protocol';
import { networkOf } from '@pact-journal/boot-files/internal/translation';
import type { Bundle } from '../../bundle/bundle.ts';
import { cached, type Scene } from '../../scene.ts';
import type { Host } from '../../system/host.ts';
import { isRunning, showUnits } from '../../units/systemd.ts';
import { declarationsIn } from '../declarations.ts';
import { LATER, NEEDS_REBOOT, NotApplied, STAGES, unless, type ItemKind } from '../kind.ts';
import { readNetwork, type NetworkFacts } from './devices.ts';
import { linkDifference, type DeclaredLink } from './fields.ts';
import { withResolver } from './resolver.ts';

interface InterfaceFacts {
  readonly isInEffect: boolean;
  readonly links: readonly DeclaredLink[];
  readonly network: NetworkFacts | undefined;
}

const linksIn = cached((bundle: Bundle) => networkOf(declarationsIn(bundle).network).links);

/** For an interface whose generated file is replaced by a declared one. */
function linkOfLine({
  device,
  macAddress = '',
  mtu = '',
  addresses,
  isOptional,
}: ItemOf<typeof INTERFACE>): DeclaredLink | undefined {
  const attributes = [
    `type=ethernet macaddress=${macAddress} mtu=${mtu} ip=none`,
    ...addresses.map((address) => `ip=${address}`),
    isOptional ? (addresses.length === 0 ? 'activation-mode=manual' : 'optional=yes') : '',
  ];
  return networkOf(new Map([[device, { value: attributes.join(' ') }]])).links[0];
}

const isComparable = ({ host }: Scene): boolean => host.isLive && host.programs.has('ip');

/** Makes the network service read its files, and activates a profile of NetworkManager. */
async function reloadNetwork(host: Host, profile?: string): Promise<void> {
  const unit = await showUnits(host, ['systemd-networkd.service', 'NetworkManager.service']);
  if (isRunning(unit('systemd-networkd.service'))) await host.programs.run('networkctl', ['reload']);
  if (!isRunning(unit('NetworkManager.service'))) return;
  await host.programs.run('nmcli', ['connection', 'reload']);
  if (profile !== undefined) await host.programs.run('nmcli', ['--wait', '10', 'connection', 'up', profile]);
}

export const interfaceKind: ItemKind<
  { readonly files: string | undefined; readonly link: DeclaredLink | undefined },
  InterfaceFacts,
  never,
  ItemOf<typeof INTERFACE>
> = {
  format: INTERFACE,
  stage: STAGES.system,
  derive: withResolver,
  async runJobs({ host }, jobs) {
    if (host.hasSystemd && jobs.some(({ verb, target }) => verb === 'system' && target === 'network'))
      await reloadNetwork(host);
  },
  declare: (item, { bundle }) => ({
    files: item.files,
    link: linksIn(bundle).find(({ name }) => name === item.device) ?? linkOfLine(item),
  }),
  async observer(scene) {
    const { host, bundle, inEffect } = scene;
    const network = isComparable(scene) ? await readNetwork(host) : undefined;
    return (_, item) => ({
      isInEffect: host.isBooting ? inEffect.has(item) : inEffect.accepts(item),
      links: linksIn(bundle),
      network,
    });
  },
  isComparable,
  fields: {
    files: (_, { isInEffect }) => unless(isInEffect, NEEDS_REBOOT),
    link: (link, { links, network }) => link && network && linkDifference(link, links, network),
  },
  circumstances: ({ scene }) => (scene.host.isOffline ? { obstacle: LATER } : {}),
  async put({ item, declared: { link }, observed: { links }, scene: { host, inEffect, isRescue } }) {
    const activates = host.hasSystemd && (host.isBooting || isRescue);
    if (activates) {
      inEffect.add(item);
      await reloadNetwork(
        host,
        item.addresses.length === 0 && item.isOptional ? undefined : `pact-${item.device}`,
      );
    }
    if (!inEffect.has(item)) throw new NotApplied(NEEDS_REBOOT);
    for (let pauses = activates ? 20 : 0; ; pauses--) {
      const network = await readNetwork(host);
      const difference = link && linkDifference(link, links, network);
      if (link === undefined || difference === undefined) return;
      // An image without a resolver must not delay each boot.
      const lacksOnlyResolver =
        linkDifference({ ...link, dns: [], search: [] }, links, network) === undefined;
      if (pauses <= (lacksOnlyResolver ? 16 : 0)) throw new NotApplied(difference);
      await host.clock.sleep(0.25);
    }
  },
  accept: ({ item, scene }) => scene.inEffect.add(item),
  restore({ item, scene: { host, inEffect, isRescue } }) {
    if (host.isLive && inEffect.hasAny(item) && !isRescue) throw new NotApplied(NEEDS_REBOOT);
    inEffect.delete(item);
  },
  restoreJobs: ({ scene }) => (scene.isRescue ? ['system/network'] : []),
};
