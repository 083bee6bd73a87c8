/** Checks an entry for very many nodes in parts, so that a dry run leaves room for other work. */
import { NODES_MAX } from '../limits.ts';
import { isNodeList } from '../parse/scope.ts';
import type { Steps } from '../steps.ts';
import type { Tables } from '../tables/tables.ts';
import type { CommandResult, JournalCommand } from '../types.ts';
import { countedIn } from './counted.ts';
import { countItems } from './node-list.ts';
import { sizeLimits } from '../parse/sizes.ts';

const NODES_PER_STEP = 2_000;

/** Returns the result of `check`. It checks the whole command at once only to word a refusal. */
export function* checkSteps(
  tables: Tables,
  command: JournalCommand,
  check: (command: JournalCommand) => CommandResult | undefined,
): Steps<CommandResult | undefined> {
  if (command.type !== 'AppendEntry' || command.rollout !== undefined) return check(command);
  const { entry } = command;
  const [first = '', ...others] = isNodeList(entry.scope) ? entry.scope.Nodes : [];
  if (others.length < NODES_PER_STEP) return check(command);
  let items = countItems(tables, entry, { Nodes: [first] });
  let added = 1;
  for (let at = 0; at < others.length; at += NODES_PER_STEP) {
    const Nodes = others.slice(at, at + NODES_PER_STEP);
    // A Modify must give the same value on all nodes, so each part has the first one too.
    const part = { ...command, entry: { ...entry, scope: { Nodes: [first, ...Nodes] } } };
    if (check(part) !== undefined) return check(command);
    items += countItems(tables, entry, { Nodes });
    added += Nodes.filter((name) => !countedIn(tables).hasNode(tables, name)).length;
    yield;
  }
  const fits =
    items <= sizeLimits(tables.rules).listedItems && countedIn(tables).nodes(tables) + added <= NODES_MAX;
  return fits ? undefined : check(command);
}
