/** Runs the checks whose titles match the argument, in the namespaces that main.ts has created. The last line is `N passed, N failed`. */
import { startNetwork } from '../cluster/network.ts';
import { enterSandbox } from '../cluster/sandbox.ts';
import { writeCertificates } from '../undo/member.ts';
import { CHECKS } from './checks.ts';
import { Room } from './room.ts';

const { directory, args } = enterSandbox();
process.chdir(directory);
startNetwork();
writeCertificates([1]);
const room = new Room(directory);
const chosen = Object.entries(CHECKS).filter(([title]) => new RegExp(args[0] ?? '', 'u').test(title));
let failed = 0;
for (const [title, check] of chosen)
  try {
    await room.start();
    await check(room);
    console.log(`ok    ${title}`);
  } catch (error) {
    failed += 1;
    console.log(`FAIL  ${title}: ${String(error)}`);
    console.log(
      await room.node
        .run('journalctl --quiet --no-hostname --lines=40 --identifier=pact-node --identifier=systemd')
        .catch(String),
    );
  }
console.log(`${chosen.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 && chosen.length > 0 ? 0 : 1);
