/**
 * Random repositories with the real apt, dnf and zypper. The oracle is the manager's own upgrade of a copy of the node. `PACT_SEED` selects
 * the first seed, and `PACT_TEST_SEEDS` their number.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { describe, expect, it, onTestFinished } from 'vitest';
import { pick, seeded } from '../../../../../tests/chaos/random.ts';
import { declaring } from '../../../../../tests/system/node/declaring.ts';
import type { Image } from '../../../../../tests/system/node/image.ts';
import { debianWith, inside, installDebian } from '../debian.ts';
import { MANAGERS, managing } from '../managers.ts';
import { signedMirror, type Published } from '../signed-mirror.ts';

const FIRST_SEED = Number(process.env['PACT_SEED'] ?? 1);
const SEEDS = Array.from({ length: Number(process.env['PACT_TEST_SEEDS'] ?? 4) }, (_, at) => FIRST_SEED + at);

const { applies, commit, ends, image, name, pact } = declaring(MANAGERS.length * SEEDS.length + 1);

/** Each part of a system gets its own letter. A part can also need the new version of an earlier one. */
function generate(seed: number, manager: string) {
  const random = seeded(`updates ${seed}`);
  const [old, offered] = [[], []] as [Published[], Published[]];
  const [updated, plugins] = [[], []] as [string[], string[]];
  const update = (name: string, needs: (version: string) => string[] = () => [], fields = {}) => {
    old.push({ name, version: '1-1', needs: needs('1-1').join(', ') });
    return (version: string, ...more: string[]) =>
      offered.push({ name, version, needs: [...needs(version), ...more].join(', '), ...fields });
  };
  for (const letter of 'abcdefg') {
    const [lib, versions] = [`lib${letter}`, pick(random, [['2-1'], ['2-1'], ['2-1', '3-1']])];
    const kind = pick(random, ['family', 'family', 'plugin', 'helper', 'replacement', 'rename', 'broken']);
    const more = updated.length > 0 && random() < 0.3 ? [`${pick(random, updated)} >= 2-1`] : [];
    if (kind === 'helper') offered.push(...versions.map((version) => ({ name: `helper${letter}`, version })));
    if (kind === 'replacement' || kind === 'rename') old.push({ name: `compat${letter}`, version: '1-1' });
    if (kind === 'rename')
      offered.push({ name: `heir${letter}`, version: '2-1', replaces: `compat${letter}` });
    // apt follows a rename only through a dependency.
    if (kind === 'rename' && manager === 'apt') more.push(`heir${letter}`);
    if (kind === 'helper' || kind === 'broken') more.push(`helper${letter}`);
    if (kind === 'plugin') old.push({ name: `plugin${letter}`, version: '1-1', needs: `${lib} = 1-1` });
    if (kind === 'plugin') plugins.push(`plugin${letter}`);
    const fields = {
      isSecurity: random() < 0.5,
      ...(kind === 'replacement' && { replaces: `compat${letter}` }),
    };
    const offer = update(lib, undefined, fields);
    for (const version of versions) offer(version, ...more);
    for (const sibling of kind === 'family' ? [`dev${letter}`, `tools${letter}`] : []) {
      const offerSibling = update(sibling, (version) => [`${lib} = ${version}`]);
      for (const version of versions) offerSibling(version);
    }
    updated.push(lib);
  }
  const some = (share: number) => old.flatMap(({ name }) => (random() < share ? name : []));
  const [pins, lost] = [some(0.08), some(0.15)];
  return { old, pins, plugins, mirror: [...old.filter(({ name }) => !lost.includes(name)), ...offered] };
}

const packagesIn = (root: string) =>
  Object.fromEntries(
    readdirSync(`${root}/opt`).map((each) => [each, readFileSync(`${root}/opt/${each}`, 'utf8').trim()]),
  );

