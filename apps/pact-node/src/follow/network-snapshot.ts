/** A unit can leave routes and firewall rules behind when it stops. A node that is cut off restores them as they were before the change. */
import { writeFileSync } from 'node:fs';
import { readJson, writeDurably } from '../system/files.ts';
import type { Host } from '../system/host.ts';

const LISTS = ['-4 route', '-6 route', '-4 rule', '-6 rule'] as const;

interface NetworkSnapshot {
  readonly sequence: number;
  readonly lists: readonly (readonly string[] | undefined)[];
  readonly firewall: string | undefined;
}

async function outputOf(host: Host, program: string, args: readonly string[]): Promise<string | undefined> {
  const { status, stdout } = await host.programs.run(program, args);
  return status === 0 ? stdout : undefined;
}

/** Returns the lines as `ip` accepts them, without what the kernel and routers maintain. */
async function readList(host: Host, list: string): Promise<readonly string[] | undefined> {
  return (await outputOf(host, 'ip', ['-oneline', ...list.split(' ')]))
    ?.split('\n')
    .filter((line) => line !== '' && !/ proto (?:kernel|ra) | expires /u.test(line))
    .map((line) =>
      line
        .replace(/^(\d+):\s/u, 'priority $1 ')
        .replaceAll(/\\| linkdown| dead/gu, '')
        .trim(),
    );
}

async function readSnapshot(host: Host, sequence: number): Promise<NetworkSnapshot> {
  const lists = await Promise.all(LISTS.map((list) => readList(host, list)));
  return { sequence, lists, firewall: await outputOf(host, 'nft', ['--stateless', 'list', 'ruleset']) };
}

/** `sequence`: the entry that the node is about to apply. */
export async function saveNetwork(host: Host, sequence: number): Promise<void> {
  writeDurably(`${host.run}/network.json`, JSON.stringify(await readSnapshot(host, sequence)));
}

/** Does what it can. The next contact with a member shows whether that has helped. */
export async function restoreNetwork(host: Host, sequence: number): Promise<void> {
  const former = readJson(`${host.run}/network.json`) as NetworkSnapshot | undefined;
  if (former?.sequence !== sequence) return;
  const present = await readSnapshot(host, sequence);
  for (const [at, list] of LISTS.entries()) {
    const [then, now] = [former.lists[at], present.lists[at]];
    if (!then || !now) continue;
    // A route through a gateway needs the route to that gateway.
    const lost = then
      .filter((line) => !now.includes(line))
      .sort((a, b) => Number(a.includes(' via ')) - Number(b.includes(' via ')));
    const commands = [
      ...now.filter((line) => !then.includes(line)).map((line) => `delete ${line}`),
      ...lost.map((line) => `add ${line}`),
    ];
    for (const command of commands) await host.programs.run('ip', `${list} ${command}`.split(/\s+/u));
  }
  if (former.firewall === undefined || former.firewall === present.firewall) return;
  // nft applies all of a file or nothing.
  writeFileSync(`${host.run}/network.nft`, `flush ruleset\n${former.firewall}`);
  await host.programs.run('nft', ['--file', `${host.run}/network.nft`]);
}
