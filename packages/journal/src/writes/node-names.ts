/** Checks the nodes and the mounts in the commands of clients. */
import { status } from '@grpc/grpc-js';
import { changesConfiguration, type JournalCommand } from '@pact-journal/journal-state';
import { missingInMount, PASSWORD_IN_MOUNT } from '@pact-journal/journal-state/internal/items';
import { mistakeInNodeNames } from '@pact-journal/journal-state/internal/names';
import { RpcError } from '@pact-journal/rpc-server';
import { hasSecret } from '@pact-journal/host-capture/internal/secrets';

export function checkNodes(command: JournalCommand, isKnown: (name: string) => boolean): void {
  const mistake = mistakeInNodeNames(command, isKnown);
  if (mistake !== undefined) throw new RpcError(status.INVALID_ARGUMENT, mistake);
}

/** Refuses an incomplete mount, and one with a password. Logs of earlier versions contain such mounts. */
export function checkMounts(command: JournalCommand): void {
  if (command.type !== 'AppendEntry') return;
  const { entry_type, state_delta } = command.entry;
  if (state_delta === null || (!changesConfiguration(entry_type) && entry_type !== 'PendingApproval')) return;
  for (const [at, item] of state_delta.mounts.entries()) {
    const { action, key, spec, value } = item;
    if (action === 'Remove') continue;
    const refused = (why: string): RpcError =>
      new RpcError(
        status.INVALID_ARGUMENT,
        `entry.state_delta.mounts[${String(at)}]: the mount ${JSON.stringify(key)} ${why}`,
      );
    const mount = spec !== undefined && 'fs_type' in spec ? spec : undefined;
    const missing = missingInMount(item);
    if (missing !== undefined) throw refused(missing);
    // The scanner takes a path with one slash for a password.
    const options = mount?.options?.replace(/(?<=^|,)credentials=\//u, '/') ?? '';
    if (hasSecret(`${value ?? ''} ${mount?.source ?? ''} ${options}`)) throw refused(PASSWORD_IN_MOUNT);
  }
}
