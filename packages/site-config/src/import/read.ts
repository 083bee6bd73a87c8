/** Reads the nodes of other systems. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, extname, join, resolve } from 'node:path';
import { isMap, parseExactly } from '@pact-journal/boot-files/internal/ansible';
import { SiteConfigError } from '../errors.ts';
import { parseJson, readInput, withUnixLines, type InputContext, type InputText } from '../input/input.ts';
import { parseYaml } from '../input/yaml.ts';
import { FORMATS_READ, readAnsibleIni } from './ansible-ini.ts';
import { asTexts, fieldsOf, withIndentedQuotes, yamlScalar } from './ansible-values.ts';
import { readAnsibleYaml } from './ansible-yaml.ts';
import { AnsibleInventory } from './ansible.ts';
import { isList, tableOf, type Omissions, type Source, type Table } from './source.ts';
import { SECRETS } from './variables.ts';
import { isWarewulf, readWarewulf } from './warewulf.ts';
import { isStanzas } from './xcat-stanzas.ts';
import { readXcat } from './xcat.ts';

/** What Ansible skips in a folder of inventories. */
const NO_INVENTORY = /(?:~|\.(?:pyc|pyo|swp|bak|rpm|md|txt|rst|orig|cfg|retry))$|^vars_plugins$/u;

/** Of several files for one name, Ansible reads the first in this order. */
const VARIABLE_FILES = ['', '.yml', '.yaml', '.json'];

const SKIPPED = 'files that Ansible would not read either';
const VAULT = '$ANSIBLE_VAULT';

/** Recognizes the format by the content. Errors name the file. */
export function readSource(input: InputText, omitted: Omissions): Source {
  const inventory = new AnsibleInventory(omitted);
  return readInto(inventory, input, omitted) ?? naming(input.name, () => inventory.toSource());
}

export interface AnsibleOptions {
  /** The folders of roles, whose `defaults` and `vars` all hosts get. */
  readonly roles?: readonly string[] | undefined;
  /** The variables that are no secrets. */
  readonly publicNames?: readonly string[] | undefined;
}

