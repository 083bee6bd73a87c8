/** What every command receives: output, environment and global options. */
import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { Contexts, hasSettings, type SavedContext } from './connection/contexts.ts';
import { CliError } from './errors.ts';
import { Output, type TextStream } from './output/output.ts';

export const DEFAULT_ENDPOINT = '127.0.0.1:9443';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Paths of PEM files. If all are undefined, TLS uses the authorities of the system and no client certificate. */
export interface TlsFlags {
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

export interface GlobalOptions {
  /** `host:port` or `unix:PATH`, at least one. */
  readonly endpoints: readonly string[];
  /** True if no option names an endpoint. `endpoints` then contains the default. */
  readonly hasDefaultEndpoint: boolean;
  /** The saved context in use. */
  readonly contextName: string | undefined;
  readonly token: string | undefined;
  /** The file that `token` was read from. */
  readonly tokenFile?: string;
  /** Undefined for connections without TLS. */
  readonly tls: TlsFlags | undefined;
  /** If true, stdout contains only JSON. */
  readonly json: boolean;
  /** If true, reads fail without a majority. */
  readonly linearizable?: boolean;
  /** If true, warnings list each item that a node would not get. */
  readonly leftOut?: boolean;
}

export interface CliContext {
  readonly out: Output;
  readonly env: Environment;
  /** Raw standard input, for `-f -`. */
  readonly stdin: NodeJS.ReadableStream;
  /** The parsed options. Before the action of a command runs, these are the defaults. */
  readonly globals: GlobalOptions;
  /** Loads all commands, not only the one that runs. */
  wholeProgram(): Promise<Command>;
}

export interface CliStreams {
  readonly stdout: TextStream;
  readonly stderr: TextStream;
  readonly stdin: NodeJS.ReadableStream;
}

/** Options as commander delivers them. */
export interface RawGlobalOptions {
  readonly context?: string;
  readonly endpoint?: readonly string[];
  readonly token?: string;
  readonly tokenFile?: string;
  readonly tls?: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly json?: boolean;
  readonly jsonLines?: boolean;
  readonly linearizable?: boolean;
  readonly leftOut?: boolean;
}

export class Context implements CliContext {
  readonly out: Output;
  readonly env: Environment;
  readonly #streams: CliStreams;
  readonly wholeProgram: () => Promise<Command>;
  #globals: GlobalOptions = {
    endpoints: [DEFAULT_ENDPOINT],
    hasDefaultEndpoint: true,
    contextName: undefined,
    token: undefined,
    tls: undefined,
    json: false,
  };

  constructor(streams: CliStreams, env: Environment, wholeProgram: () => Promise<Command>) {
    this.wholeProgram = wholeProgram;
    this.out = new Output(streams.stdout, streams.stderr, env);
    this.#streams = streams;
    this.env = env;
  }

  /** Node opens standard input at the first access, which takes time. */
  get stdin(): NodeJS.ReadableStream {
    return this.#streams.stdin;
  }

  get globals(): GlobalOptions {
    return this.#globals;
  }

