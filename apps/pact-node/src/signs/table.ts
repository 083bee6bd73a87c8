/** All vital signs. The name of one is `KIND:SUBJECT`. A cause comes before its effects. */
import type { SignKind } from '@pact-journal/boot-files/internal/protocol';
import { loginSign } from './logins.ts';
import { groupSign, hostSign, userSign } from './lookups.ts';
import { mountSign } from './mounts.ts';
import { portSign } from './ports.ts';
import type { Sign } from './sign.ts';
import { sudoSign } from './sudo.ts';
import { unitSign } from './units.ts';

/** The run compares the items, and the rollout the packages. */
export const SIGNS: Readonly<Record<Exclude<SignKind, 'item' | 'package' | 'observer'>, Sign<unknown>>> = {
  login: loginSign,
  sudo: sudoSign,
  unit: unitSign,
  port: portSign,
  mount: mountSign,
  user: userSign,
  group: groupSign,
  host: hostSign,
};
