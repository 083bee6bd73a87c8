/** Translates the expressions of Jinja. */
import {
  DICT_ATTRIBUTE,
  isFact,
  OF_PLAYBOOK,
  ONLY_SETTINGS,
} from '@pact-journal/boot-files/internal/ansible';
import { filtered, type Arguments } from './calls.ts';
import { collection, compared, item, literal, logical, path, piped, type Code } from './liquid.ts';
import {
  mentions,
  nameOf,
  PARENTHESES,
  refuse,
  TUPLE,
  withoutParentheses,
  type Binary,
  type Call,
  type Expression,
  type MemberAccess,
} from './tree.ts';

export interface ExpressionContext {
  /** Returns a name that the template has defined. */
  local(name: string): Code | undefined;
  /** Returns the output of a macro, or undefined if there is none with this name. */
  expand(name: string, values: () => Arguments): Code | undefined;
  ofRole(name: string): string | null | undefined;
  isNamespace(name: string): boolean;
  warn(text: string): void;
  /** For an expression that changes nothing. Where a node can skip it, its refusal becomes a value that fails when it is used. */
  deferring(what: string, translate: () => Code): Code;
}

const CONSTANTS: ReadonlyMap<string, Code> = new Map([
  ...Object.entries({ true: true, True: true, false: false, False: false, none: null, None: null }).map(
    ([name, value]) => [name, literal(value)] as const,
  ),
  ...Object.entries({
    inventory_hostname: 'node.name',
    hostvars: 'nodes',
    groups: 'groups',
    vars: 'variables',
  }).map(([name, text]) => [name, path(text)] as const),
]);

const ARITHMETIC: Readonly<Record<string, string>> = {
  '+': 'plus',
  '-': 'minus',
  '*': 'times',
  '/': 'divided_by',
  '//': 'floor_divided_by',
  '%': 'modulo',
  '**': 'power',
};
const COMPARISON = /^(?:[=!<>]=|[<>]|in|not in)$/u;

const LOOP_FIELD = /^(?:(?:rev)?index0?|first|last|length)$/u;
/** Methods that equal the filter with their name. */
const METHOD =
  /^(?:items|keys|values|get|index|find|split|splitlines|lower|upper|capitalize|[lr]strip|[lr]just|zfill|replace|startswith|endswith)$/u;
export const RANDOM_ORDER = 'gives strings a random order in Ansible, but keeps their order here';
const LENGTH_MAX = 32_000;
const DEPTH_MAX = 150;

export class Expressions {
  readonly #around: ExpressionContext;
  #depth = 0;

  constructor(around: ExpressionContext) {
    this.#around = around;
  }

