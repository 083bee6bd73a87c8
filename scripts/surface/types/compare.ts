/** Finds the recorded lines that a later surface no longer satisfies. Types are compared by structure, not by name. */
import {
  Declarations,
  flipped,
  isDeclaration,
  isExported,
  READ,
  type Member,
  type Use,
} from './declarations.ts';
import { alternativesOf, print, shape, union, type Shape } from './shape.ts';

export interface Break {
  readonly line: string;
  readonly reason: string;
}

/** A difference inside a type. It has no line until the comparison returns to the line that contains the type. */
type Difference = Pick<Break, 'reason'> & Partial<Break>;

/** The types that accept every value of another type. */
const WIDER: ReadonlyMap<string, readonly string[]> = new Map([
  ['Buffer', ['Uint8Array']],
  ['Array', ['ReadonlyArray', 'Iterable']],
  ['ReadonlyArray', ['Iterable']],
  ['Set', ['ReadonlySet', 'Iterable']],
  ['Map', ['ReadonlyMap']],
  ['AsyncGenerator', ['AsyncIterable', 'AsyncIterableIterator']],
  ['Generator', ['Iterable', 'IterableIterator']],
  ['true', ['boolean']],
  ['false', ['boolean']],
  ['undefined', ['void']],
]);

export function findBreaks(recorded: ReadonlySet<string>, later: ReadonlySet<string>): Break[] {
  const gone = [...recorded].filter(
    (line) => !isDeclaration(line) && !later.has(line) && !isRefined(line, later),
  );
  const changed = new Comparison(new Declarations(recorded), new Declarations(later)).run();
  const all = [...gone.map((line) => ({ line, reason: 'is gone' })), ...changed];
  const reasons = new Map<string, Set<string>>();
  for (const { line, reason } of all) reasons.set(line, (reasons.get(line) ?? new Set<string>()).add(reason));
  return [...reasons].map(([line, texts]) => ({ line, reason: [...texts].join('; ') }));
}

