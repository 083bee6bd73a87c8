import { afterEach, expect, it } from 'vitest';
import { CLIENT_ID, encodeMessage } from '../src/client/feed-protocol.ts';
import { Feed } from '../src/client/feed.ts';
import { LocalGroup } from './local-group.ts';

const group = new LocalGroup();
afterEach(() => group.end());

it('a stopped member refuses the polls of a connection that is still open', async () => {
  const all = await group.startThree();
  await Promise.all(all.map(({ member }) => member.catchUp()));
  const follower = all.find(({ member }) => member.node.status().role !== 'leader') ?? all[0];
  const feed = new Feed();
  feed.start({ member: follower.member } as never);
  await follower.stop();
  const { appliedIndex: index, groupId, term } = follower.member.node.status();
  const poll = encodeMessage({
    type: 'entries',
    client: 'a',
    level: 3,
    after: { groupId, index, term },
    waitMs: 0,
  });
  await expect(feed.answer(CLIENT_ID, poll)).rejects.toThrow('the member has stopped');
});
