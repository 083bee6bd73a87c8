/** Reads /etc/pact/node.conf and the kernel parameters pact.members and pact.caches. */

import { existsSync, readFileSync } from 'node:fs';
import { readText } from '@pact-journal/host-capture/internal/readers';
import type { Invocation } from './invocation.ts';
import { ExitError } from './messages.ts';
import type { Host } from './system/host.ts';

export interface NodeSettings {
  /** The path of node.conf. */
  readonly file: string;
  /** URLs without a slash at the end. */
  readonly members: readonly string[];
  readonly caches: readonly string[];
  readonly caFile: string;
  readonly fallbackSeconds: number;
  readonly confirmSeconds: number;
  readonly bootSeconds: number;
  readonly updatesSeconds: number;
}

type Variables = Record<string, string | undefined>;

export const DEFAULTS = {
  MEMBERS: '',
  CACHES: '',
  CA: '',
  FALLBACK_SECONDS: '60',
  CONFIRM_SECONDS: '30',
  BOOT_SECONDS: '600',
  UPDATES_SECONDS: '86400',
};
const PLAIN_LINE = /^[ \t]*(?:#.*|(\w+)=(?:"([^"$`\\]*)"|'([^']*)'|([\w.,:/@-]*))(?:[ \t]+(?:#.*)?)?)?$/u;

/** Runs the file, and prints the variables in the arguments and the exported ones. */
const SCRIPT = String.raw`
pact_read() { eval "$PACT_SETTINGS"; }
set -e
pact_read >&2 </dev/null
set +eu
unset PACT_SETTINGS IFS root state run config LC_ALL PWD OLDPWD SHLVL
{ printf 'export %s\n' "$@"; export -p; } | while IFS=' =' read -r _ name _; do
  case $name in '' | _ | [0-9]* | *[!A-Za-z0-9_]*) continue ;; esac
  eval "printf '%s=%s\\0' $name \"\$$name\""
done`;

/** The environment before node.conf has changed it. */
let inherited: Variables | undefined;

/** The variables that the file exports become part of the environment, for hooks and for the TPM. */
export async function readSettings({
  host,
  config,
}: Pick<Invocation, 'host' | 'config'>): Promise<NodeSettings> {
  const { root, state, run } = host;
  const file = config ?? `${root}/etc/pact/node.conf`;
  const text = config === undefined && !existsSync(file) ? '' : readConfig(file);
  const defaults = { ...DEFAULTS, CA: `${root}/etc/pact/server-ca.pem` };
  const values =
    plainValues(text, defaults) ??
    (await shellValues(host, text, { ...defaults, root, state, run, config: file }));
  if (values === undefined) {
    const example = 'MEMBERS="10.0.0.1 10.0.0.2"';
    throw new ExitError(2, `${file}: expected lines such as ${example}, with quotes and no space around =`);
  }
  const seconds = (name: keyof typeof DEFAULTS): number => {
    if (/^\d+$/u.test(values[name] ?? '')) return Number(values[name]);
    throw new ExitError(2, `${file}: ${name} must be a number, such as ${DEFAULTS[name]}`);
  };
  const parameters = readText(`${root}/proc/cmdline`)?.split(/\s/u) ?? [];
  const list = (name: string, prefix: string): readonly string[] => {
    const given = parameters.findLast((each) => each.startsWith(prefix))?.slice(prefix.length) ?? '';
    return (given === '' ? values[name] : given)?.match(/[^,\s]+/gu) ?? [];
  };
  const caches = list('CACHES', 'pact.caches=').map((cache) => cache.replace(/\/$/u, ''));
  if (!caches.every((cache) => /^https?:\/\/./u.test(cache)))
    throw new ExitError(
      2,
      `${file}: CACHES and pact.caches must have addresses such as http://10.0.0.9:9481`,
    );
  return {
    file,
    members: list('MEMBERS', 'pact.members=').map(urlOf),
    caches,
    caFile: values['CA'] ?? '',
    fallbackSeconds: seconds('FALLBACK_SECONDS'),
    confirmSeconds: seconds('CONFIRM_SECONDS'),
    bootSeconds: seconds('BOOT_SECONDS'),
    updatesSeconds: seconds('UPDATES_SECONDS'),
  };
}

function readConfig(file: string): string {
  try {
    // An editor on Windows ends lines with CR, and can add a byte order mark. A shell skips NUL.
    return readFileSync(file, 'utf8')
      .replace(/^\uFEFF/u, '')
      .replace(/\r\n?/gu, '\n')
      .replaceAll('\0', '');
  } catch {
    throw new ExitError(2, `cannot read ${file}`);
  }
}

/** Returns undefined if the text needs a shell. */
function plainValues(text: string, defaults: Variables): Variables | undefined {
  const values = { ...defaults };
  for (const line of text.split('\n')) {
    const [all, name, ...forms] = PLAIN_LINE.exec(line) ?? [];
    if (all === undefined || (name !== undefined && !(name in DEFAULTS))) return undefined;
    if (name !== undefined) values[name] = forms.join('');
  }
  return values;
}

/** Returns undefined if the shell fails. */
async function shellValues(
  { programs }: Host,
  text: string,
  preset: Variables,
): Promise<Variables | undefined> {
  inherited ??= { ...process.env };
  const env = { ...inherited, ...preset, LC_ALL: 'C', PACT_SETTINGS: text };
  const args = ['-c', SCRIPT, 'sh', ...Object.keys(DEFAULTS), 'PACT_TOKEN'];
  const { status, stdout } = await programs.run('/bin/sh', args, { env, timeoutMs: Infinity });
  const output = status === 0 ? stdout : '';
  const values: Variables = {};
  for (const [, name = '', value = ''] of output.matchAll(/(\w+)=([^\0]*)\0/gu)) {
    if (name in DEFAULTS) values[name] = value;
    else if (value !== (process.env[name] ?? '')) process.env[name] = value;
  }
  return output === '' ? undefined : values;
}

/** Completes a name or an address with the protocol and the client port. */
function urlOf(member: string): string {
  if (/^https?:\/\//u.test(member)) return member.replace(/\/$/u, '');
  if (/^(?:\[.*\]|[^:]*):[^:]*$/u.test(member)) return `https://${member}`;
  return /^[^[]*:/u.test(member) ? `https://[${member}]:9443` : `https://${member}:9443`;
}
