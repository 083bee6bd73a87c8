/** Translates a Jinja template into Liquid with the same output, or refuses it. Nothing of the template runs here. */
import type { Arguments } from './calls.ts';
import { Expressions, type ExpressionContext } from './expressions.ts';
import { collection, item, LiquidWriter, literal, operand, path, piped, type Code } from './liquid.ts';
import { parseJinja, type Dialect } from './parse.ts';
import { assignedIn, isNewValue, NameScope, targetsOf, type NameBinding } from './scopes.ts';
import { BLOCK, DO, INCLUDE, isCallOf, mentions, nameOf, JinjaRefusal, refuse } from './tree.ts';
import type { SetTag, Block, Expression, For, If, Mark, Statement } from './tree.ts';

export const SOURCE_BYTES_MAX = 1024 * 1024;
/** Macros and included files are copied to each place that uses them. */
const EXPANDED_MAX = 4 * SOURCE_BYTES_MAX;
const STATEMENT_COST = 20;
const EXPANSION_DEPTH_MAX = 10;

export interface ConvertOptions {
  /** Returns the text of an included template, or throws a `JinjaRefusal`. */
  readonly include?: (name: string) => string;
  /** Returns the value of a variable that names the role, or undefined for any other variable. */
  readonly ofRole?: ExpressionContext['ofRole'];
  /** The text is the value of a variable. */
  readonly isValue?: boolean;
}

export interface Converted {
  readonly liquid: string;
  /** What the output depends on, besides variables. Each begins with its line. */
  readonly warnings: readonly string[];
}

class Converter implements ExpressionContext {
  readonly out = new LiquidWriter();
  readonly warnings = new Map<string, number>();
  line = 1;
  readonly #options: ConvertOptions;
  readonly #dialect: Dialect;
  readonly #expressions = new Expressions(this);
  readonly #expanding: string[] = [];
  /** Bindings that still have the value of the outer scope. */
  readonly #unassigned = new Set<NameBinding>();
  /** The lists of the open loops. */
  readonly #iterated: Expression[] = [];
  readonly #macroNames = new Set<string>();
  #scope = new NameScope();
  /** The outermost scope of the open file. A `block` sees only its names. */
  #top = this.#scope;
  /** The scope around the macro or included file that is being expanded. */
  #outside: NameScope | undefined;
  /** The open macro or block has no fixed text, so one output can be its result. */
  #keepsType = false;
  #conditions = 0;
  /** The number of open branches and loops, which a node can skip. */
  #skippable = 0;
  #work = 0;

  constructor(options: ConvertOptions) {
    this.#options = options;
    this.#dialect = { trim_blocks: true, lstrip_blocks: false, isValue: options.isValue === true };
  }

  template(text: string): void {
    this.#work += text.length;
    const outer = this.#top;
    this.#top = this.#scope;
    this.#block(parseJinja(text, this.#dialect));
    this.#top = outer;
  }

  deferring(what: string, translate: () => Code): Code {
    try {
      return translate();
    } catch (error) {
      if (!(error instanceof JinjaRefusal) || (this.#skippable === 0 && !this.#dialect.isValue)) throw error;
      this.warn(`a node that needs this line gets no file: ${error.message}`);
      // No variable can have this name.
      return piped(item(path('variables'), literal(`unsupported ${what}`)), 'mandatory');
    }
  }

  local(name: string): Code | undefined {
    const binding = this.#scope.find(name);
    if (binding === undefined) this.#scope.noteVariable(name);
    return binding?.code;
  }

  ofRole(name: string): string | null | undefined {
    return this.#options.ofRole?.(name);
  }

  isNamespace(name: string): boolean {
    return this.#scope.find(name)?.isNamespace === true;
  }

  warn(text: string): void {
    if (!this.warnings.has(text)) this.warnings.set(text, this.line);
  }

  expand(name: string, values: () => Arguments): Code | undefined {
    const home = this.#scope.withMacro(name);
    const macro = home?.macros.get(name);
    if (macro === undefined) return undefined;
    const { positional, named } = values();
    return this.#captured(name, macro.body, () =>
      this.#expansion(`the macro ${name}`, home, () => {
        for (const [at, parameter] of macro.args.entries()) {
          const hasDefault = parameter.type === 'KeywordArgumentExpression';
          const key = hasDefault ? parameter.key.value : nameOf(parameter);
          const value =
            positional[at] ??
            named.get(key) ??
            (hasDefault ? this.#value(parameter.value) : item(collection('dict', []), literal(key)));
          this.#assign(this.#scope.define(key).code, value);
        }
        this.#block(macro.body);
      }),
    );
  }

