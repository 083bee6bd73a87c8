/** The names of vital signs, and the losses that the message of an entry accepts. */
import { refuse } from './fields.ts';

export const SIGN_KINDS = [
  'login',
  'sudo',
  'unit',
  'port',
  'mount',
  'user',
  'group',
  'host',
  'item',
  'package',
  'observer',
] as const;
export type SignKind = (typeof SIGN_KINDS)[number];

export const SIGN_NAMES_MAX = 64;

/** A name has no spaces and no brackets. `?` stands for each such character of a subject. */
const NAME = new RegExp(`^(?:${SIGN_KINDS.join('|')})(?::[!-Z\\\\^-{]{1,200})?$`, 'u');
const ACCEPTANCE = /\[accept-loss: ([^[\]]*)\]$/u;

export const signName = (kind: SignKind, subject: string): string =>
  `${kind}:${subject.replaceAll(/[^!-Z\\^-{]/gu, '?').slice(0, 200)}`;

export const isSignName = (text: string): boolean => NAME.test(text);

/** A kind alone stands for all its subjects. */
export const coversSign = (names: readonly string[], name: string): boolean =>
  names.some((each) => each === name || (!each.includes(':') && name.startsWith(`${each}:`)));

export function parseSignName(json: unknown, path: string): string {
  return typeof json === 'string' && isSignName(json)
    ? json
    : refuse(path, `KIND or KIND:SUBJECT, where KIND is one of ${SIGN_KINDS.join(', ')}`, json);
}

/** The acceptance is a part of the message, so approvers see it, and members of all releases store it. */
export const withAcceptedLosses = (message: string | undefined, names: readonly string[]): string =>
  `${message ?? ''} [accept-loss: ${names.join(' ')}]`.trimStart();

export const acceptedLossesIn = (message = ''): readonly string[] =>
  ACCEPTANCE.exec(message)?.[1]?.split(' ').filter(isSignName).slice(0, SIGN_NAMES_MAX) ?? [];
