/** A node whose configuration comes from a journal without a common entry. */
import { status } from '@grpc/grpc-js';
import { journal } from '@pact-journal/journal-proto';
import type { JournalCommand } from '@pact-journal/journal-state';
import { aCommit, anIdentity, aPolicy } from '@pact-journal/journal-state/testing';
import { describe, expect, it } from 'vitest';
import { ADMIN, aSite, SYSCTL, type Site } from '../site.ts';
import { asNode, http, type Sender } from './http.ts';

const DAY_SECONDS = 86_400;
const OTHER_GROUP = '.h-0123456789abcdef';
const author = anIdentity();
const ASSIGN = { type: 'AssignNode', author, node_id: 'n9', vcluster_id: 'lab' } as const;
const REFUSED = { code: status.FAILED_PRECONDITION };

const stampOf = (beganMs: number): string => `a..observe.j-${beganMs}-00112233aabbccdd${OTHER_GROUP}`;
const OLDER = stampOf(1_000);
const younger = (site: Site): string => stampOf(Math.floor(site.timers.wallMs()) + 3_600_000);

const fetchWith = (site: Site, stamp: string, sender: Sender = asNode('n1')) =>
  http(site, sender, 'n1/bundle', { headers: { 'if-none-match': `"x.${stamp}"`, 'pact-applied': 0 } });
const submit = (site: Site, command: JournalCommand = ASSIGN) =>
  site.group.run(site.group.leader.host.writer.submit(command, undefined));
const alarmsOf = (site: Site, member = site.group.leader) =>
  member.parts.features.flatMap(({ alarms }) => alarms?.() ?? []);
const startOver = (site: Site) => site.group.run(site.group.leader.parts.foreignNodes.startOver());

describe('a node of an earlier journal', () => {
  it('is refused in each request that has its stamp, with a status that makes it try other members', async () => {
    const site = await aSite();
    const responses = [
      await fetchWith(site, OLDER),
      await http(site, asNode('n1'), 'self/changes', { headers: { 'if-match': `"${OLDER}"` } }),
      await http(site, asNode('n1'), 'self/report', { body: '', headers: { 'pact-compared': OLDER } }),
    ];
    for (const { status: code, text } of responses)
      expect([code, text]).toEqual([503, expect.stringMatching(/^OTHER_JOURNAL: /u)]);
  });

  it('stops all that declares or grants something, also after a restart', async () => {
    const site = await aSite();
    await fetchWith(site, OLDER);
    await site.group.restart(1);
    await site.group.awaitLeader();
    await site.group.leader.host.catchUp();
    expect(alarmsOf(site)).toMatchObject([
      { code: 'earlierJournal', message: expect.stringMatching(/n1.*restore.*start-over/u) as string },
    ]);
    const hardware = { mac_address: '02:00:00:00:00:01', bmc_serial: '' };
    const commands: readonly JournalCommand[] = [
      ASSIGN,
      { type: 'AppendEntry', entry: aCommit('Global', SYSCTL) },
      { type: 'RegisterNode', author, node_id: 'n9', hardware },
      { type: 'SetPolicy', author, vcluster_id: 'lab', policy: aPolicy('lab') },
    ];
    for (const command of commands) await expect(submit(site, command)).rejects.toMatchObject(REFUSED);
    await expect(site.submit()).rejects.toMatchObject(REFUSED);
    await expect(site.store('text')).rejects.toMatchObject(REFUSED);
    await submit(site, { type: 'RevokeUser', author, name: 'leaver' });
    expect(await http(site, asNode('n2'), 'self/bundle')).toMatchObject({ status: 200 });
  });

  it('follows after start-over, and no other node stops the journal again', async () => {
    const site = await aSite();
    await fetchWith(site, OLDER);
    await startOver(site);
    expect(alarmsOf(site)).toEqual([]);
    expect(await fetchWith(site, OLDER)).toMatchObject({ status: 200 });
    expect(await fetchWith(site, younger(site))).toMatchObject({ status: 503 });
    await submit(site);
  });

  it('is recognized without an origin in its stamp, if this group began empty', async () => {
    const site = await aSite();
    expect(await fetchWith(site, `a..observe${OTHER_GROUP}`)).toMatchObject({ status: 503 });
    await expect(submit(site)).rejects.toMatchObject(REFUSED);
  });

  it('does not count without authentication as a node', async () => {
    const site = await aSite();
    expect(await fetchWith(site, OLDER, ADMIN)).toMatchObject({ status: 200 });
    await submit(site);
  });
});

describe('a node with a common history', () => {
  it('follows after a restore has changed the group', async () => {
    const site = await aSite();
    const stamp = site.node('n1').header?.stamp.replace(/\.h-.*/u, OTHER_GROUP) ?? '';
    expect(await fetchWith(site, stamp)).toMatchObject({ status: 200 });
  });

  it('learns the origin with its first bundle from an upgraded member', async () => {
    const site = await aSite();
    const old = site.node('n1').header?.stamp.replace(/\.j-[^.]*/u, '') ?? '';
    const wait = await http(site, asNode('n1'), 'self/changes', { headers: { 'if-match': `"${old}"` } });
    expect(wait.status).toBe(412);
    expect((await fetchWith(site, old)).text).toContain(`-${site.state.entry(0)?.hash.slice(-16)}.h-`);
  });
});

describe('a node that cannot stop the commits', () => {
  it.each([
    ['this journal is established', 8 * DAY_SECONDS, (): string => OLDER],
    ['its journal is younger', 0, younger],
  ])('keeps its configuration and raises an alarm if %s', async (_, ageSeconds, stampFor) => {
    const site = await aSite({ nodes: [] });
    await site.assign('n1');
    await site.pass(ageSeconds);
    const stamp = stampFor(site);
    expect(await fetchWith(site, stamp)).toMatchObject({ status: 503 });
    expect(alarmsOf(site)).toMatchObject([
      { code: 'foreignNodes', message: expect.stringMatching(/n1.*state\/bundle/u) as string },
    ]);
    await submit(site);
    await startOver(site);
    expect(await fetchWith(site, stamp)).toMatchObject({ status: 200 });
  });

  it('stops no journal whose first entry is far in the future', async () => {
    const site = await aSite();
    site.setClockBack(365 * DAY_SECONDS * 1_000);
    expect(await fetchWith(site, OLDER)).toMatchObject({ status: 503 });
    expect(alarmsOf(site)).toMatchObject([{ code: 'foreignNodes' }]);
  });

  it('ends the alarm when it asks without its old bundle, or stays away', async () => {
    const site = await aSite({ nodes: [] });
    await site.assign('n1');
    for (const end of [() => http(site, asNode('n1'), 'self/bundle'), () => site.pass(600)]) {
      await fetchWith(site, younger(site));
      expect(alarmsOf(site)).toHaveLength(1);
      await end();
      expect(alarmsOf(site)).toEqual([]);
    }
  });
});

it('lets members move no other cursor through the leader', async () => {
  const site = await aSite();
  const cursor = { name: 'loki', next_sequence: 1, detail: '' };
  const command = Buffer.from(JSON.stringify({ type: 'MoveCursor', cursor }));
  const member = { kind: 'member', memberId: 2, expiresAtMs: Infinity } as const;
  await expect(
    site.group.leader.call(member, journal.MemberServiceDefinition.changeRegistry, { command }),
  ).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
});
