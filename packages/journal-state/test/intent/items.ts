/** The kinds of items that have fields, and how a client changes some of them. */
import type { DeltaKind } from '../../src/index.ts';
import { N1, set, type AnyScope, type Commit, type Options, type Site } from './site.ts';

export type Fields = Readonly<Record<string, unknown>>;

export interface Item {
  readonly name: string;
  readonly kind: DeltaKind;
  readonly key: string;
  /** Three values of one field. */
  readonly granted: Fields;
  readonly revoked: Fields;
  readonly third: Fields;
  /** A value of another field. */
  readonly other: Fields;
  /** Returns the fields that n1 gets. */
  read(site: Site): Fields;
  /** Returns the command of a client that has just read the item. */
  edit(site: Site, scope: AnyScope, fields: Fields, options?: Options): Commit;
}

const naming = (site: Site, fields: Fields): Options => ({
  intent: { base: site.newest, fields: Object.keys(fields) },
});

export const USER: Item = {
  name: 'users bob',
  kind: 'files',
  key: '/etc/pact/users/bob',
  granted: { groups: ['ops', 'wheel'] },
  revoked: { groups: ['ops'] },
  third: { groups: ['wheel'] },
  other: { locked: true },
  read(site) {
    return JSON.parse(site.text(this.key) || '{}') as Fields;
  },
  edit(site, scope, fields, options) {
    const content = site.store(JSON.stringify({ ...this.read(site), ...fields }));
    return set(scope, { files: { [this.key]: content } }, { ...naming(site, fields), ...options });
  },
};

export const UNIX_GROUP: Item = {
  ...USER,
  name: 'unix_groups adm',
  key: '/etc/pact/groups/adm',
  granted: { members: ['ann', 'eve'] },
  revoked: { members: ['ann'] },
  third: { members: ['eve'] },
  other: { gid: 4711 },
};

export const INTERFACE: Item = {
  name: 'network eth0',
  kind: 'network',
  key: 'eth0',
  granted: { mtu: '9000' },
  revoked: { mtu: '1500' },
  third: { mtu: '4000' },
  other: { gateway: '10.0.0.9' },
  read: (site) =>
    Object.fromEntries(new URLSearchParams(site.value('network', 'eth0')?.replaceAll(' ', '&'))),
  edit(site, scope, fields, options) {
    const attributes = Object.entries({ ...this.read(site), ...fields }).flatMap(([name, value]) =>
      typeof value === 'string' ? `${name}=${value}` : [],
    );
    return set(scope, { network: { eth0: attributes.join(' ') } }, { ...naming(site, fields), ...options });
  },
};

export const FILE: Item = {
  name: 'files /etc/x',
  kind: 'files',
  key: '/etc/x',
  granted: { mode: 0o666 },
  revoked: { mode: 0o600 },
  third: { mode: 0o660 },
  other: { owner: 'bin:bin' },
  read(site) {
    return { ...site.journal.effectiveItem(N1, this.kind, this.key)?.spec };
  },
  edit(site, scope, spec, options) {
    const value = site.value('files', this.key) === undefined ? site.store('x') : null;
    return set(
      scope,
      { files: { [this.key]: { action: 'Modify', spec, value } } },
      { ...site.seen, ...options },
    );
  },
};

export const DIRECTORY: Item = {
  ...FILE,
  name: 'files /srv',
  key: '/srv',
  edit: (site, scope, fields, options) =>
    set(
      scope,
      { files: { '/srv': { action: 'Modify', spec: { ...fields, type: 'directory' } } } },
      { ...site.seen, ...options },
    ),
};

export const MOUNT: Item = {
  ...FILE,
  name: 'mounts /home',
  kind: 'mounts',
  key: '/home',
  granted: { options: 'suid' },
  revoked: { options: 'nosuid' },
  third: { options: 'dev' },
  other: { read_only: true },
  edit(site, scope, fields, options) {
    const value = site.value('mounts', '/home') === undefined ? 'nas:/home' : null;
    const spec: Fields = { ...(value !== null && { fs_type: 'nfs' }), ...fields };
    return set(
      scope,
      { mounts: { '/home': { action: 'Modify', spec, value } } },
      { ...site.seen, ...options },
    );
  },
};

export const ITEMS = [USER, UNIX_GROUP, INTERFACE, FILE, DIRECTORY, MOUNT];
