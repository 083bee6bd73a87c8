/** Requests with which a test sets what a node reports, and reads its condition. */
import { encodeProgress, type WaitProgress } from '@pact-journal/boot-files/internal/protocol';
import { journal } from '@pact-journal/journal-proto';
import { asNode, send, type Sent } from '../requests/http.ts';
import { ADMIN, type Site } from '../site.ts';

const { explainNode, listConditions } = journal.FleetServiceDefinition;

export const explain = ({ group }: Site, nodeId = 'n1', user = ADMIN) =>
  group.run(group.leader.call(user, explainNode, journal.ExplainNodeRequest.create({ nodeId })));

export async function verdictOf(...request: Parameters<typeof explain>) {
  const { condition, reason } = await explain(...request);
  return [condition, reason].filter(Boolean).join(': ');
}

export const list = ({ group }: Site, request: Partial<journal.ListConditionsRequest> = {}, user = ADMIN) =>
  group.run(group.leader.call(user, listConditions, journal.ListConditionsRequest.create(request)));

/** Sends one long poll of n1, with the bundle that it fetched last. */
export function poll(site: Site, progress: Partial<WaitProgress> = {}, { headers, ...sent }: Sent = {}) {
  const { stamp = '', sequence: applied } = site.node('n1').header ?? {};
  return send(site.group.leader, '/boot/n1/changes', {
    identity: asNode('n1'),
    ...sent,
    headers: { ...encodeProgress({ stamp, applied, problems: [], ...progress }), ...headers },
  });
}

/** Returns the progress of a node whose problems have these texts. */
export const problems = (...texts: string[]): Pick<WaitProgress, 'problems'> => ({
  problems: texts.map((text) => {
    const [name = '', ...rest] = text.includes(': ') ? text.split(': ') : ['', text];
    return { since: 0, name, reason: { code: 'differs', detail: rest.join(': ') } };
  }),
});
