/** The options of `pnpm test:long cluster`. */
import { parseArgs } from 'node:util';
import { fail } from '../../scripts/lib/workspace.mjs';
import { ESSENTIAL } from './essential.ts';
import { GROUPS, titlesOf, VM_GROUP, type Group } from './groups.ts';
import { FIRST_START } from './scenarios.ts';
import { LOGIN_COST } from './sessions.ts';
import { SIGNS_COST } from './signs.ts';

const OPTIONS = {
  shell: { type: 'boolean', default: false },
  essential: { type: 'boolean', default: false },
  vm: { type: 'boolean', default: false },
  'login-cost': { type: 'boolean', default: false },
  'signs-cost': { type: 'boolean', default: false },
  only: { type: 'string', default: '' },
} as const;

interface Options extends Readonly<Record<Exclude<keyof typeof OPTIONS, 'only'>, boolean>> {
  /** If this is empty, all groups run. */
  readonly groups: readonly string[];
  readonly only: RegExp;
}

const groupsOf = (isEssential: boolean): readonly Group[] => (isEssential ? ESSENTIAL : GROUPS);

export function readOptions(args: string[]): Options {
  const names = groupsOf(args.includes('--essential')).map(({ name }) => name);
  try {
    const { values, positionals } = parseArgs({ args, options: OPTIONS, allowPositionals: true });
    const unknown = positionals.find((each) => !names.includes(each));
    if (unknown !== undefined) throw new Error(`unknown group "${unknown}"`);
    return { ...values, groups: positionals, only: new RegExp(values.only, 'u') };
  } catch (error) {
    return fail(
      `${error instanceof Error ? error.message : String(error)}
usage: pnpm test:long cluster [GROUP]... [--essential] [--shell] [--vm] [--login-cost] [--signs-cost] [--only REGEXP]
  groups: ${names.join(', ')}`,
      2,
    );
  }
}

/** Returns the groups that the options select, each with only its selected checks. */
export function selectGroups(options: Options): readonly Group[] {
  const costs = { ...(options['login-cost'] && LOGIN_COST), ...(options['signs-cost'] && SIGNS_COST) };
  if (Object.keys(costs).length > 0) return [{ name: 'costs', setup: FIRST_START, checks: costs }];
  const matches = (title: string): boolean => options.only.test(title);
  return (options.vm ? [VM_GROUP] : groupsOf(options.essential))
    .filter(({ name }) => options.groups.length === 0 || options.groups.includes(name))
    .filter((group) => titlesOf(group).some(matches))
    .map((group) => ({
      ...group,
      checks: Object.fromEntries(Object.entries(group.checks).filter(([title]) => matches(title))),
    }));
}
