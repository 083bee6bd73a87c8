/** Finds what would make the values of a site temporary. */
import { UPDATES_PATH } from '@pact-journal/boot-files/internal/protocol';
import { nodesIn, type Declaration } from '@pact-journal/journal-state';
import type { JournalClient } from '@pact-journal/journal-client';
import type { Plan, Present } from '@pact-journal/site-config/internal/plan';
import type { CliContext } from '../context.ts';
import { shorten } from '../output/tables.ts';

/** Returns what the scopes will declare when all TTLs have ended, and says so if that differs. Adopted updates are left out. */
export function lastingDeclarations(
  { out }: CliContext,
  declarations: readonly Declaration[],
): readonly Declaration[] {
  const exported = declarations.filter(({ kind, item }) => kind !== 'files' || item.key !== UPDATES_PATH);
  if (exported.length < declarations.length)
    out.note(`left out ${UPDATES_PATH}, because applying it later would revert newer updates`);
  const keys = new Set(
    exported.flatMap(({ kind, lasting }) => (lasting === undefined ? [] : [`${kind} ${lasting.key}`])),
  );
  if (keys.size > 0)
    out.warn(
      `${shorten([...keys].join(', '), 100)}: the value has a TTL, so the export has what follows its end`,
    );
  return exported.flatMap(({ lasting, ...each }) =>
    lasting?.action === 'Unset' ? [] : [{ ...each, item: lasting ?? each.item }],
  );
}

/** Returns true if a plan has values for a node in an emergency. An ordinary entry would then get a TTL. */
export async function touchesEmergency(
  journal: JournalClient,
  { parts }: Plan,
  { assignments }: Present,
): Promise<boolean> {
  const nodes = parts.flatMap(({ scope }) => nodesIn(scope));
  if (nodes.length === 0) return false;
  return (await journal.emergencies()).some(
    ({ scope }) =>
      scope === 'Global' ||
      nodes.some((node) =>
        'Node' in scope ? scope.Node === node : scope.VCluster === assignments.get(node),
      ),
  );
}
