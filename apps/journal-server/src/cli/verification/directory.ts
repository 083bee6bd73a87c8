import { verifyDataDirectory } from '@pact-journal/journal-backup/internal/backup';
import {
  archiveDetails,
  type CliContext,
  chainOf,
  report,
} from '@pact-journal/journal-cli/internal/commands';
import { refuseForeignDirectory } from '../../server/lifecycle/foreign-directory.ts';

export async function verifyDirectory(
  context: CliContext,
  dir: string,
  expect: string | undefined,
): Promise<void> {
  await refuseForeignDirectory(dir);
  const found = await verifyDataDirectory(dir);
  const { clusterId, nodeId, findings, state, index, uncommitted } = found;
  report(
    context,
    {
      target: dir,
      kind: 'data directory',
      clusterId,
      findings,
      chain: state === undefined ? undefined : chainOf(state),
      details: [
        ['member', nodeId === undefined ? '-' : String(nodeId)],
        ['committed up to', `log index ${String(index)}`],
        ...archiveDetails(state?.audit.archive ?? []),
        ...(uncommitted === 0
          ? []
          : ([['possibly committed', `${String(uncommitted)} more log entries`]] as const)),
      ],
      fields: { node_id: nodeId ?? null, index, uncommitted },
    },
    expect,
  );
}