/** Returns true if the line names a JSON field of unknown type, and the later surface knows more about that field. */
function isRefined(line: string, later: ReadonlySet<string>): boolean {
  if (!/^json .* [.[]\S*$/u.test(line)) return false;
  return [...later].some((each) => each.startsWith(line) && /[ .[]/u.test(each.charAt(line.length)));
}

class Comparison {
  readonly #old: Declarations;
  readonly #new: Declarations;
  readonly #results = new Map<string, readonly Difference[]>();

  constructor(recorded: Declarations, later: Declarations) {
    this.#old = recorded;
    this.#new = later;
  }

  run(): Break[] {
    const values = [...this.#old.values].flatMap(([name, { line, type }]) => {
      const now = this.#new.values.get(name);
      return at(line, now === undefined ? [{ reason: 'is gone' }] : this.#compare(type, now.type, READ));
    });
    const uses = this.#old.uses();
    const types = [...this.#old.types].flatMap(([name, members]) => {
      if (!isExported(name)) return [];
      const { line } = this.#old.membersOf(name, 'is')[0] ?? members[0] ?? { line: name };
      if (!this.#new.types.has(name)) return [{ line, reason: 'is gone' }];
      return at(line, this.#compareContent(shape(name), shape(name), uses.get(name) ?? READ));
    });
    return [...values, ...types];
  }

  #compare(old: Shape, now: Shape, use: Use): readonly Difference[] {
    const lost = alternativesOf(old).flatMap((member) => this.#find(member, now, use));
    const before = expand(old, this.#old);
    if (!use.reads || before.some(({ head }) => /^(?:void|unknown|any|T)$/u.test(head))) return lost;
    const added = expand(now, this.#new).filter((each) => isAbsent(each) && !before.some(isAbsent));
    return [...lost, ...added.map(({ head }) => ({ reason: `can now be ${head}` }))];
  }

  /** Looks for the successor of one member of a union. */
  #find(old: Shape, now: Shape, use: Use): readonly Difference[] {
    if (!use.writes && (isAbsent(old) || old.head === 'void')) return [];
    if (!isExported(old.head)) return this.#compareContent(old, now, use);
    // An exported type is compared once, under its own name.
    const same = alternativesOf(now).find(({ head }) => head === old.head);
    if (same !== undefined) return this.#compareArguments(old, same, use);
    const [first] = this.#compareContent(old, now, use);
    return first === undefined
      ? []
      : [{ reason: `${print(old)} became ${print(now)}: ${first.line ?? ''} ${first.reason}` }];
  }

  #compareContent(old: Shape, now: Shape, use: Use): readonly Difference[] {
    const key = JSON.stringify([print(old), print(now), use]);
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    // A recursive type is compatible unless another part of it differs.
    this.#results.set(key, []);
    const aliased = this.#old.membersOf(old.head, 'type');
    const result =
      aliased.length > 0
        ? aliased.flatMap(({ line, type }) => at(line, this.#find(type, now, use)))
        : this.#closest(old, now, use);
    this.#results.set(key, result);
    return result;
  }

  #closest(old: Shape, now: Shape, use: Use): readonly Difference[] {
    const results = expand(now, this.#new).map((candidate) => this.#compareSingle(old, candidate, use));
    return fewest(results) ?? [{ reason: `${print(old)} is not in ${print(now)}` }];
  }

  /** Compares two types that are not unions. Returns undefined if they are unrelated. */
  #compareSingle(old: Shape, now: Shape, use: Use): readonly Difference[] | undefined {
    if ([old.head, now.head].some((head) => head === 'T' || head === 'any')) return [];
    // Programs that read a type of another package can read one that extends it.
    const bases = use.writes ? [] : this.#new.membersOf(now.head, 'extends');
    if (bases.some(({ type }) => print(type) === print(old))) return [];
    if (old.head === '=>') {
      const calls = now.head === '=>' ? [now] : this.#new.membersOf(now.head, 'call').map(({ type }) => type);
      return fewest(calls.map((call) => this.#compareCalls(old, call, use)));
    }
    if (this.#old.kindOf(old.head) !== undefined && this.#new.kindOf(now.head) !== undefined) {
      if (this.#isOtherCase(old.head, now.head)) return undefined;
      return [...this.#compareObjects(old.head, now.head, use), ...this.#compareArguments(old, now, use)];
    }
    const fits =
      old.head === now.head || (!use.reads && isWider(now, old)) || (!use.writes && isWider(old, now));
    return fits ? this.#compareArguments(old, now, use) : undefined;
  }

  #compareArguments(old: Shape, now: Shape, use: Use): Difference[] {
    return old.args.flatMap((arg, index) => this.#compare(arg, now.args[index] ?? shape('any'), use));
  }

  /** Returns true for two different cases of a discriminated union. */
  #isOtherCase(old: string, now: string): boolean {
    return this.#old.membersOf(old).some(({ key, type }) => {
      const [other] = this.#new.membersOf(now, key);
      return other !== undefined && isText(type) && isText(other.type) && type.head !== other.type.head;
    });
  }

  #compareObjects(old: string, now: string, given: Use): Difference[] {
    const kind = this.#old.kindOf(old);
    const use = kind === 'class' ? READ : given;
    const changed = this.#old.membersOf(old).flatMap((member) => {
      if (member.key === 'is') return [];
      const results = this.#new
        .membersOf(now, member.key)
        .map((each) => this.#compareMembers(member, each, use));
      return at(member.line, fewest(results) ?? [{ reason: 'is gone' }]);
    });
    // In generated code, a new field of a message or a new method of a service is always a required member.
    if (!use.writes || kind === 'generated') return changed;
    const added = this.#new
      .membersOf(now)
      .filter(
        ({ key, isOptional }) =>
          key.startsWith('.') && !isOptional && this.#old.membersOf(old, key).length === 0,
      );
    if (added.length === 0) return changed;
    const reason = `programs create this type, and it now requires ${added.map(({ key }) => key).join(', ')}`;
    return [...changed, { line: `${old} is object`, reason }];
  }

  #compareMembers(old: Member, now: Member, use: Use): readonly Difference[] {
    if (use.writes && old.isOptional && !now.isOptional) return [{ reason: 'is now required' }];
    if (use.reads && !old.isOptional && now.isOptional) return [{ reason: 'is now optional' }];
    // The line of an optional member leaves out `undefined`.
    const type = now.isOptional && !old.isOptional ? union([now.type, shape('undefined')]) : now.type;
    return this.#compare(old.type, type, use);
  }

  #compareCalls(old: Shape, now: Shape, use: Use): Difference[] {
    const [before, after] = [old.args.slice(0, -1), now.args.slice(0, -1)];
    const differences = before.flatMap((parameter, index) => {
      const successor = after[index];
      if (successor === undefined) return [{ reason: `parameter ${String(index + 1)} is gone` }];
      return this.#compare(unwrap(parameter), unwrap(successor), flipped(use));
    });
    if (use.reads && after.filter(isRequired).length > before.filter(isRequired).length)
      differences.push({ reason: 'requires more arguments' });
    return [...differences, ...this.#compare(union(old.args.slice(-1)), union(now.args.slice(-1)), use)];
  }
}

/** Assigns a line to the differences that have none. */
const at = (line: string, differences: readonly Difference[]): Break[] =>
  differences.map((difference) => ({ line, ...difference }));

function fewest(results: readonly (readonly Difference[] | undefined)[]): readonly Difference[] | undefined {
  return results
    .filter((result) => result !== undefined)
    .sort((left, right) => left.length - right.length)[0];
}

/** Returns the members of a union, with each alias replaced by its definition. */
function expand(type: Shape, declarations: Declarations): Shape[] {
  return alternativesOf(type).flatMap((member) => {
    const aliased = declarations.membersOf(member.head, 'type');
    return aliased.length === 0 ? [member] : aliased.flatMap((each) => expand(each.type, declarations));
  });
}

function isWider(wide: Shape, narrow: Shape): boolean {
  if (wide.head === 'unknown' || narrow.head === 'never') return true;
  if (narrow.head === 'Branded') return narrow.args[0]?.head === wide.head;
  if (isText(narrow)) return wide.head === 'string';
  if (/^-?\d/u.test(narrow.head)) return wide.head === 'number';
  return WIDER.get(narrow.head)?.includes(wide.head) === true;
}

const isText = ({ head }: Shape): boolean => head.startsWith('"');
const isAbsent = ({ head }: Shape): boolean => head === 'undefined' || head === 'null';
const isRequired = ({ head }: Shape): boolean => head !== '?' && head !== '...';
const unwrap = (parameter: Shape): Shape => (parameter.head === '?' ? union(parameter.args) : parameter);
