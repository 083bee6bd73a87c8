/** Before version 245, systemd-sysctl has no patterns. A drop-in expands them first, so a key with its own value still wins. */
import { textFile, type SystemFile } from '../system-file.ts';
import { UNIT_FOLDER } from './services.ts';

const SCRIPT = '/etc/pact/sysctl-patterns';

const FILES = [
  textFile(SCRIPT, [
    'set -- $(systemctl --version)',
    'case $2 in 2[0-3][0-9] | 24[0-4]) ;; *) exit 0 ;; esac',
    'while read -r key _ value; do',
    '  case $key in -*[*?[]*) key=${key#-} ;; *) continue ;; esac',
    '  case ${key%%.*} in */*) ;; *) key=$(printf %s "$key" | tr ./ /.) ;; esac',
    '  for path in /proc/sys/$key; do',
    '    case $path in */../*) ;; *) [ ! -f "$path" ] || printf \'%s\\n\' "$value" >"$path" ;; esac',
    '  done',
    'done </etc/sysctl.d/90-pact.conf',
  ]),
  textFile(`${UNIT_FOLDER}/systemd-sysctl.service.d/50-pact.conf`, [
    '[Service]',
    `ExecStartPre=-/bin/sh ${SCRIPT}`,
  ]),
];

/** Takes lines of sysctl.d. */
export const hasPattern = (lines: readonly string[]): boolean =>
  lines.some((line) => /^[^=]*[*?[]/u.test(line));

export const patternFiles = (isNeeded: boolean): readonly SystemFile[] => (isNeeded ? FILES : []);
