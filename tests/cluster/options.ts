/** The options of `npm run test:cluster`. */
import { parseArgs } from 'node:util';
import { fail } from '../../scripts/lib/workspace.mjs';

const OPTIONS = {
  shell: { type: 'boolean', default: false },
  vm: { type: 'boolean', default: false },
  'login-cost': { type: 'boolean', default: false },
  'signs-cost': { type: 'boolean', default: false },
  only: { type: 'string', default: '' },
} as const;

export function readOptions(args: string[]): {
  readonly shell: boolean;
  readonly vm: boolean;
  readonly 'login-cost': boolean;
  readonly 'signs-cost': boolean;
  readonly only: RegExp;
} {
  try {
    const { values } = parseArgs({ args, options: OPTIONS });
    return { ...values, only: new RegExp(values.only, 'u') };
  } catch {
    return fail(
      'usage: npm run test:cluster -- [--shell] [--vm] [--login-cost] [--signs-cost] [--only REGEXP]',
      2,
    );
  }
}
