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

/** The only function that reads the messages of nodes, from all releases. The name of an item can precede the reason. */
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
