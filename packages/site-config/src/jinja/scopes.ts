/** Jinja's names end with their loop or macro, but Liquid's last to the end. So each name of each scope gets its own in Liquid. */
import { path, RESERVED, type Code } from './liquid.ts';
import { isCallOf, nameOf, refuse, type Block, type Expression, type Macro } from './tree.ts';

export interface NameBinding {
  readonly code: Code;
  /** Another name can refer to the same list or dictionary. */
  isShared: boolean;
  /** A method such as `append` changes it. In Liquid, that creates a copy, which other names would not see. */
  isChanged: boolean;
  /** In Liquid, a namespace is a dictionary, so only its fields behave as in Jinja. */
  isNamespace?: boolean;
}

export class NameScope {
  readonly names = new Map<string, NameBinding>();
  readonly macros = new Map<string, Macro>();
  readonly #outer: NameScope | undefined;
  /** How often each name is in use, in all scopes. */
  readonly #taken: Map<string, number>;
  readonly #variables = new Map<string, boolean>();
  readonly #own: string[] = [];

  constructor(outer?: NameScope) {
    this.#outer = outer;
    this.#taken = outer === undefined ? new Map(RESERVED.map((name) => [name, 1])) : outer.#taken;
  }

  /** Returns a name that is not in use in Liquid. No name of Jinja has a hyphen. */
  fresh(name: string): Code {
    const count = 1 + (this.#taken.get(name) ?? 0);
    this.#taken.set(name, count);
    this.#own.push(name);
    return path(count === 1 ? name : `${name}-${String(count)}`);
  }

  /** Frees the names of this scope. */
  close(): void {
    for (const name of this.#own) this.#taken.set(name, (this.#taken.get(name) ?? 1) - 1);
  }

  define(name: string, code = this.fresh(name)): NameBinding {
    const binding = { code, isShared: true, isChanged: false };
    this.names.set(name, binding);
    return binding;
  }

  find(name: string): NameBinding | undefined {
    return this.names.get(name) ?? this.#outer?.find(name);
  }

  /** Returns the names whose values a template can change in place. */
  changeable(): readonly string[] {
    return [
      ...[...this.names].filter(([, { isShared }]) => !isShared).map(([name]) => name),
      ...(this.#outer?.changeable() ?? []),
    ];
  }

  /** Notes that a name refers to a variable of the node. */
  noteVariable(name: string, isDirect = true): void {
    if (isDirect || !this.#variables.has(name)) this.#variables.set(name, isDirect);
    this.#outer?.noteVariable(name, false);
  }

  /** In Jinja, a `set` hides a variable even from earlier loops, unless this scope has read it itself. */
  hidesEarlier(name: string): boolean {
    return this.#variables.get(name) === false;
  }

  withMacro(name: string): NameScope | undefined {
    return this.macros.has(name) ? this : this.#outer?.withMacro(name);
  }

  /** Notes that a value is stored under another name. */
  share(node: Expression): void {
    for (const name of aliasedIn(node)) {
      const binding = this.find(name);
      // The next pass of a loop would change it again.
      if (binding?.isChanged === true && !this.names.has(name)) refuseChange(name);
      if (binding !== undefined) binding.isShared = true;
    }
  }

  /** Returns the name in Liquid of a value that is changed in place. */
  change(node: Expression): Code {
    const binding = node.type === 'Identifier' ? this.find(node.value) : undefined;
    if (binding === undefined || binding.isShared)
      return refuseChange(node.type === 'Identifier' ? node.value : 'this value');
    binding.isChanged = true;
    return binding.code;
  }
}

const refuseChange = (name: string): never =>
  refuse(
    `cannot change ${name} in place, because another name can refer to it: build a new value with + or combine`,
  );

/** Returns the names whose very value can be a part of the result. */
function aliasedIn(node: Expression): readonly string[] {
  if (node.type === 'Identifier') return [node.value];
  if (node.type === 'MemberExpression' && node.object.type === 'Identifier') return [];
  if (
    node.type === 'FilterExpression' &&
    /^(?:length|count|join)$/u.test(
      nameOf(node.filter.type === 'CallExpression' ? node.filter.callee : node.filter),
    )
  )
    return [];
  const parts: unknown[] =
    node.type === 'ObjectLiteral' ? [...node.value.values()] : Object.values(node).flat();
  return parts.flatMap((part) =>
    typeof part === 'object' && part !== null ? aliasedIn(part as Expression) : [],
  );
}

/** Returns true if the expression always creates a new list or dictionary. */
export const isNewValue = (node: Expression): boolean =>
  node.type === 'ArrayLiteral' ||
  node.type === 'ObjectLiteral' ||
  isCallOf(node, 'namespace') ||
  isCallOf(node, 'dict') ||
  (node.type === 'BinaryExpression' && node.operator.value === '+');

export const targetsOf = (node: Expression): readonly string[] =>
  (node.type === 'TupleLiteral' ? node.value : [node]).map(nameOf);

/** Returns the names that a block can set in its own scope. */
export const assignedIn = (block: Block): readonly string[] =>
  block.flatMap((node) => {
    if (node.type === 'If') return assignedIn([...node.body, ...node.alternate]);
    return node.type === 'Set' && node.assignee.type !== 'MemberExpression' ? targetsOf(node.assignee) : [];
  });
