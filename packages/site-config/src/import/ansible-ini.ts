/** Reads Ansible inventories in the INI format. */
import { tooDeepAt } from '@pact-journal/journal-state/internal/nesting';
import { SiteConfigError } from '../errors.ts';
import { tooDeep, type InputText } from '../input/input.ts';
import { pythonLiteral } from './ansible-values.ts';
import type { AnsibleInventory } from './ansible.ts';

export const FORMATS_READ =
  'An import reads nodes.conf of Warewulf 4, Ansible inventories, the JSON of "ansible-inventory --list", and xCAT stanzas';

/** Splits a line at spaces. Quotes and brackets keep text together, and `#` starts a comment. */
const WORDS = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\[[^\]]*\]|[^\s"'#[])+|#.*|\S/gu;

export function readAnsibleIni({ name, text }: InputText, inventory: AnsibleInventory): void {
  let group = 'ungrouped';
  let part = 'hosts';
  for (const [at, content] of text.split('\n').entries()) {
    const line = content.trim();
    if (line === '' || /^[#;]/u.test(line)) continue;
    const where = `${name}, line ${String(at + 1)}`;
    const [, section, kind = 'hosts'] = /^\[([^\]:]+)(?::(\w+))?\]\s*(?:#.*)?$/u.exec(line) ?? [];
    if (section !== undefined) {
      if (!['hosts', 'children', 'vars'].includes(kind))
        throw new SiteConfigError(
          'invalidInput',
          `${where}: unknown section "${kind}": use children or vars`,
        );
      group = section;
      part = kind;
      inventory.addGroupVariables(section, {});
    } else if (part === 'vars') {
      inventory.addGroupVariables(group, Object.fromEntries([assignment(line, where)]));
    } else {
      const [word = '', ...others] = (line.match(WORDS) ?? []).filter((each) => !each.startsWith('#'));
      if (part === 'children') inventory.addChild(group, word);
      else {
        if (/[,;{]|:$/u.test(word) || /^[^"'[]*=/u.test(word) || /^[[\]]$/u.test(word))
          throw new SiteConfigError(
            'invalidInput',
            `${where}: expected a host or a [group]. ${FORMATS_READ}`,
          );
        const variables = others.map((each) =>
          assignment(/^["']/u.test(each) ? unquoted(each) : each, where, unquoted),
        );
        inventory.addHosts(group, unquoted(word), Object.fromEntries(variables));
      }
    }
  }
}

/** `unwrap`: the line of a host has a layer of shell quotes. */
function assignment(
  text: string,
  where: string,
  unwrap = (value: string): string => value,
): readonly [string, unknown] {
  const [, key, value] = /^([^=\s]+)\s*=\s*(.*)$/su.exec(text) ?? [];
  if (key === undefined || value === undefined)
    throw new SiteConfigError('invalidInput', `${where}: expected name=value`);
  if (/^[[{]/u.test(unwrap(value)) && tooDeepAt(unwrap(value)) !== undefined) throw tooDeep(where);
  return [key, pythonLiteral(unwrap(value))];
}

function unquoted(text: string): string {
  const [, quote, inner = text] = /^(["'])(.*)\1$/su.exec(text) ?? [];
  return quote === '"' ? inner.replace(/\\(["\\])/gu, '$1') : inner;
}
