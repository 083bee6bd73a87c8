import { USER_LINK } from '../gen/cloud-init.ts';
import { linkTo, textFile } from '../system-file.ts';
import type { SystemFile } from '../system-file.ts';
import { UNIT_FOLDER } from './services.ts';

/**
 * Sets owners that are names. systemd-tmpfiles cannot do that in a directory that belongs to another user, such as
 * `/etc/munge`. `read` removes spaces at the end of a line, so each path gets a dot until then.
 */
const SCRIPT =
  'sed -n "/^[0-7]/s/$/./p" /etc/pact/owners* | while read -r mode owner path; do path=${path%.}; user_link "$path" || { chown -h "$owner" "$path" && chmod "$mode" "$path"; }; done';

function service(name: string, target: string, order: readonly string[]): readonly SystemFile[] {
  return [
    textFile(`${UNIT_FOLDER}/${name}`, [
      '[Unit]',
      'DefaultDependencies=no',
      ...order,
      '[Service]',
      'Type=oneshot',
      `ExecStart=/bin/sh -c '${[USER_LINK, SCRIPT].join('; ').replaceAll('$', '$$$$').replaceAll('%', '%%')}'`,
    ]),
    linkTo(`../${name}`, `${UNIT_FOLDER}/${target}.wants/${name}`),
  ];
}

/** The second unit is for owners from LDAP. It runs only if a program such as sssd provides them. */
export const OWNERS_SERVICE: readonly SystemFile[] = [
  ...service('pact-owners.service', 'sysinit.target', [
    'After=local-fs.target systemd-sysusers.service',
    'Before=sysinit.target',
  ]),
  ...service('pact-owners-late.service', 'nss-user-lookup.target', [
    'After=nss-user-lookup.target pact-owners.service',
  ]),
];
