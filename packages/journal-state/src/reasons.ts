/**
 * Why a compute node differs from its configuration, or waits. This is the part of the protocol of `pact-node` that the leader's
 * decisions need. Programs decide by the code. The wire and the state folder carry the text, so these words must never change.
 */

/** `%` stands for the detail, which is only for people. If two texts can match, the earlier one counts. */
const WORDS = {
  cutOff: 'failed: the change has cut the node off, so it has gone back',
  noSuchUnit: 'failed: the node has no such unit',
  unitFailed: 'failed: the unit %',
  failed: 'failed: %',
  // The shell script of early releases can give no cause, and the limit of a header can cut one off.
  failedSomehow: 'failed%',
  leftOut: 'left out: %',
  tooOld: 'needs a newer pact-node',
  needsReboot: 'needs reboot',
  notMounted: 'not mounted',
  starting: 'still starts',
  mounting: 'not mounted yet',
  awaitsMount: 'its file system is not mounted',
  ended: 'no longer declared%',
  heldBack: 'held back',
  unmanaged: '%: the policy does not manage packages',
  emergency: 'the node has an emergency',
  busy: 'the node waits until it is idle',
  draining: 'waits until it is idle',
  accepted: 'applies the change',
  wasUnhealthy: 'the hook health failed before the change too',
  drained: 'is drained',
  awaitsReboot: 'waits for its reboot',
  cannotReboot: 'cannot reboot%',
  // The members say these about a node.
  subscriber: 'cannot take part without pact-node: needs reboot',
  rebooting: 'drains and reboots',
  applying: 'still applying',
  absent: 'not connected',
  differs: '%',
} as const;

export type ReasonCode = keyof typeof WORDS;

export interface Reason {
  readonly code: ReasonCode;
  readonly detail?: string;
}

export const textOf = ({ code, detail = '' }: Reason): string => WORDS[code].replace('%', () => detail);

/** The node has tried, and it has not worked. */
export const isFailure = ({ code }: Reason): boolean => WORDS[code].startsWith('failed');

/** Returns true if the output of a failed check reports the loss of a login or of sudo. */
export const isLockout = (output: string): boolean => /^(?:login|sudo):/u.test(output);

const PATTERNS = Object.entries(WORDS).map(([code, words]) => {
  const [start = '', end] = words.split('%');
  return { code: code as ReasonCode, start, end };
});

function exactReason(text: string): Reason {
  for (const { code, start, end } of PATTERNS) {
    if (end === undefined ? text !== start : !text.startsWith(start) || !text.endsWith(end)) continue;
    return end === undefined
      ? { code }
      : { code, detail: text.slice(start.length, text.length - end.length) };
  }
  return { code: 'differs', detail: text };
}

/** Maps the messages of nodes from all releases to codes. No other module reads them. The name of an item can precede the reason. */
export function reasonIn(text: string): Reason {
  // A name can contain the separator too.
  for (let rest = text; ; rest = rest.slice(rest.indexOf(': ') + 2)) {
    const reason = exactReason(rest);
    if (reason.code !== 'differs') return reason;
    if (!rest.includes(': ')) return { code: 'differs', detail: text };
  }
}

/** Returns the kind and the key with which a problem begins, or its whole text if it concerns no item. */
export const nameIn = (problem: string): string => problem.split(': ', 1).join();

export const isAbout = (problem: string, name: string): boolean => problem.startsWith(`${name}: `);

const UNCHECKED = String.raw`(?:logins are|[a-z]+(?::\S+)? is) not checked`;
const UNCHECKED_LINES = new RegExp(`^${UNCHECKED}.*`, 'gmu');

/** Returns the warning about a vital sign, or a whole kind of them, that a node cannot check. */
export const uncheckedLine = (name: string, reason: string): string =>
  `${name === 'login' ? 'logins are' : `${name} is`} not checked: ${reason.replaceAll(/\s+/gu, ' ')}`;

/** The checks that a node names in such a warning if it is out of service: already before its drain, or after it. */
export const SERVICE_CHECKS = { outOfService: 'slurm:service', notReturned: 'slurm:resume' } as const;

/** An observer's report with only this check is preliminary. Its reason tells what the observer waits for. */
export const WAIT_CHECK = 'waiting';

/** Returns those warnings from the output of a node. */
export const uncheckedLinesIn = (output: string): readonly string[] => output.match(UNCHECKED_LINES) ?? [];

