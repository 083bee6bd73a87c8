/** Separates the fixed words in the texts of compute nodes from the output of programs, which can quote a secret. */
import type { Access, Caller } from '@pact-journal/journal-auth/internal/access';
import type { JournalState } from '@pact-journal/journal-state';
import { maskPasswords } from '@pact-journal/utilities';

/** The whole texts of the journal and of `pact-node`. A text that is missing here is only hidden from more readers. */
const FIXED = [
  String.raw`the hook (?:idle|health|resume) has ended with status \d{1,3}`,
  String.raw`[\w:.@\\-]+ (?:does not run|starts)`,
  String.raw`silent for \d+ s`,
  'the node has an emergency|(?:the node )?waits until it is idle|is healthy so far',
  '(?:drains and )?reboots|waits for its reboot|was not rebooted',
  'cannot (?:reboot|change packages)(?:: needs a newer pact-node|: the node has no hook idle)?',
  'not connected|applies the change|did not pass in time|other output',
  'still applying|took no part in the rollout|(?:cannot take part without pact-node: )?needs reboot',
].join('|');
/** A kind and a key, and the beginning of a reason. */
const PROBLEM = [
  String.raw`(?:mounts|files|network|services|kernel|packages|gpu) .+?(?=: )(?:: (?:`,
  'failed(?:: (?:cannot mount it|the node has no such unit|the node does not know the owner|the kernel refuses the value',
  '|the unit (?:does not run|did not (?:stop|restart|reload))|the change has cut the node off, so it has gone back',
  String.raw`|the (?:check|command) (?:has ended with status \d{1,3}|did not end within \d+ s)|the ID conflicts with the node`,
  '|the account comes from a directory service|that would remove other packages|the node has no such path',
  '|the node did not come up with the change, so it has gone back',
  '|no repository has the installed version, so an undo could not restore it',
  '|the kernel has no such setting|the path is (?:not )?a directory))?',
  '|is (?:not )?installed(?:: the policy does not manage packages)?|has the version|needs a newer pact-node',
  '|differs, and the node is not connected',
  '|needs (?:a newer )?pact-node',
  '|left out|needs reboot|does not run|runs|not mounted(?: yet)?|the node has no such (?:interface|GPU)))?',
].join('');
/** A vital sign, and its sentence without the cause. */
const LOSS = String.raw`[a-z]+:\S+: (?:still starts|failed: .+? before (?:this|the undone) change, and now (?:cannot|does not|is not))`;
const SUMMARY = new RegExp(String.raw`^(?:(?:${FIXED})(?=\n|$)|${PROBLEM}|${LOSS})`, 'u');
const SUMMARY_LENGTH_MAX = 300;

/** Returns the beginning of a text up to the first output of a program. It can be empty. */
export const summaryOf = (text: string): string => SUMMARY.exec(text)?.[0].slice(0, SUMMARY_LENGTH_MAX) ?? '';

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
