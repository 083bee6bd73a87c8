/** What a target of the fuzzer provides, and what counts as a finding. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../../scripts/lib/workspace.mjs';

type Seeds = readonly (string | Buffer)[];

export interface Target {
  /** Returns inputs to start with. At least one must give a result. */
  seeds(): Seeds | Promise<Seeds>;
  /** Gives one input to the product. */
  read(input: Buffer): unknown;
  /** The names of the typed errors that the reader may throw. */
  readonly errors: readonly string[];
  /** Replaces the usual limit of processor time per input. */
  readonly slowMs?: number;
}

/** Returns true for a result and false for a typed error. Throws every other error. */
export async function accepts(target: Pick<Target, 'errors'>, read: () => unknown): Promise<boolean> {
  try {
    await read();
    return true;
  } catch (error) {
    if (error instanceof Error && target.errors.includes(error.name)) return false;
    throw error;
  }
}

/** Returns the string literals of test files that match `pattern`. */
export function literalsOf(pattern: RegExp, ...files: readonly string[]): readonly string[] {
  const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
  return files
    .flatMap((file) => [
      ...readFileSync(join(root, file), 'utf8').matchAll(
        /`(?:\\.|[^`\\])*`|'(?:\\.|[^'\\\n])*'|\/\*.*\*\//gu,
      ),
    ])
    .map(([text]) =>
      text.slice(1, -1).replaceAll(/\\(.)/gu, (_, letter: string) => escapes[letter] ?? letter),
    )
    .filter((text) => pattern.test(text));
}

/** Delays work until a target needs it. */
export function once<Value>(make: () => Value): () => Value {
  let value: Value | undefined;
  return () => (value ??= make());
}

/** Loads a module that only prepares a target, so that the fuzzer need not instrument it. */
export const unbundled = <Module>(path: string): Promise<Module> =>
  import(pathToFileURL(join(root, path)).href) as Promise<Module>;
