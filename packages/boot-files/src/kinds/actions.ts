/** What an archive cannot express: absent files, which links, directories and secrets are declared, and the units that follow a file. */
import { linkTo, textFile, type SystemFile } from '../system-file.ts';
import { UNIT_FOLDER } from './services.ts';
import { DELETE_ABSENT, USER_LINK } from '../gen/cloud-init.ts';

/** Each part of an archive has such a list. Its lines are `VERB UNIT PATH`, with `-` if the verb has no unit. */
export const ACTIONS_PATH = '/etc/pact/actions';

export interface FileAction {
  readonly verb: 'absent' | 'directory' | 'link' | 'reload' | 'restart' | 'secret';
  readonly unit?: string;
  readonly path: string;
}

const NAME = 'pact-absent.service';

/** Runs before the programs that read their folders early in the boot. */
const ABSENT_SERVICE: readonly SystemFile[] = [
  textFile(`${UNIT_FOLDER}/${NAME}`, [
    '[Unit]',
    'DefaultDependencies=no',
    'After=systemd-remount-fs.service',
    'Before=sysinit.target systemd-sysctl.service systemd-sysusers.service systemd-tmpfiles-setup.service',
    '[Service]',
    'Type=oneshot',
    `ExecStart=/bin/sh -c '${[USER_LINK, DELETE_ABSENT].join('; ').replaceAll('$', '$$$$').replaceAll('%', '%%')}'`,
  ]),
  linkTo(`../${NAME}`, `${UNIT_FOLDER}/sysinit.target.wants/${NAME}`),
];

export function actionFiles(actions: readonly FileAction[], suffix: string): readonly SystemFile[] {
  if (actions.length === 0) return [];
  const list = textFile(
    `${ACTIONS_PATH}${suffix}`,
    actions.map(({ verb, unit = '-', path }) => `${verb} ${unit} ${path}`),
  );
  return actions.some(({ verb }) => verb === 'absent') ? [...ABSENT_SERVICE, list] : [list];
}
