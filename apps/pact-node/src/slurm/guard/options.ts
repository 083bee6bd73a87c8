/** Reads the options with which systemd would start a daemon. */
import { realPath } from '../../system/files.ts';
import { linesOf, SlurmError, type SlurmClient } from '../client.ts';
import type { SlurmDaemon } from '../machine.ts';

/**
 * Runs its arguments as a unit, and prints what that has written to the file `$PACT_OUTPUT`. A pipe would have to pass through D-Bus,
 * which SELinux forbids, and which can be down.
 */
const IN_UNIT = [
  'out=$(mktemp /run/pact-slurm-options.XXXXXX) || exit',
  `trap 'rm -f "$out"' EXIT`,
  'systemd-run --quiet --collect --service-type=oneshot --setenv=PACT_OUTPUT="$out" "$@" && cat "$out"',
].join('; ');
const ECHO = ['/bin/sh', '-c', 'exec /bin/echo "$@" >"$PACT_OUTPUT"', 'sh'];

/** Returns true if the daemon would start with `-c`. Throws if it would read another slurm.conf than the guard does. */
export async function clearsState(slurm: SlurmClient, daemon: SlurmDaemon): Promise<boolean> {
  const shown = await slurm.ask([
    'systemctl',
    'show',
    '--property=Environment,EnvironmentFiles,ExecStart',
    daemon,
  ]);
  const words = /^ExecStart=.* argv\[\]=(.*?) ; /mu.exec(shown)?.[1]?.split(' ');
  if (words === undefined) throw new SlurmError('cannot read its options');
  const properties = linesOf(shown)
    .filter((line) => line.startsWith('Environment'))
    .map(
      (line) =>
        `--property=${line.replace(/^EnvironmentFiles=(.*) \(ignore_errors=\w+\)$/u, 'EnvironmentFile=-$1')}`,
    );
  // systemd itself expands the variables, by running echo in place of the daemon.
  const line = await slurm.ask([
    'sh',
    '-c',
    IN_UNIT,
    'sh',
    ...properties,
    ...ECHO,
    ...words,
    '-f',
    '${SLURM_CONF}',
  ]);
  if (/ -[bBdDiMrRsvZ]*c[a-zA-Z]*\s/u.test(line)) return true;
  const [file, { configPath, host }] = [/ -[bBDiMrRsvZ]*f *(\S+)/u.exec(line)?.[1], slurm];
  if (file !== undefined && realPath(host.root + file) !== realPath(host.root + configPath))
    throw new SlurmError(`it would read ${file} instead of ${configPath}`);
  return false;
}
