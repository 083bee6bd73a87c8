/** The syntax tree of @huggingface/jinja, which exports no types for it. */

interface Node<Type extends string, Value> {
  readonly type: Type;
  readonly value: Value;
}

export interface Call {
  readonly type: 'CallExpression';
  readonly callee: Expression;
  readonly args: readonly Expression[];
}

export interface MemberAccess {
  readonly type: 'MemberExpression';
  readonly object: Expression;
  readonly property: Expression;
  readonly computed: boolean;
}

export interface Binary {
  readonly type: 'BinaryExpression';
  readonly operator: Token;
  readonly left: Expression;
  readonly right: Expression;
}

export type Expression =
  | Node<'Identifier', string>
  | Node<'StringLiteral', string>
  | Node<'IntegerLiteral' | 'FloatLiteral', number>
  | Node<'ArrayLiteral' | 'TupleLiteral', readonly Expression[]>
  | Node<'ObjectLiteral', ReadonlyMap<Expression, Expression>>
  | (Node<'KeywordArgumentExpression', Expression> & { readonly key: Token })
  | Call
  | MemberAccess
  | Binary
  | { readonly type: 'UnaryExpression'; readonly operator: Token; readonly argument: Expression }
  | { readonly type: 'FilterExpression'; readonly operand: Expression; readonly filter: Expression }
  | { readonly type: 'SelectExpression'; readonly lhs: Expression; readonly test: Expression }
  | {
      readonly type: 'Ternary';
      readonly condition: Expression;
      readonly trueExpr: Expression;
      readonly falseExpr: Expression;
    }
  | {
      readonly type: 'SliceExpression';
      readonly start?: Expression;
      readonly stop?: Expression;
      readonly step?: Expression;
    }
  | { readonly type: 'SpreadExpression' | 'KeywordSpreadExpression' };

/** The tree has no positions, so the scanner passes them through the parser as comments. */
export type Mark = { readonly line: number } | { readonly comment: string } | 'trimmedNewline';

export type Block = readonly Statement[];

export interface If {
  readonly type: 'If';
  readonly test: Expression;
  readonly body: Block;
  readonly alternate: Block;
}

export interface For {
  readonly type: 'For';
  readonly loopvar: Expression;
  readonly iterable: Expression;
  readonly body: Block;
  readonly defaultBlock: Block;
}

export interface SetTag {
  readonly type: 'Set';
  readonly assignee: Expression;
  readonly value: Expression | null;
  readonly body: Block;
}

export interface Macro {
  readonly type: 'Macro';
  readonly name: Token;
  readonly args: readonly Expression[];
  readonly body: Block;
}

export type Statement =
  | Expression
  | If
  | For
  | SetTag
  | Macro
  | Node<'Comment', Mark>
  | { readonly type: 'FilterStatement'; readonly filter: Expression; readonly body: Block }
  | { readonly type: 'Break' }
  | { readonly type: 'Continue' };

export type Token = Node<string, string>;

/** The scanner turns these forms into calls of functions that no template can name. */
export const PARENTHESES = '(group)';
export const TUPLE = '(tuple)';
export const INCLUDE = '(include)';
export const DO = '(do)';
export const BLOCK = '(block)';

/** A form of Jinja that has no equal in Liquid. The message ends with a suggestion. */
export class JinjaRefusal extends Error {
  line: number | undefined;
}

export function refuse(reason: string): never {
  throw new JinjaRefusal(reason);
}

export const nameOf = (node: Expression): string =>
  node.type === 'Identifier' ? node.value : refuse('expected a name: simplify the expression with set');

export const isCallOf = (node: Statement, name: string): boolean =>
  node.type === 'CallExpression' && node.callee.type === 'Identifier' && node.callee.value === name;

export const withoutParentheses = (node: Expression): Expression =>
  node.type === 'CallExpression' && isCallOf(node, PARENTHESES) && node.args[0]
    ? withoutParentheses(node.args[0])
    : node;

/** Returns true if a part of the tree has this name. */
export function mentions(tree: unknown, name: string): boolean {
  if (typeof tree !== 'object' || tree === null) return tree === name;
  return (tree instanceof Map ? [...tree] : Object.values(tree)).some((part) => mentions(part, name));
}
