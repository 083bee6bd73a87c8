/** The file with the journals of a user, which `pact-journal context` writes. */
import { accessSync, constants, mkdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { replaceFileSync } from '@pact-journal/utilities/internal/system';
import { closest } from 'fastest-levenshtein';
import { CliError } from '../errors.ts';

/** A journal and the files for a connection to it. */
export interface SavedContext {
  readonly endpoints: readonly string[];
  readonly tls?: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly token_file?: string;
}

interface ContextFile {
  /** The context of commands that name no other one. */
  readonly current?: string;
  readonly contexts: Readonly<Record<string, SavedContext>>;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the folder for the files of this program, in the home directory of the user. */
export function settingsFolder(env: Environment): string {
  const folder = env['XDG_CONFIG_HOME'] ?? '';
  return join(folder === '' ? join(homedir(), '.config') : folder, 'pact-journal');
}

/** Returns false if there is no such folder, or if it belongs to another user: `sudo -u` can keep the home directory. */
export function hasSettings(env: Environment): boolean {
  try {
    accessSync(settingsFolder(env), constants.R_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

export class Contexts {
  readonly path: string;
  #file: ContextFile;

  /** Reads the file. Throws a usage error if it is damaged. */
  constructor(env: Environment) {
    this.path = join(settingsFolder(env), 'contexts.json');
    this.#file = readContexts(this.path);
  }

  get current(): string | undefined {
    return this.#file.current;
  }

  get all(): readonly (readonly [string, SavedContext])[] {
    return Object.entries(this.#file.contexts).sort(([left], [right]) => (left < right ? -1 : 1));
  }

  /** Throws a usage error if there is no such context. */
  get(name: string): SavedContext {
    const names = Object.keys(this.#file.contexts);
    const found = names.includes(name) ? this.#file.contexts[name] : undefined;
    if (found !== undefined) return found;
    const hint =
      names.length === 0
        ? 'create it with pact-journal context set'
        : `did you mean ${closest(name, names)}? "pact-journal context list" shows all`;
    throw new CliError('usage', `there is no context ${JSON.stringify(name)}: ${hint}`);
  }

  /** Adds or replaces a context. The first one becomes the current one. */
  set(name: string, saved: SavedContext): void {
    const { contexts, current = name } = this.#file;
    this.#write({ current, contexts: { ...contexts, [name]: saved } });
  }

  use(name: string): void {
    this.get(name);
    this.#write({ ...this.#file, current: name });
  }

  remove(name: string): void {
    this.get(name);
    const { contexts, current } = this.#file;
    const others = Object.fromEntries(Object.entries(contexts).filter(([other]) => other !== name));
    this.#write({ contexts: others, ...(current === undefined || current === name ? {} : { current }) });
  }

  #write(file: ContextFile): void {
    mkdirSync(dirname(this.path), { recursive: true, mode: 0o700 });
    replaceFileSync(this.path, `${JSON.stringify(file, undefined, 2)}\n`, 0o600);
    this.#file = file;
  }
}

function readContexts(path: string): ContextFile {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return { contexts: {} };
    throw error;
  }
  try {
    const file = JSON.parse(text) as ContextFile;
    const isComplete = Object.values(file.contexts).every(({ endpoints }) => Array.isArray(endpoints));
    if (isComplete) return file;
  } catch {
    // Reported below.
  }
  throw new CliError('usage', `${path}: not a list of contexts: correct or delete it`);
}