  #value(node: Expression): Code {
    return this.#expressions.value(node);
  }

  #assign(name: Code, value: Code): void {
    this.out.tag(`assign ${name.text} = ${value.text}`);
  }

  #inScope(write: () => void, outer = this.#scope): void {
    const previous = this.#scope;
    this.#scope = new NameScope(outer);
    write();
    this.#scope.close();
    this.#scope = previous;
  }

  #captured(name: string, body: Block, write = (): void => this.#block(body)): Code {
    const result = this.#scope.fresh(`${name}-text`);
    this.out.tag(`capture ${result.text}`);
    const outer = this.#keepsType;
    this.#keepsType = !body.some((node) => node.type === 'StringLiteral' && node.value !== '');
    this.#inScope(write);
    this.#keepsType = outer;
    this.out.tag('endcapture');
    return result;
  }

  #expansion(what: string, outer: NameScope | undefined, write: () => void): void {
    if (this.#expanding.includes(what)) refuse(`${what} uses itself: replace the recursion with loops`);
    if (this.#expanding.push(what) > EXPANSION_DEPTH_MAX)
      refuse('macros and includes are nested too deeply: merge some');
    const [line, outside] = [this.line, this.#outside];
    this.#outside = outer;
    this.#inScope(write, outer);
    [this.line, this.#outside] = [line, outside];
    this.#expanding.pop();
  }

  #block(block: Block): void {
    for (const node of block) {
      this.#work += STATEMENT_COST;
      if (Math.max(this.#work, this.out.length) > EXPANDED_MAX)
        refuse('with its macros and includes, the template is too large: split it');
      this.#statement(node);
    }
  }

  #statement(node: Statement): void {
    if (node.type === 'Comment') this.#mark(node.value);
    else if (node.type === 'StringLiteral' && node.value !== '') this.out.text(node.value);
    else if (node.type === 'If') this.#if(node);
    else if (node.type === 'For') this.#for(node);
    else if (node.type === 'Set') this.#set(node);
    else if (node.type === 'Break' || node.type === 'Continue') this.out.tag(node.type.toLowerCase());
    else if (node.type === 'Macro') {
      if (this.#conditions > 0 && this.#scope.withMacro(node.name.value))
        refuse('a condition redefines a macro: move the condition into it');
      this.#scope.macros.set(node.name.value, node);
      this.#macroNames.add(node.name.value);
    } else if (
      node.type === 'FilterStatement' &&
      node.filter.type === 'Identifier' &&
      node.filter.value === BLOCK
    )
      this.#inScope(() => this.#block(node.body), this.#top);
    else if (node.type === 'FilterStatement')
      this.out.output(this.#expressions.filter(this.#captured('block', node.body), node.filter));
    else this.#output(node);
  }

  #output(node: Expression): void {
    const args = node.type === 'CallExpression' ? node.args : [];
    if (isCallOf(node, 'range')) refuse('Ansible prints no numbers for a range: add | list');
    if (this.#keepsType && mentions(node, 'SelectExpression'))
      refuse(`this inline condition can leave a macro or a block undefined: add else ''`);
    if (isCallOf(node, INCLUDE)) this.#include(args);
    else if (isCallOf(node, DO)) {
      if (!args.every((each) => this.#changeInPlace(each)))
        refuse('do supports only append, extend and update: use set');
    } else if (!this.#changeInPlace(node)) this.out.output(this.#expressions.printed(node));
  }

  #mark(mark: Mark): void {
    if (mark === 'trimmedNewline') this.out.breakLine();
    else if ('line' in mark) this.line = mark.line;
    else this.out.tag(`# ${mark.comment.trim().replaceAll('%}', '% }').replaceAll('\n', '\n   # ')}`);
  }

  #include([file, ...others]: readonly Expression[]): void {
    if (file?.type !== 'StringLiteral' || others.length > 0 || this.#options.include === undefined)
      refuse('include needs one fixed name of a file: use if to choose between files');
    const [text, line] = [this.#options.include(file.value), this.line];
    if (text.startsWith('#jinja2:'))
      refuse(`Ansible would print the #jinja2 line of ${file.value}: remove it`);
    try {
      this.#expansion(file.value, this.#scope, () => this.template(text));
    } catch (error) {
      if (error instanceof JinjaRefusal)
        Object.assign(error, {
          line,
          message: `${file.value}, line ${String(error.line ?? this.line)}: ${error.message}`,
        });
      throw error;
    }
  }

  #if(node: If): void {
    // If no branch sets a name, it keeps the value of the outer scope.
    for (const name of assignedIn([node])) {
      if (this.#scope.names.has(name)) continue;
      const outer = this.#expressions.name(name);
      const isOutside = this.local(name) === undefined;
      const binding = this.#scope.define(name);
      if (isOutside) this.#unassigned.add(binding);
      this.#assign(binding.code, outer);
      this.out.breakLine();
    }
    this.#conditions += 1;
    this.#branches('if', node);
    this.#conditions -= 1;
    this.out.tag('endif');
  }

  #branches(tag: 'if' | 'elsif', { test, body, alternate }: If): void {
    // `{% if list.append(x) %}{% endif %}` is a common way to call a method.
    this.out.tag(`${tag} ${tag === 'if' && this.#changeInPlace(test) ? 'false' : this.#value(test).text}`);
    this.#skippable += 1;
    this.#block(body);
    const [next] = alternate;
    // A macro in a condition needs tags before that condition.
    if (next?.type === 'If' && ![...this.#macroNames].some((name) => mentions(next.test, name)))
      this.#branches('elsif', next);
    else if (next !== undefined) {
      this.out.tag('else');
      this.#block(alternate);
    }
    this.#skippable -= 1;
  }

  /** Writes the start of a loop, and returns its element. */
  #openLoop(target: Expression, list: Code): Code {
    const isPair = target.type === 'TupleLiteral';
    const element = isPair ? this.#scope.fresh('entry') : this.#scope.define(nameOf(target)).code;
    this.out.tag(`for ${element.text} in ${operand(list)}`);
    if (isPair)
      for (const [at, name] of targetsOf(target).entries())
        this.#assign(this.#scope.define(name).code, item(element, literal(at)));
    return element;
  }

  #for({ loopvar, iterable, body, defaultBlock }: For): void {
    let [list, test] =
      iterable.type === 'SelectExpression'
        ? [this.#value(iterable.lhs), iterable.test]
        : [this.#value(iterable), undefined];
    if (mentions(test, 'loop')) refuse('the condition of a loop reads loop: store that value with set first');
    // `loop.last` and `else` depend on the elements that pass the condition.
    if (test !== undefined && (defaultBlock.length > 0 || mentions(body, 'loop') || mentions(body, INCLUDE)))
      [list, test] = [this.#selection(loopvar, list, test, body), undefined];
    this.#inScope(() => {
      const element = this.#openLoop(loopvar, list);
      // In Liquid, the element of a loop hides an assignment to its name.
      if (loopvar.type === 'Identifier' && assignedIn(body).includes(loopvar.value))
        this.#assign(this.#scope.define(loopvar.value).code, element);
      this.#scope.define('loop', path('forloop'));
      if (test !== undefined) this.out.tag(`if ${this.#value(test).text}`);
      this.#iterated.push(iterable.type === 'SelectExpression' ? iterable.lhs : iterable);
      this.#skippable += 1;
      this.#block(body);
      this.#skippable -= 1;
      this.#iterated.pop();
      if (test !== undefined) this.out.tag('endif');
    });
    if (defaultBlock.length > 0) this.out.tag('else');
    this.#inScope(() => this.#block(defaultBlock));
    this.out.tag('endfor');
  }

  #selection(target: Expression, list: Code, test: Expression, body: Block): Code {
    if (
      this.#scope
        .changeable()
        .some((name) => !mentions(target, name) && mentions(test, name) && mentions(body, name))
    )
      refuse('the loop can change what its own condition reads: use if inside of the loop');
    const selected = this.#scope.fresh('selected');
    this.#assign(selected, collection('list', []));
    this.#inScope(() => {
      const element = this.#openLoop(target, list);
      this.out.tag(`if ${this.#value(test).text}`);
      this.#assign(selected, piped(selected, 'push', element));
    });
    for (const tag of ['endif', 'endfor']) this.out.tag(tag);
    this.out.breakLine();
    return selected;
  }

  #set({ assignee, value, body }: SetTag): void {
    let code = literal(null);
    if (value === null) code = this.#captured(nameOf(assignee), body);
    else if (!this.#changeInPlace(value)) {
      code = this.#value(value);
      this.#scope.share(value);
    }
    if (assignee.type === 'MemberExpression') {
      const owner = this.#changed(assignee.object);
      this.#assign(
        owner,
        piped(owner, 'combine', collection('dict', [literal(nameOf(assignee.property)), code])),
      );
    } else if (assignee.type === 'TupleLiteral') {
      const parts = this.#scope.fresh('parts');
      this.#assign(parts, code);
      for (const [at, name] of targetsOf(assignee).entries())
        this.#bind(name, item(parts, literal(at)), null);
    } else this.#bind(nameOf(assignee), code, value);
  }

  #bind(name: string, value: Code, source: Expression | null): void {
    const isNew = source !== null && isNewValue(source);
    const known = this.#scope.names.get(name);
    if (known === undefined && this.#scope.hidesEarlier(name))
      refuse(`in Ansible, this set hides a variable ${name} from the loops above: rename it`);
    const binding = known ?? this.#scope.define(name);
    const isReplaced = this.#unassigned.delete(binding) || known === undefined || this.#conditions === 0;
    binding.isNamespace = source !== null && isCallOf(source, 'namespace');
    binding.isShared = !isNew || (binding.isShared && !isReplaced);
    this.#assign(binding.code, value);
  }

  #changed(node: Expression): Code {
    // Liquid runs a macro even if `and`, `or` or an inline condition skips its result.
    if (
      this.#expanding.length > 0 &&
      node.type === 'Identifier' &&
      this.#outside?.find(node.value) === this.#scope.find(node.value)
    )
      refuse(`a macro or an included file changes ${node.value}: move this tag into the template`);
    if (
      node.type === 'Identifier' &&
      this.#iterated.some((list) => list.type === 'Identifier' && list.value === node.value)
    )
      refuse(`the loop changes its own list ${node.value}: collect the elements in another one`);
    return this.#scope.change(node);
  }

  /** Writes a call such as `list.append(x)` as an assignment. Returns false for other expressions. */
  #changeInPlace(node: Expression): boolean {
    if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return false;
    const [method, [argument, ...others]] = [nameOf(node.callee.property), node.args];
    if (!/^(?:append|extend|update)$/u.test(method) || argument === undefined) return false;
    const value =
      method === 'update' && (others.length > 0 || argument.type !== 'ObjectLiteral')
        ? this.#value({ ...node, callee: { type: 'Identifier', value: 'dict' } })
        : this.#value(argument);
    for (const each of node.args) this.#scope.share(each);
    const owner = this.#changed(node.callee.object);
    this.#assign(
      owner,
      method === 'extend'
        ? piped(owner, 'plus', piped(value, 'list'))
        : piped(owner, method === 'append' ? 'push' : method, value),
    );
    return true;
  }
}

/** Throws a `JinjaRefusal` with its line. */
export function convertJinja(text: string, options: ConvertOptions = {}): Converted {
  const converter = new Converter(options);
  let newlines = 0;
  while (text.at(-1 - newlines) === '\n') newlines += 1;
  try {
    if (text.length > SOURCE_BYTES_MAX || newlines > 9_999) refuse('the template is too large: split it');
    converter.out.tag(newlines === 1 ? 'ansible' : `ansible final_newlines: ${String(newlines)}`);
    converter.out.breakLine();
    // Ansible keeps the line endings only in a file without tags.
    if (/\{[{%#]|^#jinja2:/u.test(text)) converter.template(text);
    else converter.out.text(text);
  } catch (error) {
    const refusal =
      error instanceof RangeError ? new JinjaRefusal('the template is nested too deeply: split it') : error;
    if (refusal instanceof JinjaRefusal) refusal.line ??= converter.line;
    throw refusal;
  }
  return {
    liquid: converter.out.finish(newlines > 0),
    warnings: Array.from(converter.warnings, ([warning, line]) => `line ${String(line)}: ${warning}`),
  };
}
