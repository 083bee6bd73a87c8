/** The commands in the manual, in messages and in the shipped scripts must work with the oldest supported programs. */
import { expect, test } from 'vitest';
import { MANUAL, read, readAll } from './manual.ts';

const OLDEST = { curl: '7.61', OpenSSL: '1.1.1', systemd: '239' };

/** Before you add an option, check that the version in `OLDEST` has it. */
const OPTIONS = {
  curl: `cacert cert connect-timeout data data-binary dump-header fail fail-early globoff header key location max-time noproxy
    output request retry show-error silent speed-limit speed-time user version write-out`,
  openssl: `addext algorithm alpn attime binary checkend connect days hex in key keyout new newkey nodes noout out outform pkeyopt pubin
    pubkey pubout purpose sha256 showcerts startdate subj subject trusted untrusted x509`,
  systemctl: 'kill-who no-block no-reload now property quiet root signal value version',
  journalctl: 'lines output quiet since unit vacuum-size',
};

const TEXTS = [
  ...MANUAL,
  ...readAll(
    '{apps/journal-server,packages/*}/src/**/*.ts',
    'apps/*/deploy/**/*.sh',
    'packages/*/src/**/*.sh',
  ),
].filter(([path]) => !path.includes('/gen/'));

test('the manual states the oldest versions', () => {
  const page = read('docs/reference/systems.md').replaceAll(/ +/gu, ' ');
  for (const [program, version] of Object.entries(OLDEST))
    expect(page).toContain(`| ${program} | ${version} |`);
});

test.each(Object.entries(OPTIONS))('%s gets only options that its oldest version has', (program, options) => {
  const known = new Set(options.split(/\s+/u));
  const command = new RegExp(`\\b${program} (?:\\\\\\n|\\$\\(\\(.*?\\)\\)|[^\\n|;&\`)])*`, 'gu');
  const used = TEXTS.flatMap(([path, text]) =>
    (text.match(command) ?? []).flatMap((line) =>
      Array.from(line.matchAll(/ --?([a-z][\w-]+)/gu), ([, option = '']) => ({ path, option })),
    ),
  );
  expect(used).not.toEqual([]);
  expect(used.filter(({ option }) => !known.has(option))).toEqual([]);
});