  value(node: Expression): Code {
    if (++this.#depth > DEPTH_MAX) refuse('an expression is nested too deeply: split it with set');
    const code = this.#translate(node);
    this.#depth -= 1;
    if (code.text.length > LENGTH_MAX) refuse('an expression is too long: split it with set');
    return code;
  }

  /** For a value that is printed: there, a condition without `else` gives an empty string. */
  printed(given: Expression): Code {
    const node = withoutParentheses(given);
    if (node.type === 'SelectExpression')
      return piped(this.value(node.test), 'ternary', this.printed(node.lhs), literal(''));
    if (node.type === 'Ternary')
      return piped(
        this.value(node.condition),
        'ternary',
        this.printed(node.trueExpr),
        this.printed(node.falseExpr),
      );
    return this.value(node);
  }

  #translate(node: Expression): Code {
    switch (node.type) {
      case 'StringLiteral':
      case 'IntegerLiteral':
        return literal(node.value);
      case 'FloatLiteral':
        return /^\d+\.\d+$/u.test(String(node.value))
          ? literal(node.value)
          : piped(literal(String(node.value)), 'float');
      case 'ArrayLiteral':
      case 'TupleLiteral':
        return collection(
          node.type === 'ArrayLiteral' ? 'list' : 'tuple',
          node.value.map((each) => this.value(each)),
        );
      case 'ObjectLiteral':
        return collection(
          'dict',
          [...node.value].flat().map((each) => this.value(each)),
        );
      case 'Identifier':
        if (this.#around.isNamespace(node.value))
          refuse(`${node.value} is a namespace: use one of its fields`);
        return this.name(node.value);
      case 'MemberExpression':
        return this.#member(node);
      case 'CallExpression':
        return this.#call(node);
      case 'BinaryExpression':
        return this.#binary(node);
      case 'UnaryExpression':
        return this.#unary(node.operator.value, this.value(node.argument));
      case 'FilterExpression':
        return this.filter(this.value(node.operand), node.filter);
      case 'Ternary':
        return piped(
          this.value(node.condition),
          'ternary',
          this.value(node.trueExpr),
          this.value(node.falseExpr),
        );
      case 'SelectExpression':
        return refuse('this inline condition needs a value for both cases: add else');
      case 'KeywordArgumentExpression':
      case 'KeywordSpreadExpression':
      case 'SliceExpression':
      case 'SpreadExpression':
        return refuse('* and ** in a call are not supported: list the arguments');
    }
  }

  name(name: string): Code {
    const local = this.#around.local(name);
    if (local?.text === 'forloop')
      refuse('loop has only index, index0, revindex, revindex0, first, last and length: use one of them');
    if (local !== undefined) return local;
    if (/^(?:self|varargs|kwargs|caller)$/u.test(name))
      refuse(`${name} is not supported: use a macro with named parameters`);
    const ofRole = this.#around.ofRole(name);
    if (ofRole !== undefined) {
      this.#around.warn(
        `${name} becomes ${ofRole ?? 'none'}: set it if your playbook names the role differently`,
      );
      return literal(ofRole);
    }
    if (OF_PLAYBOOK.test(name))
      return this.#around.deferring(name, () =>
        refuse(`${name} exists only while a playbook runs: use a variable or a group instead`),
      );
    if (name === 'groups' || name === 'hostvars')
      this.#around.warn(
        'only a global template sees the nodes of other virtual clusters in groups and hostvars',
      );
    if (name === 'item')
      this.#around.warn('item comes from the loop of a task: set it at the top of the template');
    if (/^ansible_(?!managed$)/u.test(name) && !isFact(name))
      this.#around.warn(`${name} has a value only if you declare it as a variable`);
    if (ONLY_SETTINGS.test(name))
      this.#around.warn(`an import turns ${name} into settings: declare it as a variable too`);
    this.#noteFact(name);
    return CONSTANTS.get(name) ?? item(path('variables'), literal(name));
  }

  #noteFact(name: string): void {
    if (/^ansible_(?:hostname|nodename|fqdn|domain|default_ipv4)$/u.test(name))
      this.#around.warn(`${name} comes from the node's name or address, unless you declare it as a variable`);
    else if (isFact(name) && name !== 'ansible_facts')
      this.#around.warn(`${name} is a fact: declare it as a variable`);
  }

  filter(input: Code, filter: Expression): Code {
    const name = nameOf(filter.type === 'CallExpression' ? filter.callee : filter);
    if (/(?:union|intersect|difference)$/u.test(name)) this.#around.warn(`${name} ${RANDOM_ORDER}`);
    const values = this.arguments(filter.type === 'CallExpression' ? filter.args : []);
    return this.#around.deferring(name, () => filtered(input, name, values));
  }

  arguments(nodes: readonly Expression[]): Arguments {
    const [positional, named] = [new Array<Code>(), new Map<string, Code>()];
    for (const node of nodes)
      if (node.type === 'KeywordArgumentExpression') named.set(node.key.value, this.value(node.value));
      else positional.push(this.value(node));
    return { positional, named };
  }

  #unary(sign: string, code: Code): Code {
    if (sign === 'not') return piped(code, 'not');
    const factor = sign === '-' ? -1 : 1;
    return typeof code.value === 'number'
      ? literal(factor * code.value)
      : piped(piped(code, 'minus', literal(0)), 'times', literal(factor));
  }

  #binary({ operator, left, right }: Binary): Code {
    const sign = operator.value;
    const inner = left.type === 'BinaryExpression' ? left : undefined;
    if (sign === '~') {
      // The parser gives ~ the precedence of +, but it binds more tightly in Jinja.
      const regrouped = tightened({ type: 'BinaryExpression', operator, left, right });
      return regrouped.operator.value === '~'
        ? piped(this.printed(left), 'append', this.printed(right))
        : this.value(regrouped);
    }
    if (COMPARISON.test(sign) && inner !== undefined && COMPARISON.test(inner.operator.value))
      return logical('and', this.value(inner), this.value({ ...inner, operator, left: inner.right, right }));
    const [a, b] = [this.value(left), this.value(right)];
    if (sign === 'and' || sign === 'or') return logical(sign, a, b);
    if (sign === 'in') return compared(b, 'contains', a);
    if (sign === 'not in') return piped(compared(b, 'contains', a), 'not');
    if (sign === '+' && [a, b].some(({ text }) => text.endsWith('| tojson')))
      refuse('next to tojson, + escapes HTML: use ~');
    const filter = ARITHMETIC[sign];
    return filter === undefined ? compared(a, sign, b) : piped(a, filter, b);
  }

  #member({ object, property, computed }: MemberAccess): Code {
    if (property.type === 'SliceExpression') {
      const { start, stop, step } = property;
      if (step === undefined)
        return piped(
          this.value(object),
          'between',
          ...[start, stop].map((each) => (each ? this.value(each) : literal(null))),
        );
      return (start ?? stop) === undefined && this.value(step).value === -1
        ? piped(this.value(object), 'reverse')
        : refuse('a slice with a step is not supported: use a loop');
    }
    const key = !computed && property.type === 'Identifier' ? literal(property.value) : this.value(property);
    const field = typeof key.value === 'string' ? key.value : '';
    if (
      object.type === 'Identifier' &&
      this.#around.local(object.value)?.text === 'forloop' &&
      LOOP_FIELD.test(field)
    )
      return path(`forloop.${field.replace('rev', 'r')}`);
    if (
      object.type === 'Identifier' &&
      object.value === 'hostvars' &&
      key.text === 'node.name' &&
      !this.#around.local('hostvars')
    )
      return path('node.variables');
    if (!computed && DICT_ATTRIBUTE.test(field))
      refuse(`.${field} is an attribute of Python: write ['${field}'] for a key`);
    if (field === 'ansible_managed' && mentions(object, 'hostvars'))
      refuse('hostvars has no ansible_managed: use it directly');
    const owner = object.type === 'Identifier' ? this.name(object.value) : this.value(object);
    this.#noteFact(owner.text.endsWith('ansible_facts') ? `ansible_${field}` : field);
    return item(owner, key);
  }

  #call({ callee, args }: Call): Code {
    if (callee.type === 'MemberExpression')
      return this.#method(this.value(callee.object), nameOf(callee.property), this.arguments(args));
    const name = nameOf(callee);
    const expanded = this.#around.expand(name, () => this.arguments(args));
    if (expanded !== undefined) return expanded;
    const { positional, named } = this.arguments(args);
    const [first, ...others] = positional;
    if (name === TUPLE) return collection('tuple', positional);
    if (name === 'dict' || name === 'namespace') {
      const fields = collection(
        'dict',
        [...named].flatMap(([key, value]) => [literal(key), value]),
      );
      return first === undefined ? fields : piped(piped(first, 'dict'), 'combine', fields);
    }
    if (name === PARENTHESES && first !== undefined && others.length === 0) return first;
    if (name === 'range' && first !== undefined) return piped(first, name, ...others);
    if (
      name === 'lookup' &&
      /^"(?:ansible\.builtin\.)?vars"$/u.test(first?.text ?? '') &&
      others[0] &&
      others.length === 1
    ) {
      const [variable, otherwise] = [item(path('variables'), others[0]), named.get('default')];
      return otherwise === undefined ? variable : piped(variable, 'default', otherwise);
    }
    const unsupported = (): never =>
      refuse(
        `${name}() is not supported, because a template runs no code and reads no files: declare its result as a variable`,
      );
    return /^(?:lookup|query|q|now)$/u.test(name) ? this.#around.deferring(name, unsupported) : unsupported();
  }

  #method(owner: Code, name: string, values: Arguments): Code {
    if (METHOD.test(name)) return filtered(owner, name, values);
    if (name === 'strip') return filtered(owner, 'trim', values);
    if (name === 'format') return filtered(owner, 'format_braces', values);
    if (name === 'join' && values.positional[0]) return piped(values.positional[0], name, owner);
    return refuse(`the method ${name}() is not supported here: use a filter, and set`);
  }
}

/** Turns `(a + b) ~ c` into `a + (b ~ c)`. */
function tightened(node: Binary): Binary {
  if (node.operator.value !== '~' || node.left.type !== 'BinaryExpression') return node;
  const left = tightened(node.left);
  return /^[-+]$/u.test(left.operator.value) ? { ...left, right: { ...node, left: left.right } } : node;
}
