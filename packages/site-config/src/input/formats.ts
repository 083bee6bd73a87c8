/** The formats of configuration files. */
import { basename, extname } from 'node:path';
import { CHECK_OPTION } from '@pact-journal/boot-files/internal/translation';
import { fstabFields } from '@pact-journal/host-capture/internal/fstab';
import { SiteConfigError } from '../errors.ts';
import { Fraction, refuse } from './fields/values.ts';
import { parseJson, withUnixLines, type InputText } from './input.ts';
import { parseToml } from './toml.ts';
import { parseYaml } from './yaml.ts';

export const FORMATS = ['json', 'toml', 'yaml', 'sysctl', 'fstab'] as const;
export type Format = (typeof FORMATS)[number];

const BY_EXTENSION: Readonly<Record<string, Format>> = {
  '.toml': 'toml',
  '.yaml': 'yaml',
  '.yml': 'yaml',
  '.conf': 'sysctl',
};

/** Returns the format of a file by its name. Standard input is JSON. */
export function formatOf(path: string): Format {
  return /(?:^|\.)fstab$/iu.test(basename(path))
    ? 'fstab'
    : (BY_EXTENSION[extname(path).toLowerCase()] ?? 'json');
}

/** Parses a file. Errors name the line. */
export function parseFormat(given: InputText, format: Format, expected: string): unknown {
  const input = withUnixLines(given);
  switch (format) {
    case 'json':
      return parseJson(input, expected, withFractions);
    case 'toml':
      return parseToml(input);
    case 'yaml':
      return parseYaml(input, 'configuration');
    case 'sysctl':
      return { kernel: Object.fromEntries(linesOf(input, '#;').map(sysctlOf)) };
    case 'fstab':
      return { mounts: Object.fromEntries(linesOf(input, '#').map(mountOf)) };
  }
}

/** `23.0` would become `23`. A mode is a number, so it loses nothing. */
function withFractions(key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return key !== 'mode' && typeof value === 'number' && context?.source?.includes('.') === true
    ? new Fraction(value)
    : value;
}

/** The usual folders of /proc/sys. Kernel modules can add others. */
const SYSCTL_FOLDER =
  /^\/?(?:abi|crypto|debug|dev|fs|fscache|kernel|lnet|lustre|net|sunrpc|user|vm|xen)[./]/u;

/** Throws unless the path or the keys show that a `.conf` file sets kernel parameters. Many other programs use this extension too. */
export function checkIsSysctl(input: InputText): void {
  const lines = linesOf(withUnixLines(input), '#;').map((line) => ({ ...line, key: sysctlOf(line)[0] }));
  const isKnown =
    /(?:sysctl\.d\/[^/]*|sysctl[^/]*)$/u.test(input.name) || lines.some(({ key }) => SYSCTL_FOLDER.test(key));
  const wrong = lines.find(({ key }) => !isKnown || !/[./]/u.test(key));
  if (wrong !== undefined) refuseSysctl(wrong.key, wrong.where, '; if it is one, pass --format sysctl');
}

const AS_FILE = 'To deliver the file itself, use "pact-journal set files PATH --from FILE"';

function refuseSysctl(key: string, where: string, hint = ''): never {
  throw new SiteConfigError(
    'invalidInput',
    `${where}: "${key}" is not a kernel parameter such as vm.swappiness${hint}. ${AS_FILE}`,
  );
}

interface Line {
  readonly text: string;
  readonly where: string;
}

/** Returns the lines that are neither empty nor comments. */
function linesOf({ name, text }: InputText, comments: string): readonly Line[] {
  return text
    .split('\n')
    .map((line, index) => ({ text: line.trim(), where: `${name}, line ${String(index + 1)}` }))
    .filter((line) => line.text !== '' && !comments.includes(line.text[0] ?? ''));
}

/** sysctl.d(5): `key = value`. A minus before the key ignores errors. */
function sysctlOf({ text, where }: Line): readonly [string, string] {
  const [, key = '', value] = /^-?\s*([^=\s]+)\s*=\s*(.*)$/u.exec(text) ?? [];
  if (/^-[^=\s]+$/u.test(text))
    throw new SiteConfigError(
      'invalidInput',
      `${where}: "${text}" excludes a parameter from a pattern, which a journal cannot store: give it a value, or remove the line`,
    );
  if (value === undefined)
    throw new SiteConfigError(
      'invalidInput',
      `${where}: expected key = value, such as vm.swappiness = 10. ${AS_FILE}`,
    );
  // `export` writes any stored key, always with a space before the equals sign.
  if (!/[./]/u.test(key) && !text.startsWith(`${key} =`)) refuseSysctl(key, where);
  return [key, value];
}

/** fstab(5). Swap has no mount point, so its source is its key. */
function mountOf({ text, where }: Line): readonly [string, object] {
  const [source, path, type, options = '', ...numbers] = fstabFields(text);
  if (source === undefined || path === undefined || type === undefined)
    throw new SiteConfigError('invalidInput', `${where}: expected device, mount point and type`);
  if ([source, path, options].some((field) => field.includes('\uFFFD')))
    throw new SiteConfigError(
      'invalidInput',
      String.raw`${where}: an octal escape is not UTF-8: write the bytes of UTF-8, such as \303\274 instead of \374`,
    );
  if (numbers.length > 2 || !numbers.every((number) => /^\d+$/u.test(number)))
    refuse(
      numbers.join(' '),
      `${where}: options`,
      'a list without spaces and then two numbers, such as "ro,hard 0 0"',
    );
  if (!path.startsWith('/') && type !== 'swap')
    refuse(path, `${where}: mount point`, 'an absolute path such as /home');
  const read_only = options.split(',').includes('ro');
  // The image checks its root file system.
  const isChecked = Number(numbers[1] ?? 0) > 0 && path !== '/' && type !== 'swap';
  const all = isChecked ? `${options},${CHECK_OPTION}` : options;
  return [type === 'swap' ? source : path, { source, type, options: all, read_only }];
}
