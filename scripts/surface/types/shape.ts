/** The notation for types in a record, such as `(string, Array<number>?) => Promise<raft-core:Status | undefined>`. */

/**
 * A type. The head is a keyword, a literal, a name, or one of these:
 *
 * - `|` is a union of its arguments.
 * - `=>` is a function. The last argument is the result, and the others are the parameters.
 * - `?` and `...` wrap an optional parameter and a rest parameter.
 */
export interface Shape {
  readonly head: string;
  readonly args: readonly Shape[];
}

export const shape = (head: string, ...args: Shape[]): Shape => ({ head, args });

export const alternativesOf = (type: Shape): readonly Shape[] => (type.head === '|' ? type.args : [type]);

/** Returns a sorted union without duplicates, or its only member. */
export function union(members: readonly Shape[]): Shape {
  const byText = new Map(members.flatMap(alternativesOf).map((member) => [print(member), member]));
  const sorted = [...byText].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, member]) => member);
  return sorted.length > 1 ? shape('|', ...sorted) : (sorted[0] ?? shape('never'));
}

export function print({ head, args }: Shape): string {
  const parts = args.map((arg) =>
    arg.head === '=>' && /^[|?]$/u.test(head) ? `{${print(arg)}}` : print(arg),
  );
  if (head === '|') return parts.join(' | ');
  if (head === '=>') return `(${parts.slice(0, -1).join(', ')}) => ${parts.slice(-1).join('')}`;
  if (head === '?') return `${parts.join('')}?`;
  if (head === '...') return `...${parts.join('')}`;
  return parts.length === 0 ? head : `${head}<${parts.join(', ')}>`;
}

/** Reverses `print`. Throws for any other text. */
export function parse(text: string): Shape {
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|=>|\.\.\.|[(){}<>,|?]|[^\s(){}<>,|?]+/gu) ?? [];
  let at = 0;
  const take = (token: string): boolean => tokens[at] === token && ++at > 0;

  function list(end: string): Shape[] {
    const items: Shape[] = [];
    while (!take(end)) {
      const item = take('...') ? shape('...', whole()) : whole();
      items.push(take('?') ? shape('?', item) : item);
      take(',');
    }
    return items;
  }
  function single(): Shape {
    if (take('{')) return union(list('}'));
    if (take('(')) {
      const parameters = list(')');
      take('=>');
      return shape('=>', ...parameters, whole());
    }
    const head = tokens[at++];
    if (head === undefined) throw new SyntaxError(`incomplete type in a record: ${text}`);
    return take('<') ? shape(head, ...list('>')) : shape(head);
  }
  function whole(): Shape {
    const first = single();
    return take('|') ? shape('|', first, ...alternativesOf(whole())) : first;
  }
  return whole();
}
