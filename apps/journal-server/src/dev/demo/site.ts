/** Loads the example site into an empty journal, with enough nodes for a map. It uses the commands that a person would. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '@pact-journal/journal-cli/internal/program';
import { CliError } from '@pact-journal/journal-cli/internal/commands';
import { parse, stringify } from 'smol-toml';
import { SIMULATED_GROUP } from '../../server/console/demo.ts';
import { simulateNodes } from './nodes.ts';

const RACKS = 12;
const NODES_PER_RACK = 32;
/** The example has this many nodes in each of its two racks. */
const EXAMPLE_NODES_PER_RACK = 5;
const AUTHOR = ['--author', 'demo'];
/** The observers and a canary. A change is a rollout only if one of its nodes runs. */
const FIRST_NODES = ['ctl1', 'login1', 'cpu001'];
const BOOT_TIMEOUT_MS = 60_000;
const POLL_MS = 100;

/** Runs a command, and returns its output. */
type Command = (...args: readonly string[]) => Promise<string>;

/** The user's contexts and variables must not send the commands to another journal. */
function commandFor(endpoints: readonly string[], home: string): Command {
  return async (...args) => {
    const output = { stdout: '', stderr: '' };
    const stream = (name: keyof typeof output) => ({
      write: (text: string | Uint8Array): boolean => Boolean((output[name] += String(text))),
    });
    const streams = { stdout: stream('stdout'), stderr: stream('stderr'), stdin: Readable.from([]) };
    const env = { HOME: home, XDG_CONFIG_HOME: home, PACT_ENDPOINT: endpoints.join() };
    if ((await run(args, streams, env)) === 0) return output.stdout;
    throw new CliError('failed', `--demo: "${args.join(' ')}" has failed: ${output.stderr.trim()}`);
  };
}

/**
 * Simulates the nodes until the signal aborts, and calls `onLoaded` before they boot. Keeps the data of an earlier demo, and refuses a
 * journal with other data.
 */
export async function startDemo(
  endpoints: readonly string[],
  signal: AbortSignal,
  onLoaded: () => void,
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'pact-demo-'));
  try {
    const pact = commandFor(endpoints, folder);
    const isNew = (await pact('log', '-n', '1', '--json')) === '';
    if (isNew) await fill(pact, join(folder, 'site'));
    const groups = (await pact('group', 'list', '--json-lines')).split('\n').filter((line) => line !== '');
    const simulated = groups
      .map((line) => JSON.parse(line) as { readonly name: string; readonly nodes: readonly string[] })
      .find(({ name }) => name === SIMULATED_GROUP);
    if (simulated === undefined)
      throw new CliError(
        'usage',
        '--demo: the journal contains data that is not from a demo: use another --data-dir',
      );
    onLoaded();
    simulateNodes(isNew ? FIRST_NODES : simulated.nodes, endpoints, signal);
    if (!isNew) return;
    await untilFollowing(pact, signal);
    await pact(
      'set',
      'kernel',
      'vm.dirty_ratio',
      '15',
      '--group',
      'cpu',
      '-m',
      'write back earlier',
      ...AUTHOR,
    );
    // Their boots would delay the commands above.
    const others = simulated.nodes.filter((node) => !FIRST_NODES.includes(node));
    simulateNodes(others, endpoints, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function untilFollowing(pact: Command, signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + BOOT_TIMEOUT_MS;
  for (const node of FIRST_NODES)
    while (!/last contact +connected/u.test(await pact('node', 'show', node))) {
      if (performance.now() > deadlineMs)
        throw new CliError(
          'failed',
          `--demo: the simulated node ${node} has not connected: see the members' logs`,
        );
      await sleep(POLL_MS, undefined, { signal });
    }
}

/** No node runs yet, so these changes need no rollout, as on a site's first day. */
async function fill(pact: Command, site: string): Promise<void> {
  await pact('init', site);
  const file = join(site, 'site.toml');
  await writeFile(file, withRacks(await readFile(file, 'utf8')));
  await pact('apply', site, '-m', 'the example site, with simulated nodes', ...AUTHOR);
  await pact(
    'set',
    'kernel',
    'vm.swappiness',
    '10',
    '--node',
    'gpu001',
    '--ttl',
    '2d',
    '-m',
    'try more swapping',
    ...AUTHOR,
  );
  await pact('policy', 'set', 'compute', '--set', 'emergency_window_seconds=864000', ...AUTHOR);
  await pact('emergency', 'start', '--node', 'sim070', '-m', 'replacing a disk (simulated)', ...AUTHOR);
  await pact('policy', 'set', 'service', '--set', 'two_person_approval=true', ...AUTHOR);
  await pact(
    'set',
    'kernel',
    'vm.swappiness',
    '5',
    '--vcluster',
    'service',
    '-m',
    'the login node swaps too much',
    ...AUTHOR,
  );
}

interface Members {
  nodes: string;
  variables?: Record<string, string>;
}

/** Fills the racks of the example with the nodes `sim001` and following, and adds more racks. */
function withRacks(text: string): string {
  const site = parse(text) as unknown as Record<
    'groups' | 'vclusters',
    Record<string, Members | undefined>
  > & { readonly nodes: Record<string, object> };
  const range = (first: number, last: number): string =>
    `sim[${[first, last].map((number) => String(number).padStart(3, '0')).join('-')}]`;
  const add = (members: Members | undefined, nodes: string): void => {
    if (members === undefined) throw new Error('assertion failed: the example has this group');
    members.nodes += `,${nodes}`;
  };
  let last = 0;
  for (let number = 1; number <= RACKS; number += 1) {
    const name = `rack${String(number)}`;
    const rack = site.groups[name];
    const first = last + 1;
    last += NODES_PER_RACK - (rack === undefined ? 0 : EXAMPLE_NODES_PER_RACK);
    const addresses = (network: number): object => ({
      addresses: [`10.${String(network)}.${String(16 + number)}.[1-${String(last - first + 1)}]/16`],
    });
    site.nodes[range(first, last)] = { network: { eth0: addresses(0), ib0: addresses(1) } };
    if (rack !== undefined) add(rack, range(first, last));
    else site.groups[name] = { nodes: range(first, last), variables: { switch: `leaf${String(number)}` } };
  }
  add(site.groups['cpu'], range(1, last));
  add(site.vclusters['compute'], range(1, last));
  site.groups[SIMULATED_GROUP] = {
    nodes: Object.values(site.vclusters)
      .map((each) => each?.nodes)
      .join(),
  };
  return stringify(site);
}
