/** Declares the example Slurm site with many more compute nodes. Names and addresses match generator/node.go. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Members } from './members.ts';

const EXAMPLE = join(import.meta.dirname, '../../../examples/slurm-site');

const digits = (number: number): string => String(number).padStart(6, '0');

/** The first node has the number 1. */
export const nodeName = (number: number): string => `n${digits(number)}`;

export const nodeRange = (count: number): string => `n[${digits(1)}-${digits(count)}]`;

function addressOf(number: number): string {
  const at = number - 1;
  return [127, 1 + Math.floor(at / 62_500), Math.floor(at / 250) % 250, 1 + (at % 250)].join('.');
}

const macAddressOf = (number: number): string =>
  `02:00:00${number.toString(16).padStart(6, '0').replaceAll(/../gu, ':$&')}`;

/** Each node declares its source address, so `/etc/hosts` and `slurm.conf` grow with the site. */
export async function declareSite(members: Members, folder: string, count: number): Promise<void> {
  const numbers = Array.from({ length: count }, (_, at) => at + 1);
  const site = `name = "more-nodes"
[vclusters.compute]
nodes = "${nodeRange(count)}"
[groups.hall]
nodes = "${nodeRange(count)}"
variables = { hardware = "CPUs=128 RealMemory=500000", switch = "leaf3" }
${numbers.map((number) => `[nodes.${nodeName(number)}.network]\neth0.addresses = ["${addressOf(number)}/8"]\n`).join('')}`;
  writeFileSync(join(folder, 'nodes.toml'), site);
  const hardware = numbers.map(
    (number) => `${nodeName(number)} ${macAddressOf(number)} ${nodeName(number)}\n`,
  );
  writeFileSync(join(folder, 'nodes.txt'), hardware.join(''));
  await members.command('apply', EXAMPLE);
  await members.command('apply', join(folder, 'nodes.toml'));
  await members.command('node', 'register', '-f', join(folder, 'nodes.txt'));
}

/** Gives all compute nodes one more file, which does not compress. */
export async function declareRandomFile(members: Members, folder: string, bytes: number): Promise<void> {
  writeFileSync(join(folder, 'random'), randomBytes(bytes));
  const site =
    'name = "random-file"\n[vclusters.compute.files]\n"/etc/random" = { source = "random", secret = false }\n';
  writeFileSync(join(folder, 'random.toml'), site);
  // A rollout would wait forever for simulated nodes that have booted earlier.
  await members.command('apply', join(folder, 'random.toml'), '--now');
}
