/**
 * Turns the compiler's types into lines of the form `NAME KEY TYPE`. A type without an export gets a name with `~`.
 * surface/README.md explains the lines.
 */
import ts from 'typescript';
import { alternativesOf, print, shape, union, type Shape } from './shape.ts';
import { hasFlag, hasTag, isForeign } from '../sources.ts';

const { TypeFlags, SymbolFlags, ObjectFlags, ModifierFlags } = ts;
const ABSENT = TypeFlags.Undefined | TypeFlags.Null;
const COMPOSED = TypeFlags.Object | TypeFlags.Intersection;

export class TypeWriter {
  readonly #checker: ts.TypeChecker;
  readonly #lines: string[] = [];
  readonly #names = new Map<ts.Type, string>();
  /** The types whose description is in progress. */
  readonly #open = new Set<ts.Type>();
  readonly #taken = new Set<string>();
  /** The exported unions. The compiler forgets their names in `Name | undefined`. */
  readonly #unions: { readonly name: string; readonly members: readonly ts.Type[] }[] = [];
  /** Lines are written last, when every export has its name. */
  readonly #pending: (() => void)[] = [];

  readonly #showsInternal: boolean;

  /** With `showsInternal`, a type with the tag `@internal` gets its lines like any other. */
  constructor(checker: ts.TypeChecker, showsInternal = false) {
    this.#showsInternal = showsInternal;
    this.#checker = checker;
  }

  addType(name: string, symbol: ts.Symbol): void {
    const type = this.#checker.getDeclaredTypeOfSymbol(symbol);
    const isOwn = type.aliasSymbol === symbol || (type.symbol as ts.Symbol | undefined) === symbol;
    if (this.#names.has(type) || !isOwn) {
      this.#pending.push(() => this.#writeAlias(name, this.#describe(type, name)));
      return;
    }
    if (type.isUnion() && type.aliasTypeArguments === undefined)
      this.#unions.push({ name, members: type.types });
    this.#define(name, type);
  }

  /** Gives a type a name without lines, because another record describes it. */
  addReference(name: string, symbol: ts.Symbol): void {
    const type = this.#checker.getDeclaredTypeOfSymbol(symbol);
    if (type.isClassOrInterface() && !this.#names.has(type)) this.#names.set(type, name);
  }

  addValue(name: string, symbol: ts.Symbol): void {
    const place = hasFlag(symbol, SymbolFlags.Class) ? `${name}~static` : name;
    this.#pending.push(() => this.#write(name, 'value', this.#describeSymbol(symbol, place)));
  }

  finish(): string[] {
    for (const write of this.#pending) write();
    return this.#lines;
  }

  #write(name: string, key: string, type: Shape): void {
    this.#lines.push(`${name} ${key} ${print(type)}`);
  }

  #writeAlias(name: string, type: Shape): void {
    for (const member of alternativesOf(type)) this.#write(name, 'type', member);
  }

