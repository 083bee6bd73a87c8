/** Asks TypeScript's language service, as an editor does, which names of the built packages it shows as deprecated. */
import { join } from 'node:path';
import ts from 'typescript';
import { deprecatedInternals } from './lib/deprecated-internals.ts';
import { root } from './lib/workspace.mjs';
import { PUBLISHED } from './publish/stage.mjs';

/** A file in the folder of a package can import that package by its name. */
const files = new Map(
  PUBLISHED.flatMap((path) => {
    const names = deprecatedInternals(join(root, path));
    const from = `from '${path.replace('packages', '@pact-journal')}';`;
    const text = `import {  } ${from}\nimport { ${names.join(', ')} } ${from}`;
    const endings = names.length === 0 ? [] : ['mts', 'cts'];
    return endings.map((ending) => [join(root, path, `user.${ending}`), { names, text }] as const);
  }),
);
const read = (file: string): string | undefined => files.get(file)?.text ?? ts.sys.readFile(file);
const service = ts.createLanguageService({
  ...ts.sys,
  useCaseSensitiveFileNames: () => true,
  getCompilationSettings: () => ({ module: ts.ModuleKind.NodeNext, noLib: true, types: [] }),
  getScriptFileNames: () => [...files.keys()],
  getScriptVersion: () => '1',
  getScriptSnapshot: (file) => ts.ScriptSnapshot.fromString(read(file) ?? ''),
  getDefaultLibFileName: ts.getDefaultLibFilePath,
});

for (const [file, { names, text }] of files) {
  const offered = (service.getCompletionsAtPosition(file, 'import { '.length, {})?.entries ?? [])
    .filter(({ kindModifiers = '' }) => kindModifiers.includes('deprecated'))
    .map(({ name }) => name);
  const struck = service
    .getSuggestionDiagnostics(file)
    .filter(({ reportsDeprecated }) => reportsDeprecated !== undefined)
    .map(({ start, length }) => text.slice(start, start + length));
  for (const name of names.filter((each) => !offered.includes(each) || !struck.includes(each))) {
    console.error(
      `${file}: an editor does not show ${name} as deprecated: see scripts/build/declarations.ts`,
    );
    process.exitCode = 1;
  }
}
