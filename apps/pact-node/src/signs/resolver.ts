/** DNS: a resolver that responded before a change must still respond, even if no declared file needs a name from it. */
import { isIP } from 'node:net';
import { hasCode, statOfTarget } from '../system/files.ts';
import type { DnsQuestion } from '../system/network.ts';
import { readLocal } from './access-files.ts';
import { CannotProbe, lost, type PathSign, type SignReading } from './sign.ts';

const PATH = '/etc/resolv.conf';
/** The C library ignores further servers. */
const SERVERS_MAX = 3;
/** The part of a probe's timeout that a server gets. It is small, because a dead server delays every change. */
const TIMEOUT_SHARE = 0.2;

const valuesOf = (reading: SignReading, pattern: RegExp): readonly string[] =>
  Array.from((readLocal(reading, PATH) ?? '').matchAll(pattern), ([, value = '']) => value);

const serversOf = (reading: SignReading): readonly string[] =>
  valuesOf(reading, /^nameserver[ \t]+(\S+)/gmu)
    .filter((server) => isIP(server) !== 0)
    .slice(0, SERVERS_MAX);

const domainOf = (reading: SignReading): string =>
  valuesOf(reading, /^(?:search|domain)[ \t]+(\S+)/gmu).at(-1) ?? '.';

/** Returns why the programs of users would not ask any server. */
function obstacleOf(reading: SignReading): string | undefined {
  const sources = /^\s*hosts\s*:([^#\n]*)/mu.exec(readLocal(reading, '/etc/nsswitch.conf') ?? '')?.[1];
  if (!/\b(?:dns|resolve)\b/u.test(sources ?? 'dns')) return '/etc/nsswitch.conf does not list dns';
  if (serversOf(reading).length === 0) return `${PATH} has no nameserver`;
  const mode = statOfTarget(reading.host.root + PATH)?.mode ?? 0;
  return (mode & 0o004) === 0 ? `users cannot read ${PATH}` : undefined;
}

/** A response that the name does not exist also counts. */
const ask = (reading: SignReading, question: DnsQuestion): Promise<'responds' | 'fails' | 'silent'> =>
  Promise.any(
    serversOf(reading).map((server) =>
      reading.host.network.askDns(server, question, reading.timeoutMs * TIMEOUT_SHARE),
    ),
  ).then(
    () => 'responds',
    ({ errors }: AggregateError) => (errors.some((error) => hasCode(error, 'ETIMEOUT')) ? 'silent' : 'fails'),
  );

/** A local stub knows the node's name without any server, but a cluster's dnsmasq can refuse all other questions. */
const questionsOf = (reading: SignReading): readonly DnsQuestion[] => [
  [domainOf(reading), 'SOA'],
  [reading.host.kernel.hostname(), 'A'],
];

/** Records the position of the first question that gets a response. */
export const resolverSign: PathSign<number> = {
  words: () => ['DNS responded', 'does not'],
  async record(reading) {
    if (obstacleOf(reading) !== undefined) return new Map();
    const responses = questionsOf(reading).map((question) => ask(reading, question));
    for (const [at, response] of responses.entries())
      if ((await response) === 'responds') return new Map([[PATH, at]]);
    const isSilent = (await Promise.all(responses)).includes('silent');
    return new Map(isSilent ? [[PATH, new CannotProbe('the name servers do not respond in time')]] : []);
  },
  async check(reading, _, position) {
    const obstacle = obstacleOf(reading);
    if (obstacle !== undefined) return lost(obstacle);
    for (const question of questionsOf(reading)
      .slice(0, position + 1)
      .toReversed())
      if ((await ask(reading, question)) === 'responds') return undefined;
    return { state: 'elsewhere', cause: `there is no response from ${serversOf(reading).join(' or ')}` };
  },
};
