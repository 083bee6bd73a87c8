/** Copies the PAM stack of a service for a probe. The real library reads the copy, so each mistake in the stack has its real effect. */
import { accessSync, constants, existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { ifReadable, readText } from '@pact-journal/host-capture/internal/readers';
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

const stackOf = (root: string, name: string): string | undefined =>
  STACK_FOLDERS.map((folder) => readText(`${root}${folder}/${name}`)).find((text) => text !== undefined);

/** A module that is missing stays in the copy, and so does a pam_exec without its program. Both fail without an effect. */
function mustSkip(root: string, type: string, module: string, args: string): boolean {
  if (!MODULE_FOLDERS.some((folder) => existsSync(root + resolve(folder, module)))) return false;
  const name = basename(module);
  // A probe has no password.
  if (name === 'pam_unix.so') return type.toLowerCase() === 'auth';
  const program = name === 'pam_exec.so' ? /\s(\/\S+)/u.exec(args)?.[1] : undefined;
  if (program === undefined) return !HARMLESS.has(name);
  return ifReadable(() => accessSync(root + program, constants.X_OK) ?? true) === true;
}

/** Returns the files of the stack by their names. pam_permit takes the place of each module that a probe must not run. */
export function copyOfStack(root: string, service: string): ReadonlyMap<string, string> {
  const files = new Map([[service, stackOf(root, service) ?? stackOf(root, 'other') ?? '']]);
  for (const [name, text] of files) {
    for (const [, included = ''] of text.matchAll(INCLUSION)) {
      if (included.includes('/')) throw new CannotProbe(`the PAM stack includes ${included}`);
      const stack = files.has(included) ? undefined : stackOf(root, included);
      if (stack !== undefined) files.set(included, stack);
    }
    files.set(
      name,
      text.replaceAll(RULE, (rule, head: string, type: string, module: string, args: string) =>
        mustSkip(root, type, module, args) ? `${head}pam_permit.so${args}` : rule,
      ),
    );
  }
  // The library complains if this file is missing.
  return new Map([['other', ''], ...files]);
}

/** Returns the plain words for a message of the library about a module that it cannot load. */
export function missingModuleIn(log: readonly string[]): string | undefined {
  const path = log.map((line) => /unable to dlopen\(([^)]*)\)/u.exec(line)?.[1]).find(Boolean);
  return path && `${basename(path)} is missing`;
}
