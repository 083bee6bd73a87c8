const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){3}(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)$/u;

/** Returns true for the same IP addresses as `isIP` of Node, which this package cannot import. */
export function isAddress(text: string): boolean {
  if (!text.includes(':')) return IPV4.test(text);
  const [, address = ''] = /^([\da-fA-F:.]{2,45})(?:%[\da-zA-Z.:-]+)?$/u.exec(text) ?? [];
  const halves = address.replace(/[^:]+$/u, (last) => (IPV4.test(last) ? '0:0' : last)).split('::');
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  const isComplete = halves.length === 1 ? groups.length === 8 : halves.length === 2 && groups.length < 8;
  return isComplete && groups.every((group) => /^[\da-f]{1,4}$/iu.test(group));
}
