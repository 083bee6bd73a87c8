/** The modules of the application that the probe loads. Up to 2081ab1c, the application contains journal-cli. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';

export interface CommandOption {
  readonly long?: string;
  readonly short?: string;
  /** True if the flag needs a value. */
  readonly required: boolean;
  /** True if the flag can have a value. */
  readonly optional: boolean;
  /** True if the command needs the flag. */
  readonly mandatory: boolean;
  readonly argChoices?: readonly string[];
}

/** A command of commander. */
export interface Command {
  readonly commands: readonly Command[];
  readonly options: readonly CommandOption[];
  readonly registeredArguments: readonly {
    required: boolean;
    variadic: boolean;
    argChoices?: readonly string[];
  }[];
  name(): string;
  aliases(): string[];
  action: (this: Command, handler: unknown) => Command;
}

interface SettingRow {
  readonly key: string;
  readonly variable: string;
  readonly setting: {
    readonly fallback: unknown;
    readonly type: { readonly list: boolean; readonly placeholder: string; format(value: unknown): unknown };
  };
}

interface Modules {
  'cli/context.ts': { Context: new (streams: object, env: object, wholeProgram: () => void) => object };
  'cli/errors.ts': { EXIT_CODES: Readonly<Record<string, number>> };
  'cli/program.ts': {
    createProgram: (context: object, wanted: 'all' | undefined, server?: object) => Promise<Command>;
    run: (args: readonly string[], streams: object, env: object, server?: object) => Promise<number>;
  };
  'cli/registry.ts': { SERVER_COMMANDS?: object };
  'config/index.ts': { settingRows: readonly SettingRow[] };
}

export class Application {
  /** The folder with the sources. */
  readonly folder: string;

  constructor(checkout: string) {
    this.folder = join(checkout, 'apps/journal-server/src');
  }

  async load<Path extends keyof Modules>(path: Path): Promise<Modules[Path]> {
    const own = join(this.folder, path);
    const file = existsSync(own)
      ? own
      : join(this.folder, '../../../packages/journal-cli/src', basename(path));
    return (await import(pathToFileURL(file).href)) as Modules[Path];
  }

  /** Returns the application's own copy of a dependency. */
  dependency(name: string): unknown {
    return createRequire(`${this.folder}/`)(name);
  }
}