  /** Gives a type a free name, and schedules its lines. */
  #define(wanted: string, type: ts.Type): string {
    let name = wanted;
    for (let count = 2; this.#taken.has(name); count += 1) name = `${wanted}~${String(count)}`;
    this.#taken.add(name);
    this.#names.set(type, name);
    this.#pending.push(() => {
      const inline = this.#describeInline(type, name);
      if (inline === undefined) this.#writeObject(name, type);
      else this.#writeAlias(name, inline);
    });
    return name;
  }

  #writeObject(name: string, type: ts.Type): void {
    const symbol = type.getSymbol();
    const isClass = symbol !== undefined && hasFlag(symbol, SymbolFlags.Class);
    this.#write(name, 'is', shape(isClass ? 'class' : isGenerated(symbol) ? 'generated' : 'object'));
    for (const base of this.#foreignBases(type)) this.#write(name, 'extends', this.#describe(base, name));
    for (const member of type.getProperties().filter(isPublicMember)) {
      // The compiler's name for a member such as `[Symbol.iterator]` ends in a serial number.
      const key = member.name.replace(/^__(@\w+)@\d+$/u, '$1').replaceAll(/[^\w$@./-]/gu, '_');
      const mark = hasFlag(member, SymbolFlags.Optional) ? '?' : '';
      const isRpc = isGenerated(symbol) && isMethodOfService(this.#checker.getTypeOfSymbol(member));
      this.#write(
        name,
        `.${key}${mark}`,
        isRpc ? shape('rpc') : this.#describeSymbol(member, `${name}~${key}`),
      );
    }
    for (const { keyType, type: value } of this.#checker.getIndexInfosOfType(type))
      this.#write(name, `[${this.#checker.typeToString(keyType)}]`, this.#describe(value, `${name}~item`));
    for (const call of type.getCallSignatures()) this.#write(name, 'call', this.#describeCall(call, name));
    for (const call of type.getConstructSignatures())
      if (!isHidden(call.declaration)) this.#write(name, 'new', this.#describeCall(call, name));
  }

  /** Returns ancestors such as `Error`. Their members are not listed. */
  #foreignBases(type: ts.Type): ts.Type[] {
    const parents = type.isIntersection() ? type.types : (targetOf(type).getBaseTypes() ?? []);
    return parents.flatMap((parent) =>
      foreignName(parent) === undefined ? this.#foreignBases(parent) : [parent],
    );
  }

  #describeSymbol(symbol: ts.Symbol, place: string): Shape {
    const type = this.#checker.getTypeOfSymbol(symbol);
    // The value of a limit or a default can change.
    if (type.isNumberLiteral()) return shape('number');
    const described = this.#describe(type, place);
    return hasFlag(symbol, SymbolFlags.Optional) ? withoutUndefined(described) : described;
  }

  #describeCall(signature: ts.Signature, place: string): Shape {
    const parameters = signature.parameters.map((symbol, at) => {
      const type = this.#describe(this.#checker.getTypeOfSymbol(symbol), `${place}~${String(at)}`);
      const node = symbol.valueDeclaration;
      if (node === undefined || !ts.isParameter(node)) return type;
      if (node.dotDotDotToken !== undefined) return shape('...', type);
      return this.#checker.isOptionalParameter(node) ? shape('?', withoutUndefined(type)) : type;
    });
    return shape('=>', ...parameters, this.#describe(signature.getReturnType(), `${place}~result`));
  }

  /** Returns the notation for a type. If the type needs its own lines, `place` becomes its name. */
  #describe(type: ts.Type, place: string): Shape {
    const known = this.#names.get(type);
    if (known !== undefined) return shape(known);
    const symbol = type.aliasSymbol ?? type.getSymbol();
    if (!this.#showsInternal && hasTag(symbol, 'internal')) return shape('internal');
    const foreign = foreignName(type);
    const isOwnName =
      symbol !== undefined &&
      hasFlag(symbol, SymbolFlags.TypeAlias | SymbolFlags.Class | SymbolFlags.Interface) &&
      symbol.declarations?.some(isForeign) === false &&
      !isStaticSide(type);
    if (foreign === undefined && !isOwnName) return this.#describeUnnamed(type, place);
    const args = this.#argumentsOf(type).map((each) => this.#describe(each, place));
    if (!isOwnName) return shape(foreign ?? 'unknown', ...args);
    const declared = this.#checker.getDeclaredTypeOfSymbol(symbol);
    const name = `${homeOf(symbol)}~${symbol.name}`;
    // Every generated file has a copy of the same helper types.
    if (isGenerated(symbol) && this.#taken.has(name)) return shape(name, ...args);
    return shape(this.#names.get(declared) ?? this.#define(name, declared), ...args);
  }

  #describeUnnamed(type: ts.Type, place: string): Shape {
    const isRecursive = this.#open.has(type);
    this.#open.add(type);
    const inline = isRecursive ? undefined : this.#describeInline(type, place);
    this.#open.delete(type);
    return inline ?? shape(this.#define(place.includes('~') ? place : `${place}~object`, type));
  }

  #argumentsOf(type: ts.Type): readonly ts.Type[] {
    if (/^(?:Buffer|\w+\d+Array)$/u.test(type.getSymbol()?.name ?? '')) return [];
    if (type.aliasSymbol !== undefined && !this.#checker.isArrayType(type))
      return type.aliasTypeArguments ?? [];
    if (!hasObjectFlag(type, ObjectFlags.Reference)) return [];
    const reference = type as ts.TypeReference;
    return this.#checker.getTypeArguments(reference).slice(0, reference.target.typeParameters?.length ?? 0);
  }

  /** Returns the structure of a type that fits on one line, or undefined for an object. */
  #describeInline(type: ts.Type, place: string): Shape | undefined {
    const each = (types: readonly ts.Type[]): Shape[] => types.map((one) => this.#describe(one, place));
    if (type.isUnion()) return this.#describeUnion(type, place);
    if (type.isStringLiteral()) return shape(JSON.stringify(type.value));
    if (hasFlag(type, TypeFlags.TemplateLiteral | TypeFlags.StringMapping)) return shape('string');
    if (hasFlag(type, TypeFlags.UniqueESSymbol)) return shape('symbol');
    // A type parameter, or a type that is computed from one.
    if (hasFlag(type, TypeFlags.Instantiable)) return shape('T');
    if (!hasFlag(type, COMPOSED)) return shape(this.#checker.typeToString(type));
    if (type.isIntersection() && type.types.some((part) => !hasFlag(part, TypeFlags.Object)))
      return shape('Branded', ...each(type.types.filter((part) => !hasFlag(part, TypeFlags.Object))));
    if (this.#checker.isTupleType(type)) {
      const items = this.#checker.getTypeArguments(type as ts.TypeReference);
      // A list of names that is declared `as const` can grow.
      if (items.every((item) => item.isLiteral())) return shape('ReadonlyArray', union(each(items)));
      return shape('Tuple', ...each(items));
    }
    const foreign = foreignName(type);
    if (foreign !== undefined) return shape(foreign, ...each(this.#argumentsOf(type)));
    if (type.getProperties().length > 0 || type.getConstructSignatures().length > 0) return undefined;
    const [call, overload] = type.getCallSignatures();
    if (call !== undefined) return overload === undefined ? this.#describeCall(call, place) : undefined;
    const [index] = this.#checker.getIndexInfosOfType(type);
    return index === undefined ? undefined : shape('Record', ...each([index.keyType, index.type]));
  }

  #describeUnion(type: ts.UnionType, place: string): Shape {
    const isSame = ({ members }: { readonly members: readonly ts.Type[] }): boolean =>
      members.every((one) => type.types.includes(one)) &&
      type.types.every((one) => members.includes(one) || hasFlag(one, ABSENT));
    const named = this.#names.has(type) ? undefined : this.#unions.find(isSame);
    const members = type.types
      .filter((member) => named?.members.includes(member) !== true)
      .map((member) => this.#describe(member, place + this.#labelOf(member)));
    if (named !== undefined) members.push(shape(named.name));
    const isBoolean = ({ head }: Shape): boolean => head === 'true' || head === 'false';
    const hasBoth = members.filter(isBoolean).length === 2;
    return union(members.map((member) => (hasBoth && isBoolean(member) ? shape('boolean') : member)));
  }

  /** Returns the discriminant of a member of a union, as a part of a name. */
  #labelOf(type: ts.Type): string {
    const members = hasFlag(type, COMPOSED) ? type.getProperties().filter(isPublicMember) : [];
    const label = members
      .map((member) => this.#checker.getTypeOfSymbol(member))
      .find((one) => one.isStringLiteral());
    const text = label?.value ?? members[0]?.name;
    return text === undefined ? '' : `~${text.replaceAll(/\W/gu, '_')}`;
  }
}

function hasObjectFlag(type: ts.Type, mask: number): boolean {
  return hasFlag(type, TypeFlags.Object) && ((type as ts.ObjectType).objectFlags & mask) !== 0;
}

const targetOf = (type: ts.Type): ts.Type =>
  hasObjectFlag(type, ObjectFlags.Reference) ? (type as ts.TypeReference).target : type;

/** Returns true for `typeof SomeClass`. */
const isStaticSide = (type: ts.Type): boolean =>
  type.aliasSymbol === undefined && hasObjectFlag(type, ObjectFlags.Anonymous);

/** Returns the name of a type from outside the workspace. Helpers of the language, such as `Omit`, have none. */
function foreignName(type: ts.Type): string | undefined {
  const files = type.aliasSymbol?.declarations
    ?.filter(isForeign)
    .map((node) => node.getSourceFile().fileName);
  if (files?.some((file) => !file.includes('/typescript/lib/')) === true) return type.aliasSymbol?.name;
  const symbol = type.getSymbol();
  const isNamed =
    symbol !== undefined &&
    hasFlag(symbol, SymbolFlags.Class | SymbolFlags.Interface | SymbolFlags.EnumMember);
  return isNamed && symbol.declarations?.some(isForeign) === true ? symbol.name : undefined;
}

const isGenerated = (symbol: ts.Symbol | undefined): boolean =>
  symbol?.declarations?.[0]?.getSourceFile().fileName.includes('/src/gen/') === true;

/** Returns true for a method of a generated client or service definition. `buf breaking` compares its messages. */
const isMethodOfService = (type: ts.Type): boolean =>
  type.getCallSignatures().length > 1 || type.getProperty('requestSerialize') !== undefined;

/** Returns the package that declares a symbol. */
function homeOf(symbol: ts.Symbol): string {
  return /.*\/([\w-]+)\/src\//u.exec(symbol.declarations?.[0]?.getSourceFile().fileName ?? '')?.[1] ?? '';
}

function isHidden(node: ts.Declaration | undefined): boolean {
  if (node === undefined) return false;
  const isInternal = ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal');
  return isInternal || (ts.getCombinedModifierFlags(node) & ModifierFlags.Private) !== 0;
}

function isPublicMember(member: ts.Symbol): boolean {
  if (member.name.startsWith('#') || hasFlag(member, SymbolFlags.Prototype)) return false;
  const nodes = member.declarations ?? [];
  return !nodes.some(isHidden) && !(nodes.length > 0 && nodes.every(isForeign));
}

const withoutUndefined = (type: Shape): Shape =>
  union(alternativesOf(type).filter(({ head }) => head !== 'undefined'));
