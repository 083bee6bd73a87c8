/** Merges the variables of roles. In Ansible each role reads its own value of a name, but here a node has one value for all templates. */
import { isDeepStrictEqual } from 'node:util';
import { FailedValue } from '@pact-journal/boot-files/internal/ansible';
import type { Definition } from './ansible-references.ts';
import type { Table } from './source.ts';

export type RolePart = 'defaults' | 'vars';

/** The value of a variable on which roles disagree. Templates and other variables that read it fail. */
export class RoleConflict extends FailedValue {}

/** The order of a table's keys shows in loops, so it counts as a difference. */
function ordered(value: unknown): unknown {
  if (value instanceof Map) return { entries: [...value].map(ordered) };
  return Array.isArray(value) ? value.map(ordered) : value;
}

const agree = (values: readonly unknown[]): boolean =>
  values.every((value) => isDeepStrictEqual(ordered(value), ordered(values[0])));

export class RoleVariables {
  /** By the name of the variable, and then by role. */
  readonly #values: Readonly<Record<RolePart, Map<string, Map<string, unknown>>>> = {
    defaults: new Map(),
    vars: new Map(),
  };

  add(role: string, part: RolePart, variables: Table): void {
    const known = this.#values[part];
    for (const [name, value] of Object.entries(variables))
      known.set(name, (known.get(name) ?? new Map<string, unknown>()).set(role, value));
  }

  /** The `defaults` lose against the inventory, and the `vars` win. */
  merged(part: RolePart): Map<string, Definition> {
    return new Map(
      Array.from(this.#values[part], ([name, byRole]): [string, Definition] => {
        const values = [...byRole.values()];
        if (agree(values)) return [name, { value: values[0] }];
        const roles = [...byRole.keys()].join(' and ');
        const problem = `${name}: left out, because the roles ${roles} have different values in their ${part}: rename it in the roles and their templates, and import again`;
        return [name, { value: new RoleConflict(problem) }];
      }),
    );
  }

  /** Names the variables whose value in Ansible depends on whether two roles are in the same play. */
  get warnings(): readonly string[] {
    return [...this.#values.vars].flatMap(([name, byRole]) => {
      const values = [...byRole.values()];
      const losers = [...(this.#values.defaults.get(name) ?? [])].flatMap(([role, value]) =>
        byRole.has(role) || agree([value, ...values]) ? [] : role,
      );
      return losers.length > 0 && agree(values)
        ? `${name}: the vars of the role ${[...byRole.keys()].join(' and ')} override the default of ${losers.join(' and ')}, as in one play: rename it if these roles run in different plays`
        : [];
    });
  }
}
