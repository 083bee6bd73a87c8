/**
 * Repairs the declarations that tsup has written to `dist`, as the last step of building a package:
 *
 * - Before TypeScript 5.7, `Uint8Array` and `Buffer` have no type parameter.
 * - The types of @bufbuild/protobuf need TypeScript 5.7 too. Callers of the generated code need only a small part of them.
 * - tsup exports each name of a namespace (`export * as config`) only as a value or only as a type. Many are both.
 * - fast-check is optional. Programs without it must compile, also if they import `./testing` of journal-state.
 * - tsup drops the comments of exports. An editor must show the internal names of the main entry point as deprecated.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deprecatedInternals, withDeprecations } from './lib/deprecated-internals.ts';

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
const namesIn = (text, pattern) => new Set(Array.from(text.matchAll(pattern), ([, name]) => name));

/** Like `namesIn`, with the names that the text imports from the files that several entry points share. */
function visibleIn(text, pattern) {
  const imports = text.matchAll(/^import (\{.*\}) from '\.\/(.*)\.(c?)js';$/gm);
  const imported = [...imports].flatMap(([, list, file, c]) => {
    const declared = namesIn(readFileSync(join('dist', `${file}.d.${c}ts`), 'utf8'), pattern);
    return [...namesIn(list, /([\w$]+)(?:,| \})/g)].filter((name) => declared.has(name));
  });
  return new Set([...namesIn(text, pattern), ...imported]);
}

function finished(text) {
  const types = visibleIn(text, /^(?:interface|type|declare class) ([\w$]+)/gm);
  const values = visibleIn(text, /^declare (?:const|class|function) ([\w$]+)/gm);
  return text
    .replace(/\b(Uint8Array|Buffer)<ArrayBuffer(?:Like)?>/g, '$1')
    .replace(/^declare const (\w+_([\w$]+)): typeof \2;$/gm, (line, alias, name) =>
      types.has(name) && !types.has(alias)
        ? `${values.has(name) ? `${line}\n` : ''}type ${alias} = ${name};`
        : line,
    )
    .replace(/^type (\w+_([\w$]+)) = \2;$/gm, (line, alias, name) =>
      values.has(name) && !values.has(alias) ? `declare const ${alias}: typeof ${name};\n${line}` : line,
    )
    .replace(/^import 'fast-check';\n/m, '')
    .replace(/^import .* from 'fast-check';$/m, '// @ts-ignore: an optional dependency\n$&')
    .replace(/^ {2}export type \{/gm, '  export {')
    .replace(/^import \{[^}]*\} from '@bufbuild\/protobuf\/wire';$/m, PROTOBUF);
}

for (const file of readdirSync('dist').filter((name) => /\.d\.c?ts$/.test(name))) {
  const path = join('dist', file);
  const names = file.startsWith('index.') ? deprecatedInternals('.') : [];
  writeFileSync(path, withDeprecations(finished(readFileSync(path, 'utf8')), names));
}
