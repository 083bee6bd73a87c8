/**
 * The value of an interface is a list of attributes, such as `mtu=9000 ip=10.0.0.1/22`. With `inherit=yes` among them, the
 * interface also has the attributes of the wider scopes that it does not name. An empty one, such as `gateway=`, hides theirs.
 */

export const INHERIT = 'inherit=yes';
const INHERITS = new RegExp(`(?:^|\\s)${INHERIT}(?:\\s|$)`, 'u');

export function inherits(value: string | null | undefined): boolean {
  return typeof value === 'string' && INHERITS.test(value);
}

/** Returns false for other values, such as `up`. */
export const isAttributes = (value: string): boolean =>
  value
    .trim()
    .split(/\s+/u)
    .every((part) => /^[\w.-]+=/u.test(part));

/** Replaces the attributes that `change` names, and keeps the order. A repeated attribute is replaced as a whole. */
export function mergeAttributes(present: string, change: string): readonly string[] {
  return [...new Map([...byName(present), ...byName(change)]).values()].flat();
}

export function byName(value: string): ReadonlyMap<string, readonly string[]> {
  const attributes = new Map<string, string[]>();
  for (const part of value.match(/\S+/gu) ?? []) {
    const name = part.slice(0, part.indexOf('='));
    const parts = attributes.get(name);
    if (parts === undefined) attributes.set(name, [part]);
    else parts.push(part);
  }
  return attributes;
}

/** Returns the value in effect for an interface that inherits. `wider`: the value in effect in the wider scopes. */
export function inheritedValue(own: string, wider: string | null | undefined): string {
  const base = typeof wider === 'string' && isAttributes(wider) ? wider : '';
  const named = byName(own);
  const all: string[] = [];
  for (const [name, parts] of byName(base)) if (!named.has(name)) for (const part of parts) all.push(part);
  for (const parts of named.values()) for (const part of parts) all.push(part);
  return all.filter((part) => part !== INHERIT && !part.endsWith('=')).join(' ');
}
