/** Divides a site file into its name, the lists of nodes, and the table of each scope. */
import { isJournalStateError, parsePolicy, UINT32_MAX, type GroupScope } from '@pact-journal/journal-state';
import { SiteConfigError } from '../errors.ts';
import { typedPolicyFields } from './fields/policy.ts';
import { boolean, isList, isTable, matching, meantBy, text, type Table } from './fields/values.ts';
import { parseHostList } from './host-list.ts';
import type { InputContext } from './input.ts';
import { NodeBudget } from './name-ranges.ts';
import { fromPactTables } from './pact-tables.ts';
import { isSignName } from '@pact-journal/journal-state/internal/signs';
import { checkPolicyLimits } from './site-limits.ts';

/** The nodes of a virtual cluster or a group. */
export interface SiteMembers {
  readonly scope: { readonly VCluster: string } | GroupScope;
  /** The expanded host list. It can contain `@NAME`. Undefined if a group lists no nodes. */
  readonly nodes: readonly string[] | undefined;
  /** For a group: its `order`, or else its position in the file, from 1, if it lists nodes. The higher one wins. */
  readonly order?: number;
  /** The file and the table, for messages. */
  readonly where: string;
}

interface ScopeTable {
  readonly scope: 'Global' | SiteMembers['scope'] | { readonly nodes: readonly string[] };
  readonly document: unknown;
  readonly where: string;
}

export interface SiteLayout {
  readonly name: string | undefined;
  readonly isComplete: boolean;
  readonly refusesConflicts: boolean;
  readonly acceptedLosses: readonly string[];
  readonly members: readonly SiteMembers[];
  readonly policies: ReadonlyMap<string, Table>;
  readonly scopes: readonly ScopeTable[];
}

const PARTS = ['name', 'accept_loss', 'complete', 'on_conflict', 'global', 'vclusters', 'groups', 'nodes'];

const siteName = matching((name) => /^[\w.-]{1,64}$/u.test(name), 'a name such as "hpc-east"');
const reaction = matching((word) => word === 'warn' || word === 'refuse', '"warn" or "refuse"');
const signName = matching(isSignName, 'a vital sign such as "login:root" or "port"');
const groupName = matching(
  (name) => /^[^\s,@[\]]+$/u.test(name),
  'a name without spaces, commas, brackets and @',
);
const wholeNumber = matching(
  (digits) => /^\d+$/u.test(digits) && Number(digits) <= UINT32_MAX,
  'a whole number such as 10',
);

/** Errors begin with `file`. */
export function layoutOf(site: unknown, file: string, { out }: InputContext): SiteLayout {
  const members: SiteMembers[] = [];
  const scopes: ScopeTable[] = [];
  const policies = new Map<string, Table>();
  const budget = new NodeBudget();
  const { name, accept_loss = [], complete = false, on_conflict = 'warn', ...parts } = tableAt(site, file);
  const isComplete = boolean(complete, `${file}: complete`);
  const refusesConflicts = reaction(on_conflict, `${file}: on_conflict`) === 'refuse';
  if ((isComplete || refusesConflicts) && name === undefined)
    throw new SiteConfigError(
      'invalidInput',
      `${file}: ${isComplete ? 'complete' : 'on_conflict'}: the journal recognizes a site by its name: add name = "NAME"`,
    );
  for (const [part, content] of Object.entries(parts)) {
    const place = `${file}: ${part}`;
    if (part === 'global') {
      scopes.push({ scope: 'Global', document: content, where: place });
      continue;
    }
    if (!PARTS.includes(part) && part !== 'vcluster') throw unknownPart(file, part);
    for (const [at, [key, table]] of Object.entries(tableAt(content, place)).entries()) {
      const where = `${place} ${key}`;
      if (part === 'nodes')
        scopes.push({ scope: { nodes: parseHostList(place, key, budget) }, document: table, where });
      else if (part === 'vcluster')
        scopes.push({
          scope: { VCluster: key },
          document: fromPactTables(table, (warning) => out.warn(`${where}: ${warning}`)),
          where,
        });
      else {
        const { policy, ...rest } = tableAt(table, where);
        if (part === 'vclusters' && policy !== undefined)
          policies.set(key, policyOf(policy, `${where}: policy`));
        const { document, ...listed } =
          part === 'groups'
            ? groupOf(key, table, where, at + 1, budget)
            : vclusterOf(key, rest, where, budget);
        scopes.push({ scope: listed.scope, document, where });
        if (listed.nodes !== undefined || part === 'groups') members.push(listed);
      }
    }
  }
  checkPolicyLimits(policies, file);
  return {
    name: name === undefined ? undefined : siteName(name, `${file}: name`),
    acceptedLosses: (isList(accept_loss) ? accept_loss : [accept_loss]).map((each) =>
      signName(each, `${file}: accept_loss`),
    ),
    isComplete,
    refusesConflicts,
    members,
    policies,
    scopes,
  };
}

function policyOf(table: unknown, where: string): Table {
  const given = Object.keys(tableAt(table, where)).find(
    (name) => name === 'vcluster_id' || name === 'updated_at',
  );
  if (given !== undefined)
    throw new SiteConfigError('invalidInput', `${where}: ${given}: the journal sets this field: remove it`);
  const fields = typedPolicyFields(tableAt(table, where), where);
  try {
    parsePolicy(fields, 'any', where);
  } catch (error) {
    throw isJournalStateError(error) ? new SiteConfigError('invalidInput', error.message) : error;
  }
  return fields;
}

function vclusterOf(
  VCluster: string,
  table: unknown,
  where: string,
  budget: NodeBudget,
): SiteMembers & { readonly document: Table } {
  const { nodes, ...document } = tableAt(table, where);
  return { scope: { VCluster }, nodes: nodesOf(nodes, `${where}: nodes`, budget), where, document };
}

function groupOf(
  name: string,
  table: unknown,
  where: string,
  position: number,
  budget: NodeBudget,
): SiteMembers & { readonly document: Table } {
  const { nodes, order = nodes === undefined ? undefined : position, ...document } = tableAt(table, where);
  const scope = { Group: groupName(name, where) };
  return {
    scope,
    nodes: nodesOf(nodes, `${where}: nodes`, budget),
    ...(order === undefined ? {} : { order: Number(wholeNumber(order, `${where}: order`)) }),
    where,
    document,
  };
}

function nodesOf(lists: unknown, where: string, budget: NodeBudget): readonly string[] | undefined {
  if (lists === undefined) return undefined;
  const joined = (isList(lists) ? lists : [lists]).map((list) => text('n[001-512]')(list, where)).join(',');
  return joined === '' ? [] : parseHostList(where, joined, budget);
}

function tableAt(value: unknown, where: string): Table {
  if (isTable(value)) return value;
  throw new SiteConfigError('invalidInput', `${where}: expected a table`);
}

function unknownPart(file: string, part: string): SiteConfigError {
  const meant = meantBy(part, PARTS);
  const advice = meant === undefined ? 'use global, vclusters, groups or nodes' : `did you mean ${meant}?`;
  return new SiteConfigError('invalidInput', `${file}: unknown table "${part}": ${advice}`);
}
