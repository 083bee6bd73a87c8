/** What the test account does on a node through SSH. */
import { shellWord } from '@pact-journal/utilities/internal/text';
import { linesOf, type CommandLine } from '../client.ts';
import type { TestAccount } from './account.ts';
import type { CheckResults } from './results.ts';

export interface LoginTarget {
  readonly name: string;
  /** pam_slurm_adopt could refuse the login, because the account has no job there. */
  readonly mayNeedJob: boolean;
  /** Users submit jobs there, so a profile can give sbatch wrong defaults. */
  readonly submits: boolean;
}

/** The test sends no secret, and a diskless node can have a new host key after each boot. */
const SSH_OPTIONS = [
  'BatchMode=yes',
  'IdentitiesOnly=yes',
  'ControlPath=none',
  'ConnectTimeout=20',
  'StrictHostKeyChecking=no',
  'UserKnownHostsFile=/dev/null',
].map((option) => `-o${option}`);
const NOISE =
  /^(?:Warning: Permanently added|Could not (?:chdir|create dir)|\*\* |Connection to .* closed\.$)/u;

/** A session must survive a failed command, whatever options the profile has set. */
const SESSION = `false; echo "pact-test:login=$(id -un)"
for place in "tmp=\${TMPDIR:-/tmp}" "home=$HOME"; do
  echo "pact-test:\${place%%=*}=$(exec 2>&1; f=$(mktemp -p "\${place#*=}" 2>&1) && echo x >"$f" && rm "$f" && echo ok || echo "$f")"
done`;
const COPY =
  'f=$(mktemp -p /dev/shm || mktemp) || exit; scp "$@" "$f" && [ -s "$f" ]; s=$?; rm -f "$f"; exit $s';

const inLoginShell = (script: string): string => `exec "$SHELL" -lc ${shellWord(script)}`;
const submission = ({ sbatch }: TestAccount): string =>
  `; echo pact-test:sbatch=$(exec 2>&1; id=$(${sbatch.map(shellWord).join(' ')} --hold --wrap=true) && scancel "\${id%%;*}" && echo ok)`;

async function connect(
  account: TestAccount,
  program: CommandLine,
  args: readonly string[],
): Promise<{ readonly text: string; readonly failure: string | undefined }> {
  const { slurm } = account;
  const { status, output } = await slurm.run(
    account.command([...program, '-i', slurm.settings.key, ...SSH_OPTIONS, ...args]),
  );
  const timeout = status === 124 ? [`no response within ${String(slurm.settings.stepSeconds)} s`] : [];
  const text = [...linesOf(output).filter((line) => !NOISE.test(line)), ...timeout].join('\n');
  return { text, failure: status === 0 ? undefined : text };
}

/** Reports `login`, `tmp`, `home`, `sbatch` and `copy`. Returns true if the account can log in. */
export async function logIn(
  account: TestAccount,
  results: CheckResults,
  { name, mayNeedJob, submits }: LoginTarget,
): Promise<boolean> {
  const { text } = await connect(
    account,
    ['ssh', '-tt'],
    [name, inLoginShell(SESSION + (submits ? submission(account) : ''))],
  );
  if (!text.includes(`pact-test:login=${account.slurm.settings.account}`)) {
    if (mayNeedJob && /pam_slurm|Connection closed/u.test(text))
      for (const check of ['login', 'tmp', 'copy'])
        results.add('unknown', check, name, 'the node refuses a user without a job');
    else results.add('broken', 'login', name, text || 'the session ends early, without a message');
    return false;
  }
  const failureIn = (check: string): string | undefined => {
    const found = new RegExp(`^pact-test:${check}=(.*)`, 'mu').exec(text)?.[1] ?? '';
    return /(?:^| )ok$/u.test(found) ? undefined : found;
  };
  // Root cannot create the account's home on a file server with root_squash, and not every node has sbatch.
  for (const check of submits ? ['home', 'sbatch'] : ['home'])
    results.addOptional(check, name, failureIn(check));
  const copy = await connect(account, ['sh', '-c', COPY, 'sh'], [`${name}:/etc/passwd`]);
  for (const [check, failure] of Object.entries({
    login: undefined,
    tmp: failureIn('tmp'),
    copy: copy.failure,
  }))
    results.add(failure === undefined ? 'works' : 'broken', check, name, failure);
  return true;
}

/** Runs srun on the node `name` for a job on another node, which must connect back. Returns the failure. */
export const startStepFrom = async (
  account: TestAccount,
  name: string,
  jobId: string,
): Promise<string | undefined> =>
  (await connect(account, ['ssh'], [name, inLoginShell(`srun --jobid=${jobId} --overlap --chdir=/ true`)]))
    .failure;
