/** A site with Slurm support, whose observer `login` reports what the test has set. */
import { RULES_NEWEST } from '@pact-journal/journal-state';
import type { ObserverOrder } from '@pact-journal/journal-state/internal/rollouts';
import { asNode, declare, FACTS, http } from '../delivery/http.ts';
import { aSite, checks } from '../site.ts';

export const EPILOG = '/etc/slurm/epilog';
export const FREE = ['works cpu', 'works room', 'works empty'];

interface Options {
  readonly nodes?: readonly string[];
  readonly policy?: object;
  readonly members?: number;
  readonly level?: number;
}

export async function slurmSite({ level = RULES_NEWEST, policy, ...options }: Options = {}) {
  const site = await aSite({ ...options, policy: { observers: ['login'], ...policy } });
  const login = await site.assign('login', 'login');
  await declare(site, 'Global', { files: { '/etc/pact/slurm': await site.store('# defaults') } });
  await declare(
    site,
    { VCluster: 'lab' },
    { files: { [EPILOG]: await site.store('first') }, services: { 'slurmd.service': 'enabled' } },
  );

  const slurm = {
    /** By default, each node is free. A line lacks the node's name, and a reason follows after ` | `. */
    room: {} as Record<string, readonly string[]>,
    /** Undefined lets the observer wait. */
    results: {
      before: 'works job *\nworks step *',
      after: 'works job *\nworks step *',
      revert: 'works revert * it has passed',
    } as Record<string, string | undefined>,
    get reserved() {
      return login.header?.reservations?.flatMap(({ nodes }) => nodes).sort() ?? [];
    },
    get order() {
      return login.header?.observe?.[0];
    },
    /** Reports again, for example after a change of `room`, and lets the leader react. */
    async report(seconds = 3) {
      login.follow();
      await site.pass(seconds);
    },
    submit: async (text: string, delivery = {}, message?: string) =>
      site.submit({ files: { [EPILOG]: await site.store(text) } }, delivery, undefined, message),
    /** Lets a node report its names in Slurm. */
    name: (nodeId: string, header: string, model = 'cpu_model=a') =>
      http(site, asNode(nodeId), 'self/report', {
        body: '',
        headers: { 'pact-facts': FACTS.replace('cpu_model=a', model), 'pact-slurm': header },
      }),
  };
  const reportOn = ({ nodes, peers = [], phase }: ObserverOrder) =>
    phase === 'reserve'
      ? [...nodes, ...peers]
          .flatMap((node) => (slurm.room[node] ?? FREE).map((line) => line.replace(/ \| |$/u, ` ${node} `)))
          .join('\n')
      : slurm.results[phase];
  login.follow((header) => {
    for (const order of header.observe ?? []) {
      const report = reportOn(order);
      if (report !== undefined)
        void login.requests.post('observed', `${order.entry} ${header.stamp}\n${report}`);
    }
    return { ...checks('passed')(header), level };
  });
  await site.pass(1);
  return { login, site, slurm };
}
