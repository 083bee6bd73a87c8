/** Runs the checks whose titles match the argument, in the namespaces that main.ts has created. */
import { startNetwork } from '../cluster/network.ts';
import { enterSandbox } from '../cluster/sandbox.ts';
import { writeCertificates } from '../undo/member.ts';
import { CHECKS } from './checks.ts';
import { DRAIN_CHECKS } from './drains.ts';
import { GUARD_CHECKS } from './guard-checks.ts';
import { HOOK_CHECKS } from './hooks.ts';
import { record } from './record.ts';
import { RESERVATION_CHECKS } from './reservations.ts';
import { SlurmSite } from './site.ts';

const { directory, args } = enterSandbox();
process.chdir(directory);
startNetwork();
writeCertificates([1]);
const system = process.env['PACT_TEST_SYSTEM'] ?? '';
const site = new SlurmSite(directory, system.endsWith('+slurm') ? 'slurm' : 'munge');
const all = {
  ...(process.env['PACT_RECORD'] === '1' && { record }),
  ...HOOK_CHECKS,
  ...DRAIN_CHECKS,
  ...RESERVATION_CHECKS,
  ...CHECKS,
  ...GUARD_CHECKS,
};
const chosen = Object.entries(all).filter(([title]) => new RegExp(args[0] ?? '', 'u').test(title));
let failed = 0;
for (const [title, check] of chosen)
  try {
    await site.start();
    await check(site);
    console.log(`ok    ${system}, ${await site.slurm('sinfo --version')}: ${title}`);
  } catch (error) {
    failed += 1;
    console.log(`FAIL  ${system}: ${title}: ${error instanceof Error ? error.stack : String(error)}`);
    console.log(await site.secondLog());
    console.log(await site.pact('rollout', 'status').catch(String));
    console.log(await site.run('journalctl --quiet --no-hostname --lines=30').catch(String));
  }
process.exit(failed === 0 && chosen.length > 0 ? 0 : 1);
