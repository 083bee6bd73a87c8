/** All vital signs. The name of one is `KIND:SUBJECT`. A cause comes before its effects. */
import type { SignKind } from '@pact-journal/boot-files/internal/protocol';
import { loginSign } from './logins.ts';
import { groupSign, hostSign, userSign } from './lookups.ts';
import { mountSign } from './mounts.ts';
import { portSign } from './ports.ts';
import { resolverSign } from './resolver.ts';
import type { PathSign, Sign } from './sign.ts';
import { sudoSign } from './sudo.ts';
import { temporaryFileSign } from './temporary-files.ts';
import { unitSign } from './units.ts';

function joined(ofNames: Sign<unknown>, ofPaths: PathSign<unknown>): Sign<unknown> {
  const signOf = (subject: string): PathSign<unknown> => (subject.startsWith('/') ? ofPaths : ofNames);
  return {
    stamp: (look) => ofNames.stamp(look),
    words: (subject) => signOf(subject).words(subject),
    async record(reading) {
      const [paths, names] = await Promise.all([ofPaths.record(reading), ofNames.record(reading)]);
      return new Map([...paths, ...names]);
    },
    check: (reading, subject, facts, all) =>
      signOf(subject).check(
        reading,
        subject,
        facts,
        all.filter((each) => signOf(each) === signOf(subject)),
      ),
  };
}

/** The run compares the items, and the rollout the packages. */
export const SIGNS: Readonly<Record<Exclude<SignKind, 'item' | 'package' | 'observer'>, Sign<unknown>>> = {
  login: loginSign,
  sudo: sudoSign,
  unit: unitSign,
  port: portSign,
  mount: mountSign,
  user: joined(userSign, temporaryFileSign),
  group: groupSign,
  host: joined(hostSign, resolverSign),
};
