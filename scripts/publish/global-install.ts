/** `global-install.ts FOLDER REGISTRY`: installs journal-cli globally below FOLDER, and follows its advice to get the server. */
import { doesNotMatch, match, ok } from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const [prefix = '', registry = ''] = process.argv.slice(2);
mkdirSync(prefix);
writeFileSync(
  join(prefix, 'npmrc'),
  `@pact-journal:registry=${registry}\naudit=false\nignore-scripts=true\n`,
);
const env = {
  ...process.env,
  PATH: [join(prefix, 'bin'), dirname(process.execPath), process.env['PATH']].join(':'),
  XDG_CACHE_HOME: join(prefix, 'cache'),
  npm_config_prefix: prefix,
  npm_config_globalconfig: join(prefix, 'npmrc'),
};
const run = (command: string): string => execSync(command, { cwd: prefix, env, encoding: 'utf8' });

run('npm install --global @pact-journal/journal-cli');
const advice = run('! pact-journal dev 2>&1');
const [commands] = /npm .*/u.exec(advice) ?? [];
ok(commands, `no command in: ${advice}`);
run(commands);
match(run('pact-journal dev --help'), /--nodes/u);
// Its install script compiles for minutes if the machine cannot download a binary.
doesNotMatch(run('npm ls --global --all --parseable'), /zstd-napi/u);
