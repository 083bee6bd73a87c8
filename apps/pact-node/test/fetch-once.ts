/** `fetch-once.ts ROOT`: makes one attempt, because the commands of pact-node wait after a refusal. */
import { Journal } from '../src/follow/journal.ts';
import { messageOf, say } from '../src/messages.ts';
import { readSettings } from '../src/settings.ts';
import { hostAt } from '../src/system/host.ts';

const [, , root = ''] = process.argv;
if (root === '') throw new Error('usage: fetch-once.ts ROOT');
const host = hostAt(root);
const journal = new Journal(host, await readSettings({ host, config: undefined }));
await journal.fetchBundle(undefined).catch((error: unknown) => {
  say(messageOf(error));
  process.exitCode = 3;
});
journal.close();
