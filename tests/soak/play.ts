/** Plays a script on a new site. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { markersIn } from './names.ts';
import { Ledger } from './promises/ledger.ts';
import { wordsOf } from './script.ts';
import type { Site } from './site/site.ts';
import { backup, damageBackup, repairBackup, restore } from './steps/backups.ts';
import { burst } from './steps/burst.ts';
import { command } from './steps/command.ts';
import { leave, logins } from './steps/departures.ts';
import { nodeApply, nodeCommit } from './steps/images.ts';
import {
  crash,
  damageMember,
  fillDisk,
  heal,
  lag,
  pass,
  replace,
  stop,
  upgrade,
  underFaults,
} from './steps/members.ts';
import { call, certify, fetchPath, records, report } from './steps/nodes.ts';
import { follow } from './steps/rollouts.ts';
import { search, settle } from './steps/settle.ts';
import type { Outcome, Run, Step } from './steps/step.ts';

/** `start MEMBERS [backup] [short-log] [last-release]` */
const start: Step = async ({ site }, [members, ...options]) => {
  if (options.includes('backup')) site.newStore();
  site.beganWithLastRelease = options.includes('last-release');
  if (site.beganWithLastRelease)
    site.program.bundle = join(
      process.env['PACT_RELEASE_DIRECTORY'] ?? '',
      'apps/journal-server/dist/cli.js',
    );
  site.hasShortLog = options.includes('short-log');
  await site.start(Number(members));
  return 'checked';
};

/** `write NAME TEXT [BYTES]`: an input file in `$dir`, with this much noise after the text. */
const write: Step = ({ ledger, site }, [name = '', text = '', bytes = '0']) => {
  const noise = createHash('shake128', { outputLength: Number(bytes) / 2 })
    .update(text)
    .digest('hex');
  writeFileSync(site.path(name), text + noise);
  for (const marker of name.endsWith('.json') ? markersIn(text) : [])
    ledger.remember(marker, text.includes(`${marker}","secret":true`));
  return Promise.resolve('checked');
};

const STEPS: Readonly<Record<string, Step>> = {
  start,
  write,
  burst,
  call,
  certify,
  report,
  records,
  follow,
  leave,
  logins,
  stop,
  crash,
  lag,
  heal,
  replace,
  upgrade,
  pass,
  backup,
  restore,
  search,
  settle,
  fetch: fetchPath,
  'node-apply': nodeApply,
  'node-commit': nodeCommit,
  'fill-disk': fillDisk,
  'damage-member': damageMember,
  'damage-backup': damageBackup,
  'repair-backup': repairBackup,
};

export const isStep = (line: string): boolean =>
  /^\w+@\d /u.test(line) || Object.hasOwn(STEPS, wordsOf(line)[0] ?? '');

export interface Played {
  /** The lines up to the failure, without the skipped ones. */
  readonly steps: readonly { readonly line: string; readonly outcomes: readonly Outcome[] }[];
  readonly checks: ReadonlyMap<string, number>;
  readonly failure: string | undefined;
}

export async function play(site: Site, script: readonly string[]): Promise<Played> {
  const run: Run = { site, ledger: new Ledger(), line: 0 };
  const steps: Played['steps'][number][] = [];
  let failure: string | undefined;
  for (const line of script) {
    const words = wordsOf(line);
    const step = STEPS[words[0] ?? ''];
    run.line += 1;
    site.note(`${new Date().toISOString()} step-${run.line}: ${line}`);
    try {
      const outcome = await underFaults(site, (): ReturnType<Step> =>
        step === undefined ? command(run, words) : step(run, words.slice(1)),
      );
      if (step !== crash) await site.crash;
      if (outcome !== 'skipped') steps.push({ line, outcomes: [outcome].flat() });
    } catch (error) {
      steps.push({ line, outcomes: [] });
      failure = error instanceof TypeError ? String(error.stack) : (error as Error).message;
      break;
    }
  }
  await site.close();
  return { steps, checks: run.ledger.checks, failure };
}
