import { describe, expect, it } from 'vitest';
import { entry, ids, message, Network } from './network.ts';

describe('messages from other nodes', () => {
  it('a reported commit counts only for an entry that the log has, with the same term', () => {
    const network = new Network(ids(1, 2, 3));
    network.elect(1);
    const follower = network.member(2);
    const { raw, term, committed } = follower;
    const next = entry(term, committed + 1, 'a');
    raw.step(message('MsgApp', { from: 1, to: 2, term, logTerm: term, index: committed, entries: [next] }));
    raw.learnCommit(entry(term + 1, next.index));
    raw.learnCommit(entry(term, next.index + 1));
    expect(follower.committed).toBe(committed);
    raw.learnCommit(next);
    expect(follower.committed).toBe(next.index);
  });

  it.each([1, 2])('a proposal without entries is refused (node %i)', (id) => {
    const network = new Network(ids(1, 2, 3));
    network.elect(1);
    const { raw } = network.member(id);
    expect(() => raw.step(message('MsgProp', { from: 3, to: id }))).toThrowError(
      expect.objectContaining({ code: 'proposalDropped', reason: 'emptyProposal' }),
    );
    raw.step(message('MsgProp', { from: 3, to: id, entries: [entry(0, 0, 'a')] }));
    network.settle();
    expect(network.member(1).values).toEqual(['a']);
  });

  it('a follower forwards a request to transfer leadership', () => {
    const network = new Network(ids(1, 2, 3));
    network.elect(1);
    const { term } = network.member(1).raw.status();
    network.member(2).raw.step(message('MsgTransferLeader', { from: 3, to: 2, term }));
    network.settle();
    expect(network.member(3).raw.status().role).toBe('leader');
  });
});
