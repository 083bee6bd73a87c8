/** Finds the programs and files that a node's slurm.conf names, also through included files, links and variables. */
import { posix } from 'node:path';
import type { JournalState } from '@pact-journal/journal-state';
import { VARIABLES_FOLDER } from '@pact-journal/journal-state/internal/config';
import { fileSpecOf } from '@pact-journal/journal-state/internal/items';

interface Mention {
  readonly isInclude: boolean;
  /** As in the template. */
  readonly path: string;
}

const MENTION =
  /(?:^|[\s}])(?:\w*(?:Prolog|Epilog|Program)\w*\s*=|(include)\s)[ \t]*"?((?:\{\{.*?\}\}|[^\s"])+)/gimu;
const VARIABLE = /\{\{-?\s*variables\.(\w+)\s*-?\}\}/gu;
/** A pattern or another expression leaves only the beginning of a path. */
const OPEN_END = /[*?[{%].*/su;
const LINKS_MAX = 8;

export class NamedPaths {
  readonly #journal: JournalState;
  /** By the hash of a file. */
  readonly #mentions = new Map<string, readonly Mention[]>();

  constructor(journal: JournalState) {
    this.#journal = journal;
  }

  /** Returns the beginnings of the paths that the file `config` names. */
  in(Node: string, config: string): readonly string[] {
    const [found, files] = [new Set<string>(), new Set(this.#aliasesOf(Node, config))];
    for (const file of files)
      for (const { isInclude, path } of this.#mentionsIn(this.#hashOf(Node, file))) {
        const whole = path.replaceAll(
          VARIABLE,
          (text, name: string) => this.textOf(Node, VARIABLES_FOLDER + name).trim() || text,
        );
        const start = whole.replace(OPEN_END, '');
        if (start.length < 2 || !(isInclude || start.startsWith('/'))) continue;
        const aliases = this.#aliasesOf(
          Node,
          start.startsWith('/') ? start : posix.join(posix.dirname(config), start),
        );
        for (const alias of aliases) found.add(alias);
        if (isInclude)
          for (const each of start === whole ? aliases : this.#filesFrom(Node, aliases)) files.add(each);
      }
    return [...found, ...files];
  }

  /** Returns an empty string unless the node has such a file. */
  textOf(Node: string, path: string): string {
    return new TextDecoder().decode(this.#journal.fileContent(this.#hashOf(Node, path)));
  }

  #hashOf(Node: string, path: string): string {
    return this.#journal.effectiveItem({ Node }, 'files', path)?.value ?? '';
  }

  #filesFrom(Node: string, starts: readonly string[]): readonly string[] {
    return [...this.#journal.effectiveConfig({ Node }).files.keys()].filter((key) =>
      starts.some((start) => key.startsWith(start)),
    );
  }

  #mentionsIn(hash: string): readonly Mention[] {
    const mentions =
      this.#mentions.get(hash) ??
      Array.from(
        new TextDecoder().decode(this.#journal.fileContent(hash)).matchAll(MENTION),
        ([, include, path = '']) => ({
          isInclude: include !== undefined,
          path,
        }),
      );
    this.#mentions.set(hash, mentions);
    return mentions;
  }

  /** Returns the path, the declared links on its way, and the paths to which they lead. */
  #aliasesOf(Node: string, path: string, links = 0): readonly string[] {
    for (let link = path; link.length > 1 && links < LINKS_MAX; link = posix.dirname(link)) {
      const item = this.#journal.effectiveItem({ Node }, 'files', link);
      const target = item && fileSpecOf(item).target;
      if (target === undefined) continue;
      const next = posix.resolve(posix.dirname(link), target) + path.slice(link.length);
      return [path, link, ...this.#aliasesOf(Node, next, links + 1)];
    }
    return [path];
  }
}
