/** Reads the nodes of other systems. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { SiteConfigError } from '../errors.ts';
import { parseJson, readInput, withUnixLines, type InputContext, type InputText } from '../input/input.ts';
import { parseYaml } from '../input/yaml.ts';
import { FORMATS_READ, readAnsibleIni } from './ansible-ini.ts';
import { readAnsibleYaml } from './ansible-yaml.ts';
import { AnsibleInventory } from './ansible.ts';
import { isTable, tableOf, type Omissions, type Source } from './source.ts';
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

/** Reads a file, standard input for `-`, or a folder of Ansible. An inventory gets its `group_vars` and `host_vars`. */
export async function readSourceAt(context: InputContext, path: string, omitted: Omissions): Promise<Source> {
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
    if (other !== undefined && !isWhole) return other;
    if (other !== undefined)
      throw new SiteConfigError('invalidInput', `${file}: is no inventory of Ansible: pass this file alone`);
    isPrinted = !isWhole && /^\s*\{[^]*"_meta"/u.test(input.text);
  }
  // What Ansible prints contains these variables already.
  if (path !== '-' && !isPrinted)
    await addVariableFiles(context, inventory, isWhole ? path : dirname(path), omitted);
  return naming(path === '-' ? 'standard input' : path, () => inventory.toSource());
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
    else if (!isTable(document))
      throw new SiteConfigError('invalidInput', `expected a table. ${FORMATS_READ}`);
    else if (isWarewulf(document))
      return readWarewulf(tableOf(parseDocument(input, 'inventory'), input.name), omitted);
    else readAnsibleYaml(document, inventory);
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

function parseDocument(input: InputText, purpose: 'inventory' | 'ansible' = 'ansible'): unknown {
  return /^\s*\{\s*"/u.test(input.text)
    ? parseJson(input, 'an inventory', asText)
    : parseYaml(input, purpose);
}

/** Gives JSON the texts that YAML has. Ansible prints encrypted values and values without templates as objects. */
function asText(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value === 'number' || typeof value === 'boolean') return context?.source ?? String(value);
  return isTable(value) ? (value['__ansible_vault'] ?? value['__ansible_unsafe'] ?? value) : value;
}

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
      for (const file of isRead ? variableFilesAt(join(folder, name), omitted) : []) {
        const input = withUnixLines(await readInput(context, file));
        if (input.text.startsWith(VAULT)) omitted.add(SECRETS, file);
        else
          naming(file, () => {
            const variables = tableOf(parseDocument(input), file);
            if (isGroup) inventory.addGroupFile(owner, variables);
            else inventory.addHosts('all', owner, variables);
          });
      }
    }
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
