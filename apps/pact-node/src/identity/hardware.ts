/** What identifies this machine. */
import { existsSync } from 'node:fs';
import { listFolder, readText } from '@pact-journal/host-capture/internal/readers';
import type { Host } from '../system/host.ts';

const ADDRESSES_MAX = 64;

/** Returns the addresses of real devices first. The ports of a bond have lent their own addresses. */
export function macAddresses({ root }: Host): readonly string[] {
  const folder = `${root}/sys/class/net`;
  const links = [...listFolder(folder)].sort().map((name) => `${folder}/${name}`);
  const addresses = [...new Set([...links.filter((link) => existsSync(`${link}/device`)), ...links])]
    .flatMap((link) => [`${link}/bonding_slave/perm_hwaddr`, `${link}/address`])
    .map((file) => readText(file)?.trim() ?? '')
    .filter((address) => /^(?:..:){5}/u.test(address) && /[^0:]/u.test(address));
  return [...new Set(addresses)].slice(0, ADDRESSES_MAX);
}

export const boardSerial = ({ root }: Host): string | undefined =>
  readText(`${root}/sys/class/dmi/id/board_serial`)?.replace(/[^ -~]/gu, '');
