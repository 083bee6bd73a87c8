/** Parses the objects of xCAT: stanzas as in xcatstanzafile(5), and the similar output of `lsdef` without `-z`. */
import { SiteConfigError } from '../errors.ts';
import type { InputText } from '../input/input.ts';

export interface Stanza {
  readonly name: string;
  readonly type: string;
  readonly attributes: ReadonlyMap<string, string>;
}

export const isStanzas = (text: string): boolean =>
  /^(?:[ \t]*(?:#.*)?\n)*[ \t]*(?:Object name:|[^\s=[#]+[ \t]*:[ \t]*\n(?:[ \t]*(?:#.*)?\n)*[ \t]*[\w.]+[ \t]*=)/u.test(
    text,
  );

/** Returns the objects with the values of the earlier stanzas `default-TYPE`. Errors name the line. */
export function parseStanzas({ name: file, text }: InputText): readonly Stanza[] {
  const found: {
    readonly name: string;
    readonly where: string;
    readonly isListed: boolean;
    readonly own: Map<string, string>;
  }[] = [];
  for (const [at, line] of text
    .split('\n')
    .map((each) => each.trim())
    .entries()) {
    if (line === '' || line.startsWith('#')) continue;
    const where = `${file}, line ${String(at + 1)}`;
    const [, listed, name = listed] = /^(?:Object name:\s*(\S+)|([^\s=]+?)\s*:)$/u.exec(line) ?? [];
    const [, attribute, value = ''] = /^([^\s=]+)\s*=\s*(.*)$/u.exec(line) ?? [];
    if (name !== undefined) found.push({ name, where, isListed: listed !== undefined, own: new Map() });
    else if (attribute === undefined)
      throw new SiteConfigError('invalidInput', `${where}: expected NAME: or attribute=value`);
    // The part after the dot is the name of an interface.
    else
      found.at(-1)?.own.set(
        attribute.replace(/^[^.]*/u, (start) => start.toLowerCase()),
        value.replace(/^"(.*)"$/u, '$1'),
      );
  }
  const defaults = new Map<string, ReadonlyMap<string, string>>();
  const seen = new Set<string>();
  return found.flatMap(({ name, where, isListed, own }) => {
    const defaultOf = /^default-(.+)$/u.exec(name)?.[1];
    const type = defaultOf ?? own.get('objtype')?.toLowerCase() ?? (isListed ? typeOf(own) : undefined);
    if (type === undefined)
      throw new SiteConfigError('invalidInput', `${where}: ${name} has no type: add objtype=node`);
    const attributes = new Map(
      [...new Map([...(defaults.get(type) ?? []), ...own])].filter(
        ([key, value]) => value !== '' && key !== 'objtype',
      ),
    );
    if (defaultOf !== undefined) {
      defaults.set(type, attributes);
      return [];
    }
    if (seen.has(`${type} ${name}`))
      throw new SiteConfigError('invalidInput', `${where}: ${name} is repeated: merge both stanzas`);
    seen.add(`${type} ${name}`);
    return [{ name, type, attributes }];
  });
}

const typeOf = (attributes: ReadonlyMap<string, string>): string =>
  attributes.has('net') ? 'network' : attributes.has('members') ? 'group' : 'node';
