/** The refusals of a member on which a node acts. Nodes read these words, so they must never change. */

export type MemberRefusal =
  | { readonly code: 'TPM_CHALLENGE'; readonly challenge: string }
  | { readonly code: 'WRONG_ADDRESS'; readonly declared: readonly string[]; readonly source: string }
  | { readonly code: 'NODE_NOT_ENROLLED' | 'MALFORMED_RECORDS' | typeof OTHER_JOURNAL };

export const OTHER_JOURNAL = 'OTHER_JOURNAL';

/** `declared`: in the form `10.0.0.5/24`. */
export const wrongAddress = (node: string, declared: readonly string[], source: string): string =>
  `WRONG_ADDRESS: node ${node} enrolls only from its declared address ${declared.join(' or ')}, not from ${source}`;

/** Decodes the first line of an answer, from all releases. Most begin with their code. */
export function decodeRefusal(line: string): MemberRefusal | undefined {
  const [code, last] = [/(?:^|: )([A-Z_]+): /u.exec(line)?.[1], line.slice(line.lastIndexOf(' ') + 1)];
  const declared = /.*declared address ([^,]+)/u.exec(line)?.[1]?.split(' or ') ?? [];
  if (code === 'TPM_CHALLENGE') return { code, challenge: last };
  if (code === 'WRONG_ADDRESS') return { code, declared, source: last };
  if (code === 'NODE_NOT_ENROLLED' || code === OTHER_JOURNAL) return { code };
  return /(?:^| )batch\.records\[/u.test(line) ? { code: 'MALFORMED_RECORDS' } : undefined;
}
