/** Copies the PAM stack of a service for a probe. The real library reads the copy, so each mistake in the stack has its real effect. */
import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { isMissing, readLocal } from './access-files.ts';
import { CannotProbe } from './sign.ts';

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

/** Returns the files of the stack by their names. pam_permit takes the place of each module that a probe must not run. */
export function copyOfStack(root: string, service: string): ReadonlyMap<string, string> {
  const look = {};
  const stackOf = (name: string): string | undefined =>
    STACK_FOLDERS.map((folder) => readLocal(look, `${root}${folder}/${name}`)).find(
      (text) => text !== undefined,
    );
  // The library reads `other` for every service.
  const files = new Map([service, 'other'].map((name) => [name, stackOf(name) ?? '']));
  for (const [name, text] of files) {
    for (const [, included = ''] of text.matchAll(INCLUSION)) {
      if (
        included.includes('/') &&
        !STACK_FOLDERS.every((at) => isMissing(look, root + resolve(at, included)))
      )
        throw new CannotProbe(`the PAM stack includes ${included}`);
      const stack = files.has(included) || included.includes('/') ? undefined : stackOf(included);
      if (stack !== undefined) files.set(included, stack);
    }
    files.set(
      name,
      text.replaceAll(
        RULE,
        (_, head: string, type: string, module: string, args: string) =>
          head + harmlessForm(root, type, module, args),
      ),
    );
  }
  return files;
}

/** Returns the plain words for a message of the library about a module that it cannot load. */
export function missingModuleIn(log: readonly string[]): string | undefined {
  const path = log.map((line) => /unable to dlopen\(([^)]*)\)/u.exec(line)?.[1]).find(Boolean);
  return path && `${basename(path)} is missing`;
}
