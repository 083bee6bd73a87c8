/**
 * Repairs the declarations that tsup has bundled:
 *
 * - Before TypeScript 5.7, `Uint8Array` and `Buffer` have no type parameter.
 * - The types of @bufbuild/protobuf need TypeScript 5.7 too. Callers of the generated code need only a small part of them.
 * - tsup exports each name of a namespace (`export * as config`) only as a value or only as a type. Many are both.
 * - fast-check is optional. Programs without it must compile, also if they import `./testing` of journal-state.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const PROTOBUF = `/** A BinaryWriter of @bufbuild/protobuf. */
interface BinaryWriter {
    /** Returns the encoded message. */
    finish(): Uint8Array;
}
/** A BinaryReader of @bufbuild/protobuf. */
interface BinaryReader {
    pos: number;
    readonly len: number;
}`;

/** Returns the names that `pattern` finds in the declarations. */
const namesIn = (text: string, pattern: RegExp): Set<string> =>
  new Set(Array.from(text.matchAll(pattern), ([, name = '']) => name));

/** Like `namesIn`, with the names that the text imports from the files that several entry points share. */
function visibleIn(directory: string, text: string, pattern: RegExp): Set<string> {
  const imports = text.matchAll(/^import (\{.*\}) from '\.\/(.*)\.js';$/gm);
  const imported = [...imports].flatMap(([, list = '', file = '']) => {
    const declared = namesIn(readFileSync(join(directory, `${file}.d.ts`), 'utf8'), pattern);
    return [...namesIn(list, /([\w$]+)(?:,| \})/g)].filter((name) => declared.has(name));
  });
  return new Set([...namesIn(text, pattern), ...imported]);
}

/** Returns the repaired content of a declaration file. */
export function finished(file: string): string {
  const text = readFileSync(file, 'utf8');
  const types = visibleIn(dirname(file), text, /^(?:interface|type|declare class) ([\w$]+)/gm);
  const values = visibleIn(dirname(file), text, /^declare (?:const|class|function) ([\w$]+)/gm);
  return text
    .replace(/\b(Uint8Array|Buffer)<ArrayBuffer(?:Like)?>/g, '$1')
    .replace(/^declare const (\w+_([\w$]+)): typeof \2;$/gm, (line, alias: string, name: string) =>
      types.has(name) && !types.has(alias)
        ? `${values.has(name) ? `${line}\n` : ''}type ${alias} = ${name};`
        : line,
    )
    .replace(/^type (\w+_([\w$]+)) = \2;$/gm, (line, alias: string, name: string) =>
      values.has(name) && !values.has(alias) ? `declare const ${alias}: typeof ${name};\n${line}` : line,
    )
    .replace(/^import 'fast-check';\n/m, '')
    .replace(/^import .* from 'fast-check';$/m, '// @ts-ignore: an optional dependency\n$&')
    .replace(/^ {2}export type \{/gm, '  export {')
    .replace(/^import \{[^}]*\} from '@bufbuild\/protobuf\/wire';$/m, PROTOBUF);
}