/** Returns the checks that those warnings name. The reason is empty for a summary. */
export const uncheckedIn = (output: string): readonly { readonly check: string; readonly reason: string }[] =>
  uncheckedLinesIn(output).flatMap((line) => {
    const [, kind = '', subjects, reason = ''] =
      /^([a-z]+)(?::(\S+))? \w+ not checked(?:: (.*))?/u.exec(line) ?? [];
    const checks = subjects?.split(',').map((subject) => `${kind}:${subject}`) ?? [
      kind === 'logins' ? 'login' : kind,
    ];
    return checks.map((check) => ({ check, reason }));
  });

/** A pattern for the words of a code, up to its detail. If `details` match the beginning of that, they are included. */
function wordsPattern(code: ReasonCode, ...details: readonly string[]): string {
  const [start = '', end = ''] = WORDS[code].split('%');
  return details.length === 0 ? start.replace(/: $/u, '') : `${start}(?:${details.join('|')})${end}`;
}

/** Lists the details that contain no output of a program. One that is missing here is only hidden from more readers. */
function summaryPattern(): RegExp {
  const status = String.raw`has ended with status \d{1,3}`;
  const alone = [
    ...(
      [
        'emergency',
        'busy',
        'awaitsReboot',
        'rebooting',
        'absent',
        'applying',
        'subscriber',
        'tooOld',
        'needsReboot',
      ] as const
    ).map((code) => wordsPattern(code)),
    wordsPattern('cannotReboot', `: ${WORDS.tooOld}`, ': the node has no hook idle', ''),
    String.raw`the hook (?:idle|health|resume) ${status}|[\w:.@\\-]+ (?:does not run|starts)|silent for \d+ s`,
    `cannot change packages(?:: ${WORDS.tooOld})?|waits until it is idle|is healthy so far|reboots|was not rebooted`,
    'the hook health failed before the change too|never got the change|lost contact, like nodes without the change',
    'is out of service, and waits for a working node',
    'waits for (?:its jobs|its turn|another rollout)|cannot drain: a hook fails|was not checked',
    String.raw`waits for the observer|works from \S+: [a-z][a-z\d, -]*`,
    'applies the change|did not pass in time|other output|took no part in the rollout',
  ];
  const ofItem = [
    wordsPattern('unitFailed', 'does not run|did not (?:stop|restart|reload)'),
    wordsPattern(
      'failed',
      String.raw`the (?:check|command) (?:${status}|did not end within \d+ s)|cannot mount it|the ID conflicts with the node`,
      'the node (?:does not know the owner|has no such path|did not come up with the change, so it has gone back)',
      'the kernel (?:refuses the value|has no such setting)|the path is (?:not )?a directory|that would remove other packages',
      'the account comes from a directory service|no repository has the installed version, so an undo could not restore it',
    ),
    wordsPattern('unmanaged', 'is (?:not )?installed'),
    ...(
      [
        'cutOff',
        'noSuchUnit',
        'failed',
        'tooOld',
        'leftOut',
        'needsReboot',
        'mounting',
        'notMounted',
      ] as const
    ).map((code) => wordsPattern(code)),
    'is (?:not )?installed|has the version|differs, and the node is not connected|needs pact-node',
    'does not run|runs|the node has no such (?:interface|GPU)',
  ];
  const lost = wordsPattern(
    'failed',
    '.+? before (?:this|the undone) change, and now (?:cannot|does not|is not)',
  );
  return new RegExp(
    String.raw`^(?:${UNCHECKED}|(?:${alone.join('|')})(?=\n|$)|(?:${NAME_KINDS.join('|')}) .+?(?=: )(?:: (?:${ofItem.join('|')}))?|[a-z]+:\S+: (?:${WORDS.starting}|${lost}))`,
    'u',
  );
}

const SUMMARY_LENGTH_MAX = 300;
let summary: RegExp | undefined;

/** Returns the beginning of a text up to the first output of a program, which can quote a secret. It can be empty. */
export const summaryOf = (text: string): string =>
  (summary ??= summaryPattern()).exec(text)?.[0].slice(0, SUMMARY_LENGTH_MAX) ?? '';

/** In an entry, this follows a summary. It names the secret content that has the whole text. */
export const OUTPUT_REFERENCE = /\(output: (sha256:[0-9a-f]{64})\)$/u;

const NAME_KINDS = ['mounts', 'files', 'network', 'services', 'kernel', 'packages', 'gpu'] as const;

/** The name of an item is the kind of its declaration and its key. Returns undefined for another kind. */
export const keyIn = (name: string, kind: (typeof NAME_KINDS)[number]): string | undefined =>
  name.startsWith(`${kind} `) ? name.slice(kind.length + 1) : undefined;

export const isOfKind = (name: string, ...kinds: readonly (typeof NAME_KINDS)[number][]): boolean =>
  kinds.some((kind) => keyIn(name, kind) !== undefined);
