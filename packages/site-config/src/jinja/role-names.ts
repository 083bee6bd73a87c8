/** Finds the names that Ansible gives a role, from the place of its folder. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, sep } from 'node:path';
import { refuse } from './tree.ts';

export const ROLE_VARIABLE = /^(?:role_name|ansible_role_name|ansible_collection_name)$/u;

export const isRole = (folder: string): boolean =>
  ['tasks', 'defaults', 'meta'].some((name) => existsSync(join(folder, name)));

type FileReader = (folder: string, name: string) => string;

/** An installed collection has its name in its path, and a checkout has it in `galaxy.yml`. */
function collectionAt(folder: string, read: FileReader): string | null {
  const [root, ...names] = folder.split(sep).slice(-3);
  if (root === 'ansible_collections') return names.join('.');
  if (!existsSync(join(folder, 'galaxy.yml'))) return null;
  const text = read(folder, 'galaxy.yml');
  const field = (key: string): string =>
    new RegExp(String.raw`^${key}: +(["']?)(\w+)\1 *(?: #.*)?$`, 'mu').exec(text)?.[2] ??
    refuse(`galaxy.yml has no plain ${key}: convert the installed collection`);
  return `${field('namespace')}.${field('name')}`;
}

/** Returns the value of a `ROLE_VARIABLE`. `role` is an absolute path. */
export function roleVariable(name: string, role: string, read: FileReader): string | null {
  if (!isRole(role)) refuse(`${name} needs a role: convert the template inside of its role`);
  const parents = dirname(role).split(sep);
  const isInRoles = parents.at(-1) === 'roles';
  // The name of roles/a/b is a/b or b, depending on roles_path.
  if (!isInRoles && parents.includes('roles'))
    refuse(`${name} of a nested role depends on the playbook: set it at the top of the template`);
  if (name === 'role_name') return basename(role);
  const collection = isInRoles ? collectionAt(dirname(dirname(role)), read) : null;
  if (name === 'ansible_collection_name') return collection;
  return collection === null ? basename(role) : `${collection}.${basename(role)}`;
}