/** Reads a file, standard input for `-`, or a folder of Ansible. An inventory gets its `group_vars` and `host_vars`. */
export async function readSourceAt(
  context: InputContext,
  path: string,
  omitted: Omissions,
  { roles = [], publicNames = [] }: AnsibleOptions = {},
): Promise<Source> {
  const inventory = new AnsibleInventory(omitted);
  const isWhole = path !== '-' && isFolder(path);
  const files = isWhole ? inventoriesIn(path, omitted) : [path];
  if (files.length === 0)
    throw new SiteConfigError('invalidInput', `${path}: contains no inventory of Ansible`);
  let isPrinted = false;
  for (const file of files) {
    const input = await readInput(context, file);
    if (isWhole && input.text.trim() === '') continue;
    const other = readInto(inventory, input, omitted);
    if (other !== undefined && roles.length + publicNames.length > 0)
      throw new SiteConfigError(
        'invalidInput',
        `${file}: is no inventory of Ansible: leave out --ansible-role and --public`,
      );
    if (other !== undefined && !isWhole) return other;
    if (other !== undefined)
      throw new SiteConfigError('invalidInput', `${file}: is no inventory of Ansible: pass this file alone`);
    isPrinted = !isWhole && /^\s*\{[^]*"_meta"/u.test(input.text);
  }
  // What Ansible prints contains these variables already.
  if (path !== '-' && !isPrinted)
    await addVariableFiles(context, inventory, isWhole ? path : dirname(path), omitted);
  const warnings: string[] = [];
  for (const role of roles) {
    await addRole(context, inventory, role, omitted);
    for await (const warning of dependencyWarnings(context, role, roles)) warnings.push(warning);
  }
  const source = naming(path === '-' ? 'standard input' : path, () => inventory.toSource(publicNames));
  return { ...source, warnings: [...(source.warnings ?? []), ...inventory.roles.warnings, ...warnings] };
}

/** Returns undefined for an inventory of Ansible, which it adds to `inventory`. */
function readInto(inventory: AnsibleInventory, given: InputText, omitted: Omissions): Source | undefined {
  const input = withUnixLines(given);
  return naming(input.name, () => {
    const problem = problemOf(input.text);
    if (problem !== undefined) throw new SiteConfigError('invalidInput', problem);
    if (isStanzas(input.text)) return readXcat(input, omitted);
    const document = isIni(input.text) ? undefined : parseDocument(input);
    if (document === undefined) readAnsibleIni(input, inventory);
    else if (!isMap(document)) throw new SiteConfigError('invalidInput', `expected a table. ${FORMATS_READ}`);
    else if (isWarewulf(asTexts(document) as Table))
      return readWarewulf(
        tableOf(
          isJson(input) ? parseJson(input, 'an inventory', asText) : parseYaml(input, 'inventory'),
          input.name,
        ),
        omitted,
      );
    else readAnsibleYaml(Object.fromEntries(document), inventory);
    return undefined;
  });
}

function problemOf(text: string): string | undefined {
  if (text.trim() === '') return 'is empty';
  if (text.startsWith(VAULT)) return 'is encrypted: import the output of "ansible-inventory --list"';
  return text.startsWith('#!/') ? 'is a script: import the output of "ansible-inventory --list"' : undefined;
}

/** YAML and JSON begin with a marker, a brace, a list or a key. */
function isIni(text: string): boolean {
  const [first = ''] = /^[ \t]*[^\s#;].*/mu.exec(text) ?? [];
  return !/^\s*(?:---|%YAML|- |\{|\[\s*(?:[{"]|$)|[^=[#]*:(?:\s|$))/u.test(first);
}

const isJson = ({ text }: InputText): boolean => /^\s*\{\s*"/u.test(text);

function parseDocument(input: InputText, allowsRepeats = false): unknown {
  if (!isJson(input))
    return parseYaml({ ...input, text: withIndentedQuotes(input.text) }, yamlScalar, allowsRepeats);
  // Only this parser reports errors with their lines.
  parseJson(input, 'an inventory');
  return parseExactly(input.text);
}

/** Gives JSON the texts that YAML has. */
const asText = (_key: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === 'number' || typeof value === 'boolean' ? (context?.source ?? String(value)) : value;

function naming<Result>(name: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof SiteConfigError) || error.message.startsWith(name)) throw error;
    throw new SiteConfigError(error.code, `${name}: ${error.message}`, { cause: error });
  }
}

const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

const namesIn = (folder: string): readonly string[] =>
  readdirSync(folder)
    .filter((name) => !name.startsWith('.'))
    .sort();

function inventoriesIn(folder: string, omitted: Omissions): readonly string[] {
  return namesIn(folder).flatMap((name) => {
    const path = join(folder, name);
    if (name === 'group_vars' || name === 'host_vars') return [];
    if (!NO_INVENTORY.test(name)) return isFolder(path) ? inventoriesIn(path, omitted) : [path];
    omitted.add(SKIPPED, path);
    return [];
  });
}

async function addVariableFiles(
  context: InputContext,
  inventory: AnsibleInventory,
  base: string,
  omitted: Omissions,
): Promise<void> {
  for (const isGroup of [true, false]) {
    const folder = join(base, isGroup ? 'group_vars' : 'host_vars');
    const names = new Set(isFolder(folder) ? namesIn(folder) : []);
    for (const name of names) {
      const owner = name.replace(/\.(?:ya?ml|json)$/u, '');
      const isKnown = isGroup ? inventory.hasGroup(owner) : inventory.hasHost(owner);
      const isRead =
        isKnown && name === VARIABLE_FILES.map((end) => owner + end).find((each) => names.has(each));
      if (!isRead) omitted.add(SKIPPED, join(folder, name));
      else
        for await (const variables of variablesAt(context, join(folder, name), omitted))
          if (isGroup) inventory.addGroupFile(owner, variables);
          else inventory.addHosts('all', owner, variables);
    }
  }
}

async function addRole(
  context: InputContext,
  inventory: AnsibleInventory,
  role: string,
  omitted: Omissions,
): Promise<void> {
  if (!['defaults', 'vars', 'tasks', 'templates'].some((name) => isFolder(join(role, name))))
    throw new SiteConfigError('invalidInput', `${role}: is no role: pass the folder that contains defaults`);
  for (const part of ['defaults', 'vars'] as const) {
    const folder = join(role, part);
    const names = isFolder(folder) ? namesIn(folder) : [];
    const main = ['main.yml', 'main.yaml', 'main.json', 'main'].find((name) => names.includes(name));
    for (const name of names)
      if (name !== main) omitted.add('files of roles that only a task reads', join(folder, name));
      else
        for await (const variables of variablesAt(context, join(folder, name), omitted))
          inventory.roles.add(role, part, variables);
  }
}

/** What a playbook can say about a role, apart from its variables. */
const ROLE_KEYWORDS = /^(?:role|name|src|scm|version|when|tags|become(?:_\w+)?)$/u;

/** A role also reads the variables of its dependencies, and can pass them other values. The import does neither. */
async function* dependencyWarnings(
  context: InputContext,
  role: string,
  roles: readonly string[],
): AsyncGenerator<string> {
  const file = ['yml', 'yaml', 'json'].map((end) => join(role, 'meta', `main.${end}`)).find(existsSync);
  if (file === undefined) return;
  let dependencies: unknown;
  try {
    ({ dependencies } = fieldsOf(parseDocument(withUnixLines(await readInput(context, file)), true), file));
  } catch (error) {
    if (!(error instanceof SiteConfigError)) throw error;
    yield `cannot check the dependencies of the role ${role}: ${error.message}`;
  }
  const shortName = (path: string): string => basename(resolve(path)).replace(/^.*\./u, '');
  for (const each of isList(dependencies) ? dependencies : []) {
    const { vars, ...fields }: Table = isMap(each) ? fieldsOf(each, file) : { role: each };
    const name = String(fields['role'] ?? fields['name'] ?? fields['src']);
    const passed = [
      ...Object.keys(fields).filter((key) => !ROLE_KEYWORDS.test(key)),
      ...(isMap(vars) ? vars.keys() : []),
    ];
    if (passed.length > 0)
      yield `${passed.join(', ')}: the role ${role} passes its own value to the role ${name}, and the import does not: declare that value`;
    if (!roles.some((other) => shortName(other) === shortName(name)))
      yield `the role ${role} also reads the variables of its dependency ${name}: add that role to --ansible-role`;
  }
}

/** Reads a file of variables, or a folder of them. As in Ansible, the last value of a repeated name wins. */
async function* variablesAt(context: InputContext, path: string, omitted: Omissions): AsyncGenerator<Table> {
  for (const file of variableFilesAt(path, omitted)) {
    const input = withUnixLines(await readInput(context, file));
    if (input.text.startsWith(VAULT)) omitted.add(SECRETS, file);
    else yield naming(file, () => fieldsOf(parseDocument(input, true), file));
  }
}

function variableFilesAt(path: string, omitted: Omissions): readonly string[] {
  if (!isFolder(path)) return [path];
  return namesIn(path).flatMap((name) => {
    if (VARIABLE_FILES.includes(extname(name)) && !name.endsWith('~'))
      return variableFilesAt(join(path, name), omitted);
    omitted.add(SKIPPED, join(path, name));
    return [];
  });
}
