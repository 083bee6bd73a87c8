import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { root } from '../../scripts/lib/workspace.mjs';
import { MACHINE, SITE_FILE, standingSite } from '../campaign/site.ts';
import { titlesOf } from '../cluster/groups.ts';
import { guideBlock } from '../cluster/guide.ts';
import { OPT_OUT } from '../cluster/opt-out.ts';
import { ESSENTIAL } from '../cluster/essential.ts';
import { assertKeepsPolicy, withShortTimers } from '../cluster/site-policy.ts';

describe('the gate', () => {
  const essential = ESSENTIAL.flatMap(titlesOf);

  it.each([
    'a reboot waits for each job',
    'reverts a lockout under jobs',
    'OpenSSL is patched under jobs',
    'records name the person',
    'while one member stays off',
    'every command of the guide',
  ])('always runs "%s"', (words) => {
    expect(essential).toContainEqual(expect.stringContaining(words));
  });
});

describe('the policy of the example site', () => {
  const folder = join(root, 'apps/examples/slurm-site');
  const example = readFileSync(join(folder, SITE_FILE), 'utf8');
  const fieldsOf = (site: string): readonly string[] => site.match(/^policy\.\w+/gmu) ?? [];
  const expectKept = (site: string): void => {
    assertKeepsPolicy(site);
    expect(fieldsOf(site)).toEqual(expect.arrayContaining([...fieldsOf(example)]));
  };

  it.each(['complete', 'on_conflict', 'policy.rollout', 'policy.observers'])(
    'cannot lose %s unnoticed',
    (name) => {
      assertKeepsPolicy(example);
      expect(() => assertKeepsPolicy(example.replace(`\n${name} =`, '\n#'))).toThrow('keep that line');
    },
  );

  it('stays in the cluster checks, with shorter timers', () => {
    const commands = withShortTimers(guideBlock('Describe the site #1'));
    expect(commands).toMatch(/batch_sched_delay=0[^]*healthy_seconds = 2\n/u);
    expectKept(example.slice(0, example.indexOf(MACHINE)) + commands);
  });

  it('stays in the campaign', () => {
    const image = mkdtempSync(join(tmpdir(), 'pact-image-'));
    onTestFinished(() => rmSync(image, { recursive: true }));
    mkdirSync(join(image, 'etc/pam.d'), { recursive: true });
    writeFileSync(join(image, 'etc/pam.d/sshd'), '\n@include common-account\n');
    expectKept(standingSite(folder, image, 'key')[SITE_FILE] ?? '');
  });

  it('is turned off by only one check', () => {
    const files = globSync('tests/{cluster,campaign}/**/*.ts', { cwd: root }).filter((path) =>
      /\b(?:rollout|observers)=/u.test(readFileSync(join(root, path), 'utf8')),
    );
    expect(files).toEqual(['tests/cluster/opt-out.ts']);
    expect(Object.keys(OPT_OUT)).toHaveLength(1);
  });
});