/** Programs replace the files in /usr instead of writing to them. */
function copyOf({ root }: Image): string {
  const copy = mkdtempSync(`${tmpdir()}/pact-oracle-`);
  onTestFinished(() => rmSync(copy, { recursive: true }));
  for (const each of readdirSync(root))
    if (each === 'usr') execFileSync('cp', ['-al', `${root}/usr`, copy]);
    else execFileSync('cp', ['-a', `${root}/${each}`, copy]);
  return copy;
}

describe.each(MANAGERS)('%s', { timeout: 480_000 }, (manager) => {
  const { offer, byHand } = managing(manager, image, []);
  const { publish, key, source } = signedMirror(manager, image);

  /** apt's full upgrade would remove a plugin to update its library. */
  function ownUpgrade(pins: readonly string[], plugins: readonly string[]) {
    const copy = copyOf(image());
    const held = manager === 'apt' ? [...pins, ...plugins] : pins;
    if (manager === 'apt' && held.length > 0) execFileSync('chroot', [copy, 'apt-mark', 'hold', ...held]);
    if (manager === 'zypper' && held.length > 0) byHand(`addlock ${held.join(' ')}`, copy);
    const exclusions = held.map((each) => ` -x ${each}`).join('');
    byHand({ apt: 'dist-upgrade', dnf: `upgrade --nobest${exclusions}` }[manager] ?? 'update', copy);
    return packagesIn(copy);
  }

  if (manager === 'apt')
    it("repacks Debian's own libc6, whose files are below links of the merged /usr", async () => {
      installDebian(image(), debianWith('dpkg-repack'));
      const version = inside(image(), "dpkg-query --show --showformat='${Version}' libc6");
      // A download that fails leaves the system as it is, after the node has saved the package.
      publish([{ name: 'libc6', version: `${version}+1` }]);
      await applies({ files: { ...source(), ...key() } });
      await ends('updates', 1);
      await pact('updates', 'adopt', '--vcluster', name(), '--now');
      rmSync(image().at(`/mirror/main/libc6_${version}+1.deb`));
      await ends('apply', 1);
      expect(inside(image(), 'dpkg-deb --contents /var/lib/pact-node/packages/libc6_*')).toContain(
        '/ld-linux',
      );
    });

  for (const seed of SEEDS)
    it(`adopts what the manager would upgrade, and reverts it without the mirror: seed ${seed}`, async () => {
      const { old, pins, plugins, mirror } = generate(seed, manager);
      const canRepack = manager === 'apt' && seed % 2 === 0;
      if (manager === 'apt') installDebian(image(), canRepack ? debianWith('dpkg-repack') : undefined);
      offer(old);
      byHand(`install ${old.map((each) => each.name).join(' ')}`);
      publish(mirror);
      await applies({ files: { ...source(), ...key() } });
      if (pins.length > 0) await commit({ packages: Object.fromEntries(pins.map((each) => [each, '1-1'])) });
      await ends('apply', 0);
      const before = packagesIn(image().root);

      const listing = await ends('updates', 1);
      const expected = ownUpgrade(pins, plugins);
      const output = await pact('updates', 'adopt', '--vcluster', name(), '--now', '--accept-loss=package');
      await ends('apply', 0);
      expect(packagesIn(image().root), listing).toEqual(expected);
      // Some managers hold back every package of a seed, and that leaves nothing to revert.
      if (output.includes('nothing new to adopt')) return expect(expected).toEqual(before);

      const named = Array.from(output.matchAll(/^ {2}(\w+).*cannot be reverted/gmu), ([, each]) => each);
      if (canRepack) expect(named).toEqual([]);
      rmSync(image().at('/mirror'), { recursive: true });
      await pact('rollback', '--change', /committed (\d+)/u.exec(output)?.[1] ?? output, '--now');
      const printed = await ends('apply', 0);
      const after = packagesIn(image().root);
      const differing = Object.keys({ ...before, ...after }).filter((each) => before[each] !== after[each]);
      expect(named, output + printed).toEqual(expect.arrayContaining(differing));
    });
});
