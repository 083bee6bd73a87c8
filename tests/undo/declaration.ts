/** What the judge commits, in the format of `pact-journal commit -f`. */
import type { Random } from '../chaos/random.ts';

export interface DeclaredFile {
  readonly content?: string;
  readonly link?: string;
  readonly directory?: true;
  readonly absent?: true;
  readonly secret?: true;
  readonly mode?: string;
  readonly owner?: keyof typeof OWNERS;
  readonly restart?: string;
  readonly reload?: string;
  readonly purge?: true;
  readonly block?: string;
  readonly lines?: readonly string[];
  readonly replaces?: readonly string[];
  readonly check?: readonly string[];
  readonly run?: readonly string[];
}

export interface DeclaredMount {
  readonly source: string;
  readonly type: string;
  /** As the kernel prints them. */
  readonly options: string;
}

export interface Declaration {
  readonly files?: Readonly<Record<string, DeclaredFile>>;
  readonly services?: Readonly<Record<string, 'enabled' | 'disabled' | 'masked'>>;
  readonly kernel?: Readonly<Record<string, string>>;
  readonly mounts?: Readonly<Record<string, DeclaredMount>>;
  readonly packages?: Readonly<Record<string, string>>;
  readonly users?: Readonly<Record<string, object>>;
  readonly unix_groups?: Readonly<Record<string, object>>;
}

/** A part of a commit. */
export interface Edit extends Declaration {
  /** The journal must say `applied` for a good edit, which is the default, and must not for a bad one. */
  readonly quality?: 'good' | 'bad' | 'either';
  /** Facts of the record that `applied` implies besides the declared ones. A fact with the value undefined must be missing. */
  readonly effects?: Readonly<Record<string, string | undefined>>;
  /** A mount point that the judge keeps in use while the change ends. */
  readonly busy?: string;
}

/** Draws an edit. Topics do not disturb each other, and the good edits of one topic can follow each other in any order. */
export type Topic = (random: Random, serial: number) => Edit;

export const KINDS = ['files', 'services', 'kernel', 'mounts', 'packages', 'users', 'unix_groups'] as const;
/** Every Debian has these numbers. */
export const OWNERS = { 'root:root': '0:0', 'daemon:adm': '1:4', 'mail:users': '8:100' } as const;

/** Later declarations replace the items of earlier ones. */
export function merged(declarations: readonly Declaration[]): Declaration {
  return Object.fromEntries(
    KINDS.flatMap((kind) => {
      const items = declarations.flatMap((each) => Object.entries<unknown>(each[kind] ?? {}));
      return items.length === 0 ? [] : [[kind, Object.fromEntries(items)]];
    }),
  );
}
