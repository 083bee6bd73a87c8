/** The options of `npm run test:cluster`. */
import { parseArgs } from 'node:util';
import { fail } from '../../scripts/lib/workspace.mjs';
import { GROUPS, type Selection } from './groups.ts';

const OPTIONS = {
  shell: { type: 'boolean', default: false },
  essential: { type: 'boolean', default: false },
  vm: { type: 'boolean', default: false },
  'login-cost': { type: 'boolean', default: false },
  'signs-cost': { type: 'boolean', default: false },
  only: { type: 'string', default: '' },
} as const;

export function readOptions(
  args: string[],
): Selection & { readonly shell: boolean; readonly essential: boolean } {
  const names = GROUPS.map(({ name }) => name);
  try {
    const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
    const unknown = positionals.find((each) => !names.includes(each));
    if (unknown !== undefined) throw new Error(`unknown group "${unknown}"`);
    return { ...values, groups: positionals, only: new RegExp(values.only, 'u') };
  } catch (error) {
    return fail(
      `${error instanceof Error ? error.message : String(error)}
usage: npm run test:cluster -- [GROUP]... [--essential] [--shell] [--vm] [--login-cost] [--signs-cost] [--only REGEXP]
  groups: ${names.join(', ')}`,
      2,
    );
  }
}
