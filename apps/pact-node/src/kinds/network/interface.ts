/**
 * Interfaces. Their files are separate items. A change could cut the node off, so it needs a reboot.
 *
 * Arguments: the name, the MAC address or `-`, the MTU or `-`, the addresses or `-`, `required` or `optional`, and a digest of the files.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { networkOf } from '@pact-journal/boot-files/internal/translation';
import type { Bundle, BundleItem } from '../../bundle/bundle.ts';
import { hasProgram, runProgram } from '../../system/programs.ts';
import { isRunning, showUnits } from '../../units/systemd.ts';
import { declarationsIn } from '../declarations.ts';
import { cached, LATER, NEEDS_REBOOT, NotApplied, unless, type ItemKind, type Scene } from '../kind.ts';
import { readNetwork, type NetworkFacts } from './devices.ts';
import { linkDifference, type DeclaredLink } from './fields.ts';

interface InterfaceFacts {
  readonly isInEffect: boolean;
  readonly links: readonly DeclaredLink[];
  readonly network: NetworkFacts | undefined;
}

const linksIn = cached((bundle: Bundle) => networkOf(declarationsIn(bundle).network).links);

/** For an interface whose generated file is replaced by a declared one. */
function linkOfLine({
  args: [name = '', mac, mtu, addresses = '-', need],
}: BundleItem): DeclaredLink | undefined {
  const attributes = [
    `type=ethernet macaddress=${String(mac)} mtu=${String(mtu)} ip=none`,
    ...addresses.split(' ').map((address) => `ip=${address}`),
    need === 'optional' ? (addresses === '-' ? 'activation-mode=manual' : 'optional=yes') : '',
  ];
  return networkOf(new Map([[name, { value: attributes.join(' ').replaceAll('=-', '=') }]])).links[0];
}

const isComparable = ({ host }: Scene): boolean => host.isLive && hasProgram('ip');

/** Makes the network service read its files, and activates a profile of NetworkManager. */
export async function reloadNetwork(profile?: string): Promise<void> {
  const unit = await showUnits(['systemd-networkd.service', 'NetworkManager.service']);
  if (isRunning(unit('systemd-networkd.service'))) await runProgram('networkctl', ['reload']);
  if (!isRunning(unit('NetworkManager.service'))) return;
  await runProgram('nmcli', ['connection', 'reload']);
  if (profile !== undefined) await runProgram('nmcli', ['--wait', '10', 'connection', 'up', profile]);
}

export const interfaceKind: ItemKind<
  { readonly files: string | undefined; readonly link: DeclaredLink | undefined },
  InterfaceFacts
> = {
  declare: (item, { bundle }) => ({
    files: item.args[5],
    link: linksIn(bundle).find(({ name }) => name === item.args[0]) ?? linkOfLine(item),
  }),
  async observer(scene) {
    const { host, bundle, inEffect } = scene;
    const network = isComparable(scene) ? await readNetwork() : undefined;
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
      const [name = '', , , addresses, need] = item.args;
      await reloadNetwork(addresses === '-' && need === 'optional' ? undefined : `pact-${name}`);
    }
    if (!inEffect.has(item)) throw new NotApplied(NEEDS_REBOOT);
    for (let pauses = activates ? 20 : 0; ; pauses--) {
      const difference = link && linkDifference(link, links, await readNetwork());
      if (difference === undefined) return;
      // An image without a resolver must not delay each boot.
      if (pauses <= (/name server|search domain/u.test(difference) ? 16 : 0))
        throw new NotApplied(difference);
      await sleep(250);
    }
  },
  accept: ({ item, scene }) => scene.inEffect.add(item),
  restore({ item, scene: { host, inEffect, isRescue } }) {
    if (host.isLive && inEffect.hasAny(item) && !isRescue) throw new NotApplied(NEEDS_REBOOT);
    inEffect.delete(item);
  },
  restoreJobs: ({ scene }) => (scene.isRescue ? ['system/network'] : []),
};
