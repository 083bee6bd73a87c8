import { expect, it } from 'vitest';
import { edited, unedited } from '../src/kinds/paths/lines.ts';

const crlf = (text: string): string => text.replaceAll('\n', '\r\n');

it.each([
  [{ edit: 'lines', replaces: ['^b=\\d$'] }, 'a=1\nb=2\nc=1\n'],
  [{ edit: 'block', after: '^a=1$' }, 'a=1\n# BEGIN pact-journal\na=1\nb=2\n# END pact-journal\nb=1\nc=1\n'],
] as const)('the end of a line makes no difference to %o', (rules, result) => {
  const [base, content] = ['a=1\nb=1\nc=1\n', 'a=1\nb=2\n'];
  expect(edited(base, content, rules)).toBe(result);
  for (const text of [base, result]) expect(edited(crlf(text), content, rules)).toBe(crlf(result));
  expect(unedited(crlf(result), [{ base, result }])).toBe(crlf(base));
  expect(unedited(result, [{ base: crlf(base), result: crlf(result) }])).toBe(base);
});
