/** Hides the output of programs in the texts of compute nodes, because it can quote a secret. */
import { summaryOf } from '@pact-journal/boot-files/internal/protocol';
import type { Access, Caller } from '@pact-journal/journal-auth/internal/access';
import type { JournalState } from '@pact-journal/journal-state';
import { maskPasswords } from '@pact-journal/utilities/internal/text';

/** Returns what a caller can read of a node's text. `hadSecrets`: the node had secrets when it wrote the text. */
export type OutputFilter = (nodeId: string, text: string, hadSecrets?: boolean) => string;

export function outputFilter(
  caller: Caller,
  { access, journal }: { readonly access: Access; readonly journal: () => JournalState },
): OutputFilter {
  if (caller.kind === 'member' || access.canRead(caller, [{ kind: 'everything' }])) return (_, text) => text;
  return (nodeId, text, hadSecrets = false) => {
    const summary = summaryOf(text);
    if (summary === text) return text;
    return hadSecrets || journal().secrets.secrecy.hasSecrets(nodeId)
      ? `${summary} (only administrators see the output, because the node has secrets)`.trimStart()
      : maskPasswords(text);
  };
}
