/** The random choices of one seed. */
import { pick, seeded, type Random } from '../../chaos/random.ts';
import { GROUPS, NODES, VCLUSTERS } from '../names.ts';

export interface Feature {
  /** The share of the seeds that have it. */
  readonly share: number;
  /** How often these seeds draw it, compared with their other features. */
  readonly weight: number;
  /** The gRPC methods and POST routes that its steps call. */
  readonly methods?: readonly string[];
  /** How a site begins to use it, so that short scripts meet it too. */
  readonly opening?: (dice: Dice) => string;
  readonly draw: (dice: Dice) => string | readonly string[];
}

export class Dice {
  readonly random: Random;
  /** The features of this seed, each with a factor for how often it occurs. */
  readonly features = new Map<string, number>();
  /** The keys that earlier steps have set, with their scopes. */
  readonly #declared: string[] = [];
  #count = 1000;

  constructor(seed: number) {
    this.random = seeded(`soak ${seed}`);
  }

  readonly one = <Item>(...items: readonly Item[]): Item => pick(this.random, items);
  readonly below = (limit: number): number => Math.floor(this.random() * limit);
  readonly chance = (share: number): boolean => this.random() < share;
  readonly uses = (feature: string, share: number): boolean =>
    this.chance(1 - (1 - share) ** (this.features.get(feature) ?? 0));
  readonly unique = (): number => (this.#count += 1);
  readonly marker = (): string => `meadow${this.unique()}stone`;
  readonly member = (): number => this.below(3);
  readonly node = (): string => this.one(...NODES);
  readonly nodes = (): string => [...new Set([this.node(), this.node()])].join();
  readonly vcluster = (): string => this.one(...VCLUSTERS);
  readonly group = (): string => this.one(...GROUPS);
  readonly admin = (): string =>
    `${this.one('ann', ...(this.features.has('approvals') ? ['ann', 'ann', 'root'] : ['root', 'root']))}@${this.member()}`;
  readonly plainScope = (): string =>
    this.one('--global', `--vcluster=${this.vcluster()}`, `--node=${this.node()}`);

  scope(): string {
    if (this.uses('groups', 0.2)) return `--group=${this.group()}`;
    return this.chance(0.1) ? `--node=${this.nodes()}` : this.plainScope();
  }

  /** Gives a change an author and the options of this seed, and adds what usually follows it. */
  change(text: string): readonly string[] {
    const [, key, scope] = /^set (\S+ \S+) .* (\S+)$/u.exec(text) ?? [];
    if (key !== undefined) this.#declared.push(`${key} ${scope ?? ''}`);
    const author = this.chance(/=(?:v|n[12])$/u.test(text) ? 0.25 : 0.02)
      ? `${this.uses('users', 0.5) ? `user${this.below(3)}` : 'olga'}@${this.member()}`
      : this.admin();
    const isStaged = this.uses('rollouts', 0.12);
    const canExpire = /^(?:un)?set /u.test(text) && !text.includes('--group');
    const hasTtl = !isStaged && canExpire && this.uses('time', 0.2);
    const words = [
      author,
      ...(this.chance(0.3) ? ['planned'] : []),
      text,
      ...(isStaged
        ? [
            `--rollout=${this.one('1', '1', canExpire && this.features.has('time') ? '1,2 --ttl=2h' : '1,2', '100%')} --healthy-for=0s`,
          ]
        : []),
      ...(hasTtl ? [`--ttl=${this.one('15m', '2h', '9d')}`] : []),
    ];
    return [words.join(' '), ...this.approval(), ...(isStaged && this.chance(0.8) ? [this.follow()] : [])];
  }

  unset(): readonly string[] {
    return this.#declared
      .splice(this.below(this.#declared.length), 1)
      .flatMap((key) => this.change(`unset ${key}`));
  }

  approval(): readonly string[] {
    const approver = `${this.one('bob', 'bob', 'bob', 'bob', 'ann', 'olga')}@${this.member()}`;
    return this.uses('approvals', 0.6)
      ? [`${approver} ${this.one('', '', 'planned ')}policy approve $request`]
      : [];
  }

  follow(): string {
    return `follow ${this.uses('pact-node', 0.3) ? this.one('n1', 'n3') : 'scripted'} ${this.one('healthy', 'healthy', 'failing', 'failing', 'healthy once')}`;
  }
}
