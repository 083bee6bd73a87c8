/** Recognizes an image into which /proc or /sys of the running host is mounted. */
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { ifReadable } from '../read.ts';

/** Types of the kernel's own file systems (statfs(2)). */
const KERNEL_FILE_SYSTEM = { proc: 0x9fa0, sys: 0x62656572 } as const;

/** Returns true if this folder of an image shows the running host. */
export function isOfRunningHost(root: string, folder: keyof typeof KERNEL_FILE_SYSTEM): boolean {
  if (root === '/') return false;
  return ifReadable(() => statfsSync(join(root, folder)))?.type === KERNEL_FILE_SYSTEM[folder];
}
