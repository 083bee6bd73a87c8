import type { NodeId, Term } from '../../core/types.ts';
import type { HandshakeHost } from './handshake-host.ts';
import { reaches } from './hello.ts';
import type { Hello } from './hello.ts';

/**
 * Carries out `RaftNode.acceptDataLoss`. When all voters have answered, the one with the newest log skips all indexes and
 * terms that the lost members can have used. Only then may the others recover from it.
 */
export class AcceptedLoss {
  readonly #host: HandshakeHost;
  /** The answers since the loss was accepted. */
  readonly #answers = new Map<NodeId, Hello>();
  #acceptedOn: 'thisNode' | 'anotherNode' | undefined;
  #skip: 'running' | 'done' | undefined;

  constructor(host: HandshakeHost) {
    this.#host = host;
  }

  get isAccepted(): boolean {
    return this.#acceptedOn !== undefined;
  }

  get report(): Pick<Hello, 'requestsSkip' | 'acceptsLoss'> {
    if (this.#skip === 'done') return { acceptsLoss: true };
    return this.#acceptedOn === 'thisNode' ? { requestsSkip: true } : {};
  }

  accept(): void {
    this.#acceptedOn = 'thisNode';
  }

  /** `hello.vouches` must be false for a member of another group. */
  receive(from: NodeId, hello: Hello, isAnswer: boolean): void {
    if (hello.requestsSkip === true && hello.vouches && this.#halves().flat().includes(from))
      this.#acceptedOn ??= 'anotherNode';
    if (isAnswer && this.isAccepted) this.#answers.set(from, hello);
  }

  /** Call it while this node participates. */
  tick(): void {
    if (!this.isAccepted || this.#skip === 'running') return;
    if (this.#host.hasLeader()) {
      this.#acceptedOn = this.#skip = undefined;
      this.#answers.clear();
    } else if (this.#skip === undefined && this.#mustSkip()) {
      this.#skip = 'running';
      const terms = [this.#host.localReport(), ...this.#answers.values()].map(({ term }) => term);
      this.#host.skipLostEntries(Math.max(...terms) as Term, (isDone) => {
        this.#skip = isDone ? 'done' : undefined;
      });
    }
  }

  /** Returns true if too few voters have data to recover or to elect a leader, and this one has the newest log. */
  #mustSkip(): boolean {
    const { id: own } = this.#host;
    const { last } = this.#host.localReport();
    const halves = this.#halves();
    const hasData = (id: NodeId): boolean => id === own || this.#answers.get(id)?.vouches === true;
    const isBehind = (id: NodeId): boolean => {
      const other = this.#answers.get(id);
      if (other === undefined) return false;
      return !other.vouches || (id > own ? reaches(last, other.last) : !reaches(other.last, last));
    };
    return (
      halves.flat().includes(own) &&
      halves.flat().every((id) => id === own || isBehind(id)) &&
      halves.some((half) => half.filter(hasData).length < half.length / 2)
    );
  }

  #halves(): readonly (readonly NodeId[])[] {
    const { voters, votersOutgoing } = this.#host.localReport().confState;
    return [voters, votersOutgoing];
  }
}
