import { join } from 'node:path';
import { verifyDataDirectory } from '@pact-journal/journal-backup/internal/backup';
import {
  archiveDetails,
  type CliContext,
  chainOf,
  report,
} from '@pact-journal/journal-cli/internal/commands';
import { reasonOf, systemCode } from '@pact-journal/utilities/internal/system';
import { refuseForeignDirectory } from '../../server/lifecycle/foreign-directory.ts';
import { KeyRing } from '../../server/secrets/key-ring.ts';

/** Compares each key for secret files with its ID. A missing key is no damage, because the keys can be elsewhere. */
async function checkKeys(dir: string): Promise<Record<'damaged' | 'unreadable', readonly string[]>> {
  const damaged: string[] = [];
  const unreadable: string[] = [];
  await new KeyRing(join(dir, 'secret-keys')).loadAll((error) => {
    if (systemCode(error) !== undefined) unreadable.push(reasonOf(error));
    else
      damaged.push(
        `${reasonOf(error)}: copy this file from another member, or start the member and run "pact-journal secret add-key FILE"`,
      );
  });
  return { damaged, unreadable };
}

export async function verifyDirectory(
  context: CliContext,
  dir: string,
  expect: string | undefined,
): Promise<void> {
  await refuseForeignDirectory(dir);
  const found = await verifyDataDirectory(dir);
  const { clusterId, nodeId, findings, state, index, uncommitted } = found;
  const keys = await checkKeys(dir);
  report(
    context,
    {
      target: dir,
      kind: 'data directory',
      clusterId,
      findings: [...findings, ...keys.damaged],
      chain: state === undefined ? undefined : chainOf(state),
      details: [
        ['member', nodeId === undefined ? '-' : String(nodeId)],
        ['committed up to', `log index ${String(index)}`],
        ...archiveDetails(state?.audit.archive ?? []),
        ...keys.unreadable.map((reason) => ['keys', `not checked: ${reason}`] as const),
        ...(uncommitted === 0
          ? []
          : ([['possibly committed', `${String(uncommitted)} more log entries`]] as const)),
      ],
      fields: { node_id: nodeId ?? null, index, uncommitted },
    },
    expect,
  );
}
