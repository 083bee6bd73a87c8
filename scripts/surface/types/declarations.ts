/** Reads the lines about exports, and finds out who creates the values of each type. */
import { parse, type Shape } from './shape.ts';

export interface Member {
  readonly line: string;
  /** `value`, `type`, `is`, `extends`, `call`, `new`, `[string]` or `.name`. */
  readonly key: string;
  readonly isOptional: boolean;
  readonly type: Shape;
}

/** A program reads a value that a library creates, or writes one that a library reads. */
export interface Use {
  readonly reads: boolean;
  readonly writes: boolean;
}

export const READ: Use = { reads: true, writes: false };

/** Returns the use of a function's parameters. */
export const flipped = ({ reads, writes }: Use): Use => ({ reads: writes, writes: reads });

/** Returns true for a line about an export, or about a type that an export mentions. */
export const isDeclaration = (line: string): boolean => /^\S*[:~]/u.test(line);

export const isExported = (name: string): boolean => /^[^"~]*:[^~]*$/u.test(name);

/** Releases share most of their lines, so each line is parsed only once. */
const parsedLines = new Map<string, readonly [string, Member]>();

/** Returns the name that a line is about, and the member that it declares. */
function parseLine(line: string): readonly [string, Member] {
  const known = parsedLines.get(line);
  if (known !== undefined) return known;
  const [name = '', key = '', ...words] = line.split(' ');
  const type = parse(words.join(' '));
  const parsed = [name, { line, key: key.replace(/\?$/u, ''), isOptional: key.endsWith('?'), type }] as const;
  parsedLines.set(line, parsed);
  return parsed;
}

export class Declarations {
  readonly values = new Map<string, Member>();
  readonly types = new Map<string, Member[]>();

  constructor(lines: Iterable<string>) {
    for (const line of lines) {
      if (!isDeclaration(line)) continue;
      const [name, member] = parseLine(line);
      if (member.key === 'value') this.values.set(name, member);
      else if (this.types.has(name)) this.types.get(name)?.push(member);
      else this.types.set(name, [member]);
    }
  }

  membersOf(name: string, key?: string): readonly Member[] {
    return (this.types.get(name) ?? []).filter((member) => key === undefined || member.key === key);
  }

  /** Returns `class`, `generated` or `object`, or undefined for any other type. */
  kindOf(name: string): string | undefined {
    return this.membersOf(name, 'is')[0]?.type.head;
  }

  /** Returns the use of each type that the exported functions, classes and constants mention. */
  uses(): ReadonlyMap<string, Use> {
    const uses = new Map<string, Use>();
    const visit = ({ head, args }: Shape, use: Use): void => {
      args.forEach((arg, at) => visit(arg, head === '=>' && at < args.length - 1 ? flipped(use) : use));
      if (!this.types.has(head)) return;
      const known = uses.get(head) ?? { reads: false, writes: false };
      const added = this.kindOf(head) === 'class' ? READ : use;
      const both = { reads: known.reads || added.reads, writes: known.writes || added.writes };
      if (both.reads === known.reads && both.writes === known.writes) return;
      uses.set(head, both);
      for (const { type } of this.membersOf(head)) visit(type, both);
    };
    for (const { type } of this.values.values()) visit(type, READ);
    return uses;
  }
}
