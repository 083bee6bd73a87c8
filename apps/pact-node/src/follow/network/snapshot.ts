/**
 * A unit can leave routes and firewall rules behind when it stops. A node that is cut off takes back what has changed between the
 * start of the change and the loss of its contact.
 */
import { readJson, writeDurably } from '../../system/files.ts';
import type { Host } from '../../system/host.ts';
import { readFirewall, restoreFirewall, type Firewall } from './firewall.ts';
import { readIpLists, restoreIpLists, type IpLists } from './ip-lists.ts';
import { readIpsets, restoreIpsets } from './ipsets.ts';
import { eachVersion, type Versions } from './versions.ts';

interface NetworkState extends Firewall {
  readonly lists: IpLists;
  readonly ipsets?: readonly string[] | undefined;
}

interface NetworkSnapshot extends NetworkState {
  readonly sequence: number;
  readonly cutOff?: NetworkState;
}

async function readNetwork(host: Host): Promise<NetworkState> {
  const [firewall, lists, ipsets] = await Promise.all([
    readFirewall(host),
    readIpLists(host),
    readIpsets(host),
  ]);
  return { lists, ipsets, ...firewall };
}

const pathOf = ({ run }: Host): string => `${run}/network.json`;

function loadSnapshot(host: Host, sequence: number): NetworkSnapshot | undefined {
  const snapshot = readJson(pathOf(host)) as NetworkSnapshot | undefined;
  return snapshot?.sequence === sequence ? snapshot : undefined;
}

/** `sequence`: the entry that the node is about to apply. */
export async function saveNetwork(host: Host, sequence: number): Promise<void> {
  writeDurably(pathOf(host), JSON.stringify({ sequence, ...(await readNetwork(host)) }));
}

export async function noteCutOff(host: Host, sequence: number): Promise<void> {
  const snapshot = loadSnapshot(host, sequence);
  if (snapshot !== undefined)
    writeDurably(pathOf(host), JSON.stringify({ ...snapshot, cutOff: await readNetwork(host) }));
}

/** Returns what has failed. The next contact with a member shows whether the rest has helped. */
export async function restoreNetwork(host: Host, sequence: number): Promise<readonly string[]> {
  const before = loadSnapshot(host, sequence);
  if (before === undefined) return [];
  const present = await readNetwork(host);
  const versions: Versions<NetworkState> = [before, before.cutOff ?? present, present];
  const [lists, ipsets] = [
    eachVersion(versions, (each) => each.lists),
    eachVersion(versions, (each) => each.ipsets),
  ];
  return [
    ...(await restoreIpLists(host, lists)),
    ...(await restoreIpsets(host, ipsets, () => restoreFirewall(host, versions))),
  ];
}
