/** Creates the files of a system in a temporary directory. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { DeltaItem } from '@pact-journal/journal-state';
import { afterEach, beforeEach } from 'vitest';

/** Empty at the start of each test. */
export let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'pact-capture-'));
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

export function put(path: string, content: string | Uint8Array = '', mode = 0o644): string {
  const full = join(root, path);
  mkdirSync(dirname(full), { recursive: true });
  writeFileSync(full, content);
  chmodSync(full, mode);
  return full;
}

export function link(path: string, target: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  symlinkSync(target, join(root, path));
}

export function values(items: readonly DeltaItem[]): Record<string, string | null> {
  return Object.fromEntries(items.map(({ key, value }) => [key, value]));
}

/** Creates the files of a node with the name n017 and the address 10.0.0.17. */
export function layOutNode(): void {
  put('etc/hostname', 'n017\n');
  put('proc/sys/kernel/hostname', 'n017.cluster.example\n');
  put('proc/net/fib_trie', '     |-- 10.0.0.17\n        /32 host LOCAL\n');
  put('proc/net/if_inet6', 'fd000000000000000000000000000017 04 40 00 82     eth0\n');
  put('sys/class/net/eth0/address', '02:00:00:00:00:17\n');
  put('sys/class/net/eth0/mtu', '1500\n');
}
