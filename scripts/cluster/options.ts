/** The options of `npm run test:cluster`. */
import { parseArgs } from 'node:util';
import { fail } from '../lib/workspace.mjs';

const OPTIONS = {
  shell: { type: 'boolean', default: false },
  vm: { type: 'boolean', default: false },
} as const;

export function readOptions(args: string[]): Record<keyof typeof OPTIONS, boolean> {
  try {
    return parseArgs({ args, options: OPTIONS }).values;
  } catch {
    const names = Object.keys(OPTIONS).map((name) => `[--${name}]`);
    return fail(`usage: npm run test:cluster -- ${names.join(' ')}`, 2);
  }
}
