/** Copies the PAM stack of a service for a probe. The real library reads the copy, so each mistake in the stack has its real effect. */
import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { isMissing, readLocal } from './access-files.ts';
import { needsJob } from './gates.ts';
import { CannotProbe, type Look } from './sign.ts';

/** These modules only decide. Others can count failures, create homes, adopt processes or record a session. */
const HARMLESS = new Set(
  'access debug deny env limits listfile localuser nologin permit rootok securetty shells succeed_if time umask unix usertype wheel'
    .split(' ')
    .map((name) => `pam_${name}.so`),
);
const STACK_FOLDERS = ['/etc/pam.d', '/usr/lib/pam.d'];
const MODULE_FOLDERS = ['x86_64', 'aarch64', 'powerpc64le', 'riscv64']
  .map((machine) => `lib/${machine}-linux-gnu`)
  .concat('lib64', 'lib')
  .flatMap((folder) => [`/${folder}/security`, `/usr/${folder}/security`]);

const RULE = /^([ \t]*-?(\w+)[ \t]+(?:\[[^\]\n]*\]|\w+)[ \t]+)(\S+\.so)(?=\s|$)(.*)$/gmu;
const INCLUSION = /^[ \t]*(?:@include|-?\w+[ \t]+(?:include|substack))[ \t]+(?:\/etc\/pam\.d\/)?(\S+)/gimu;

/** Returns the module of the copy, with its arguments. A missing one stays, because it fails without an effect. */
function harmlessForm(root: string, type: string, module: string, args: string): string {
  const name = basename(module);
  // These paths can be on a file server, so the probe looks for them.
  if (module.startsWith('/') && !MODULE_FOLDERS.includes(dirname(module)))
    return `pam_exec.so quiet /usr/bin/test -e ${module}`;
  if (!MODULE_FOLDERS.some((folder) => existsSync(root + resolve(folder, module)))) return module + args;
  const program = name === 'pam_exec.so' ? /\s(\/\S+)/u.exec(args)?.[1] : undefined;
  const options = args.match(/\s(?:seteuid|quiet|type=\w+)(?!\S)(?<!\s\/.*)/gu)?.join('') ?? '';
  if (program !== undefined) return `${module}${options} /usr/bin/test -x ${program}`;
  // A probe has no password.
  const isHarmless = name === 'pam_unix.so' ? type.toLowerCase() !== 'auth' : HARMLESS.has(name);
  return (isHarmless ? module : 'pam_permit.so') + args;
}

/** One use of a PAM stack. */
export interface PamRequest {
  readonly service: string;
  readonly user: string;
  /** The gates that refuse the user. See gates.ts. */
  readonly closed?: readonly string[];
}

/** Returns true if the result of a replaced module can decide about access. */
function isGate({ service }: PamRequest, head: string, type: string, module: string): boolean {
  // The probe assumes a correct password, and no earlier failed attempts.
  if (/pam_(?:unix|faillock|tally2?)\.so/u.test(module)) return false;
  const skipsRules = /sufficient|success=(?:done|\d)/iu.test(head);
  return (
    type === 'account' || (skipsRules && (type === 'session' || (type === 'auth' && service === 'sudo')))
  );
}

/** pam_debug returns the results that its arguments name. */
const returning = (result: string): string =>
  `pam_debug.so auth=${result} acct=${result} open_session=${result}`;

/** Returns the module that stands for a closed gate: the user has no job, or the module does not know the user. */
function refusalOf(gate: string): string {
  if (!needsJob(gate)) return returning('user_unknown');
  return returning(gate.includes('action_no_jobs=ignore') ? 'ignore' : 'perm_denied');
}

/** Returns the files of the stack by their names, with a replacement for each module that a probe must not run, and its gates. */
export function copyOfStack(
  look: Look,
  request: PamRequest,
): { readonly files: ReadonlyMap<string, string>; readonly gates: readonly string[] } {
  const { service, user, closed = [] } = request;
  const gates = new Set<string>();
  const copyOfRule = (rule: string, head: string, type: string, module: string, args: string): string => {
    const copy = head + harmlessForm(look.host.root, type, module, args);
    if (copy === rule || !isGate(request, head, type.toLowerCase(), module)) return copy;
    // pam_slurm admits root. pam_slurm_adopt leaves root to the other rules.
    if (user === 'root' && needsJob(module))
      return module.includes('_adopt') && !(module.startsWith('/') && isMissing(look, module))
        ? head + returning('ignore')
        : copy;
    const gate = `${type} ${module}${args}`.replace(/#.*/u, '').trim().replaceAll(/\s+/gu, ' ');
    gates.add(gate);
    return closed.includes(gate) ? head + refusalOf(gate) : copy;
  };
  const stackOf = (name: string): string | undefined =>
    STACK_FOLDERS.map((folder) => readLocal(look, `${folder}/${name}`)).find((text) => text !== undefined);
  // The library reads `other` for every service.
  const files = new Map([service, 'other'].map((name) => [name, stackOf(name) ?? '']));
  for (const [name, text] of files) {
    for (const [, included = ''] of text.matchAll(INCLUSION)) {
      if (included.includes('/') && !STACK_FOLDERS.every((at) => isMissing(look, resolve(at, included))))
        throw new CannotProbe(`the PAM stack includes ${included}`);
      const stack = files.has(included) || included.includes('/') ? undefined : stackOf(included);
      if (stack !== undefined) files.set(included, stack);
    }
    files.set(
      name,
      text
        .replaceAll(/^([^#\n]*\\\n)+/gmu, (lines) => lines.replaceAll('\\\n', ' '))
        .replaceAll(RULE, copyOfRule),
    );
  }
  return { files, gates: [...gates] };
}

/** Returns the plain words for a message of the library about a module that it cannot load. */
export function missingModuleIn(log: readonly string[]): string | undefined {
  const path = log.map((line) => /unable to dlopen\(([^)]*)\)/u.exec(line)?.[1]).find(Boolean);
  return path && `${basename(path)} is missing`;
}
