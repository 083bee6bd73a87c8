/** Draws the changes of a month. They depend only on the seed, so every version of the product gets the same ones. */
import { BOOT_FIELDS, DRAIN_FIELDS, type FieldValues } from '../values.ts';
import { DAY, HOUR, type Draw } from '../workload.ts';

export interface Planned {
  readonly at: number;
  /** The number of an administrator. */
  readonly author: number;
  /** The fields of an account are named like `user7.shell`. A revert has none. */
  readonly values: FieldValues;
  readonly reverts?: Planned;
  /** It locks an account with `--now`. */
  readonly isUrgent?: boolean;
  /** A second administrator approves it after this long. */
  readonly approvalSeconds?: number;
  /** Its author is a contractor, who is revoked after this long, and then tries the change again. */
  readonly revokedSeconds?: number;
}

export const ADMINISTRATORS = 3;
export const LIVE_FIELDS: readonly string[] = ['file', 'motd', 'hosts', 'limits', 'chrony', 'profile'];
const WITHOUT_REBOOT = DRAIN_FIELDS.filter((field) => !BOOT_FIELDS.includes(field));
const CHANGES_PER_DAY = 5;
const APPROVED_SHARE = 0.15;
const LEAVERS_APPROVED_SHARE = 0.3;
/** A request expires after 30 minutes. */
const APPROVAL_SECONDS = 1_500;

/** Writes a few related changes. */
class Story {
  readonly changes: Planned[] = [];
  readonly #random: Draw;
  readonly #number: number;
  #at: number;

  /** `number`: the first number that no other change has. */
  constructor(random: Draw, at: number, number: number) {
    this.#random = random;
    this.#at = at;
    this.#number = number;
  }

  get shell(): string {
    return `user${String(this.#number)}.shell`;
  }

  any(list: readonly string[]): string {
    return list[Math.floor(this.#random() * list.length)] ?? '';
  }

  /** Lets between a tenth of this time and all of it pass. */
  within(seconds: number): this {
    this.#at += seconds * (0.1 + 0.9 * this.#random());
    return this;
  }

  set(...fields: readonly string[]): this {
    const values = Object.fromEntries(fields.map((field) => [field, this.#unique('good')]));
    if (this.#random() >= APPROVED_SHARE) return this.#add({ values });
    const approvalSeconds = Math.ceil(APPROVAL_SECONDS * this.#random());
    this.#add({ values, approvalSeconds });
    this.#at += approvalSeconds;
    return this;
  }

  spoil(field: string): this {
    return this.#add({ values: { [field]: this.#unique(this.any(['sickens', 'sickens-one-type'])) } });
  }

  /** The revocation can come before the approval, during the rollout, or after its commit. */
  byLeaver(field: string, seconds: number): this {
    const values = { [field]: this.#unique('good') };
    const approval = this.#random() < LEAVERS_APPROVED_SHARE && {
      approvalSeconds: Math.ceil(seconds * this.#random()) % APPROVAL_SECONDS,
    };
    return this.#add({ values, ...approval, revokedSeconds: Math.ceil(seconds * this.#random()) });
  }

  revert(): this {
    const reverts = this.changes.at(-1);
    return reverts ? this.#add({ values: {}, reverts }) : this;
  }

  lock(): this {
    return this.#add({ values: { [`user${String(this.#number)}.locked`]: 'true' }, isUrgent: true });
  }

  #unique(effect: string): string {
    return `${effect}.${String(this.#number + this.changes.length)}`;
  }

  #add(change: Omit<Planned, 'at' | 'author'>): this {
    this.changes.push({
      ...change,
      at: Math.ceil(this.#at),
      author: Math.floor(this.#random() * ADMINISTRATORS),
    });
    return this;
  }
}

/** A live change stays uncommitted for longer than the first time, and a change with drains for about the second. */
const [LIVE_SECONDS, DRAIN_SECONDS] = [180, 4 * HOUR];

/** Each story, with how often it happens in an average month. */
const STORIES: readonly (readonly [number, (story: Story) => Story])[] = [
  [62, (story) => story.set(story.any(LIVE_FIELDS))],
  [7, (story) => story.set(story.any(LIVE_FIELDS)).within(LIVE_SECONDS).set(story.any(LIVE_FIELDS))],
  [4, (story) => story.set('motd', 'hosts').within(LIVE_SECONDS).set('hosts', 'limits')],
  [4, (story) => story.set(story.any(LIVE_FIELDS)).within(LIVE_SECONDS).revert()],
  [
    4,
    (story) =>
      story
        .set(story.any(LIVE_FIELDS))
        .within(3 * HOUR)
        .revert(),
  ],
  [6, (story) => story.spoil(story.any(LIVE_FIELDS))],
  [2, (story) => story.set('chrony', 'profile').within(LIVE_SECONDS).spoil('chrony')],
  [3, (story) => story.byLeaver(story.any(LIVE_FIELDS), 2 * LIVE_SECONDS)],
  [1, (story) => story.byLeaver(story.any(DRAIN_FIELDS), 2 * DRAIN_SECONDS)],
  [5, (story) => story.lock()],
  [4, (story) => story.set(story.shell).within(LIVE_SECONDS).lock()],
  [1, (story) => story.set(story.shell, story.any(WITHOUT_REBOOT)).within(DRAIN_SECONDS).lock()],
  [1, (story) => story.set('kernel').within(DRAIN_SECONDS).set('driver')],
  [1, (story) => story.set(story.any(WITHOUT_REBOOT)).within(DRAIN_SECONDS).set('kernel')],
  [1, (story) => story.set(story.any(DRAIN_FIELDS), 'motd').within(DRAIN_SECONDS).set('motd')],
  [
    0.5,
    (story) =>
      story
        .set('kernel')
        .within(2 * DRAIN_SECONDS)
        .set('kernel'),
  ],
  [0.5, (story) => story.set('home', 'scratch').within(DRAIN_SECONDS).set('home')],
  [1, (story) => story.set(story.any(DRAIN_FIELDS)).within(DRAIN_SECONDS).revert()],
  [0.5, (story) => story.set(story.any(DRAIN_FIELDS)).within(DAY).revert()],
  [0.5, (story) => story.set('kernel').within(DRAIN_SECONDS).spoil(story.any(DRAIN_FIELDS))],
  [1.5, (story) => story.spoil(story.any(DRAIN_FIELDS))],
];

/** Stories begin in the ten working hours of a random day, so unrelated ones overlap too. */
export function drawAgenda(days: number, random: Draw): readonly Planned[] {
  const [count, total] = [days * CHANGES_PER_DAY, STORIES.reduce((sum, [weight]) => sum + weight, 0)];
  const agenda: Planned[] = [];
  while (agenda.length < count) {
    const at = Math.floor(random() * days) * DAY + (8 + 10 * random()) * HOUR;
    let point = random() * total;
    const write = STORIES.find(([weight]) => (point -= weight) < 0)?.[1];
    agenda.push(...(write?.(new Story(random, at, agenda.length)).changes ?? []));
  }
  return agenda.slice(0, count);
}

/** Returns the values before the first change. */
export function firstValues(agenda: readonly Planned[]): FieldValues {
  const fields = [...LIVE_FIELDS, ...DRAIN_FIELDS, ...agenda.flatMap(({ values }) => Object.keys(values))];
  return Object.fromEntries(fields.map((field) => [field, field.endsWith('.locked') ? 'false' : 'old']));
}