  /**
   * Flags override environment variables, both override the saved context, and it overrides the defaults. If
   * `usesContexts` is false, the file with the contexts is not read.
   */
  setGlobals(options: RawGlobalOptions, usesContexts = true): void {
    const flags = options.endpoint ?? [];
    const fromEnvironment = (this.env['PACT_ENDPOINT'] ?? '').split(',').filter((part) => part.trim() !== '');
    const named = flags.length > 0 ? flags.flatMap((flag) => flag.split(',')) : fromEnvironment;
    const origin = flags.length > 0 ? '--endpoint' : 'PACT_ENDPOINT';
    const given = named.map((text) => parseEndpoint(text, origin));
    const { name, saved } = usesContexts ? this.#savedContext(options, given.length > 0) : {};
    const endpoints = given.length > 0 ? given : (saved?.endpoints ?? []);
    this.#globals = {
      endpoints: endpoints.length > 0 ? [...new Set(endpoints)] : [DEFAULT_ENDPOINT],
      hasDefaultEndpoint: endpoints.length === 0,
      contextName: name,
      ...this.#token(options, saved),
      tls: this.#tlsFlags(options, saved),
      json: options.json === true,
      linearizable: options.linearizable === true,
      leftOut: options.leftOut === true,
    };
    this.out.unwrapsLists = options.jsonLines === true;
  }

  /**
   * A server that the user names can belong to another journal than the current context. The certificates of that
   * context would then be wrong.
   */
  #savedContext(
    { context }: RawGlobalOptions,
    namesServer: boolean,
  ): { readonly name?: string; readonly saved?: SavedContext } {
    const wanted = context ?? this.env['PACT_CONTEXT'] ?? '';
    if (wanted === '' && (namesServer || !hasSettings(this.env))) return {};
    const contexts = new Contexts(this.env);
    const name = wanted === '' ? contexts.current : wanted;
    return name === undefined ? {} : { name, saved: contexts.get(name) };
  }

  #token(
    { token, tokenFile }: RawGlobalOptions,
    saved?: SavedContext,
  ): Pick<GlobalOptions, 'token' | 'tokenFile'> {
    const from = (file: string, origin: string): { token: string; tokenFile: string } => ({
      token: readToken(file, origin),
      tokenFile: file,
    });
    if (tokenFile !== undefined) return from(tokenFile, '--token-file');
    const text = token ?? this.env['PACT_TOKEN'] ?? '';
    if (text !== '') return { token: text };
    const file = this.env['PACT_TOKEN_FILE'] ?? '';
    if (file !== '') return from(file, 'PACT_TOKEN_FILE');
    return saved?.token_file === undefined ? { token: undefined } : from(saved.token_file, 'token_file');
  }

  /** A certificate file also turns on TLS. */
  #tlsFlags(options: RawGlobalOptions, saved?: SavedContext): TlsFlags | undefined {
    const file = (name: 'ca' | 'cert' | 'key', variable: string): string | undefined => {
      const value = options[name] ?? this.env[variable] ?? saved?.[name];
      return value === '' ? undefined : value;
    };
    const flags = {
      ca: file('ca', 'PACT_CA'),
      cert: file('cert', 'PACT_CERT'),
      key: file('key', 'PACT_KEY'),
    };
    if ((flags.cert === undefined) !== (flags.key === undefined))
      throw new CliError('usage', 'missing certificate or key: pass both --cert and --key');
    const variable = this.env['PACT_TLS'] ?? '';
    const wanted = options.tls ?? (variable === '' ? saved?.tls : ['1', 'true', 'yes'].includes(variable));
    return wanted === true || flags.ca !== undefined || flags.cert !== undefined ? flags : undefined;
  }
}

function readToken(file: string, origin: string): string {
  let token;
  try {
    token = readFileSync(file, 'utf8').trim();
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new CliError('usage', `${origin}: cannot read the file: ${reason}`, { cause: error });
  }
  // The message must not show the contents of the file.
  if (!/^[\x21-\x7E]+$/u.test(token))
    throw new CliError('usage', `${origin}: ${file} must contain one token and nothing else`);
  return token;
}

/** Accepts `host:port`, `[v6]:port`, and `unix:PATH` with an absolute path. */
export function parseEndpoint(text: string, origin: string): string {
  const endpoint = text.trim();
  if (/^unix:\/./u.test(endpoint)) return endpoint;
  const match = /^(?:\[(?<v6>[0-9a-fA-F:.]+)\]|(?<host>[A-Za-z0-9._-]+)):(?<port>\d{1,5})$/u.exec(endpoint);
  const port = Number(match?.groups?.['port']);
  if (match === null || port < 1 || port > 65_535) {
    throw new CliError('usage', `${origin}: "${endpoint}" is not host:port, for example ${DEFAULT_ENDPOINT}`);
  }
  return endpoint;
}

/** Returns the endpoints for boots and subscriptions, which the local socket does not serve. Fails with `usage`. */
export function bootEndpoints({ endpoints }: Pick<GlobalOptions, 'endpoints'>): readonly string[] {
  const local = endpoints.find((endpoint) => endpoint.startsWith('unix:'));
  if (local === undefined) return endpoints;
  throw new CliError('usage', `${local} does not serve boots: pass --endpoint HOST:PORT`);
}
