/**
 * Finds the files that tests depend on, by reading their code.
 *
 * A test depends on each file that it imports or names in a string, and on the files that those helpers name. It also
 * depends on the rest of their folders, such as fixtures, and on each package that it imports, with its dependencies.
 * Other test files and pages count only if they are named. All paths start at the root of the repository.
 */
import { dirname, join, matchesGlob } from 'node:path';

const COMMENT_LINE = /^\s*(?:\/\/|\/?\*|#).*$/gmu;
const FILE_NAME = /[\w*./-]*\.[a-z]\w*/gu;
const PACKAGE_NAME = /(?<=@pact-journal\/)[\w-]+/gu;
/** The `test` directory of a package, the rest of a package, or a directory of `tests`. */
const FOLDER = /^(?:(?:apps|packages)\/[^/]+\/(?:test\/)?|tests\/[^/]+\/|scripts\/test\/)/u;
/** The code of packages and scripts is not read: it names pages in messages, or only copies them. */
const TEST_CODE = /^(?:tests|scripts\/test|(?:apps|packages)\/[^/]+\/test)\/.*\.(?:ts|mjs|sh|py)$/u;
const ONLY_BY_NAME = /\.test\.ts$|^(?:apps|packages)\/[^/]+\/[^/]+\.md$/u;

const folderOf = (file: string): string | undefined => FOLDER.exec(file)?.[0];

export class References {
  readonly #files: ReadonlySet<string>;
  readonly #pages: readonly string[];
  /** The files that come with their folder. */
  readonly #folderOf: ReadonlyMap<string, string | undefined>;
  readonly #read: (file: string) => string;
  readonly #named = new Map<string, readonly string[]>();

  constructor(files: readonly string[], read: (file: string) => string) {
    this.#files = new Set(files);
    this.#pages = files.filter((file) => file.endsWith('.md'));
    this.#folderOf = new Map(
      files.filter((file) => !ONLY_BY_NAME.test(file)).map((file) => [file, folderOf(file)]),
    );
    this.#read = read;
  }

  /** Returns these files and packages, and all that they depend on. */
  reachedFrom(files: readonly string[], packages: readonly string[]): Set<string> {
    const reached = new Set([...files, ...packages.flatMap((name) => this.#manifestOf(name))]);
    for (const file of reached) for (const next of this.#namedBy(file)) reached.add(next);
    const code = [...reached].filter((file) => !file.endsWith('.md'));
    const folders = new Set(code.map(folderOf));
    for (const [file, folder] of this.#folderOf)
      if (folder !== undefined && folders.has(folder)) reached.add(file);
    return reached;
  }

  #namedBy(file: string): readonly string[] {
    const named = this.#named.get(file) ?? this.#findNamed(file);
    this.#named.set(file, named);
    return named;
  }

  #findNamed(file: string): readonly string[] {
    const isManifest = /^(?:apps|packages)\/[^/]+\/package\.json$/u.test(file);
    const own = /^(?:apps|packages)\/([^/]+)\/(?!.*\.md$)/u.exec(file)?.[1];
    const text = isManifest || TEST_CODE.test(file) ? this.#read(file).replaceAll(COMMENT_LINE, '') : '';
    const packages = [...(text.match(PACKAGE_NAME) ?? []), ...(own === undefined ? [] : [own])];
    const names = new Set(isManifest ? [] : text.match(FILE_NAME));
    return [
      ...packages.flatMap((name) => this.#manifestOf(name)),
      ...[...names].flatMap((name) => this.#resolve(name, dirname(file))),
    ];
  }

  /** Tests often compute the directory of a page, so its name stands for each page whose path ends that way. */
  #resolve(name: string, directory: string): readonly string[] {
    const end = name.replace(/^(?:\.*\/)+/u, '');
    if (!name.endsWith('.md')) return [join(directory, name), end].filter((path) => this.#files.has(path));
    return this.#pages.filter((page) =>
      end.includes('*') ? matchesGlob(page, `**/${end}`) : `/${page}`.endsWith(`/${end}`),
    );
  }

  #manifestOf(name: string): string[] {
    return [`apps/${name}/package.json`, `packages/${name}/package.json`].filter((file) =>
      this.#files.has(file),
    );
  }
}
