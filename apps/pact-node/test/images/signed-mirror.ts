/** A signed repository with security information, as a distribution publishes it. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll } from 'vitest';
import {
  buildAptRepository,
  buildDnfRepository,
  type TestPackage,
} from '../../../../tests/support/packages.ts';
import type { Image } from '../../../../tests/system/node/image.ts';

export type Published = TestPackage & { readonly isSecurity?: boolean };

const KEY = '/etc/pki/rpm-gpg/site.asc';

function advisory({ name, version: full }: TestPackage): string {
  const [version = '', release = ''] = full.split('-');
  return `<update from="site" status="stable" type="security" version="1"><id>fix-${name}-${version}</id><title>fix</title>
    <issued date="1700000000"/><description>fix</description><pkglist><collection>
    <package name="${name}" epoch="0" version="${version}" release="${release}" arch="noarch"><filename>${name}.rpm</filename></package>
    </collection></pkglist></update>`;
}

/** Call this in a `describe`. */
export function signedMirror(manager: string, image: () => Image) {
  let home = '';
  const sh = (cwd: string, script: string) =>
    execFileSync('sh', ['-ec', script], { cwd, env: { ...process.env, GNUPGHOME: home }, stdio: 'pipe' });
  beforeAll(() => {
    home = mkdtempSync(`${tmpdir()}/gpg-`);
    sh(
      home,
      "gpg --batch --passphrase '' --quick-generate-key site rsa2048 sign never; gpg --armor --export >key",
    );
  });
  afterAll(() => {
    sh(home, 'gpgconf --kill all');
    rmSync(home, { recursive: true });
  });

  function publishForApt(suite: string, packages: readonly Published[]): void {
    const folder = image().at(`/mirror/${suite}`);
    mkdirSync(folder, { recursive: true });
    buildAptRepository(folder, packages);
    sh(
      folder,
      `printf 'Suite: stable-${suite}\\nDate: %s\\nSHA256:\\n %s %s Packages\\n' "$(date -Ru)" $(sha256sum <Packages | cut -c-64) $(wc -c <Packages) |
        gpg --clearsign >InRelease`,
    );
  }

  return {
    /** Replaces the contents of the mirror. */
    publish: (packages: readonly Published[]): void => {
      const [folder, fixes] = [image().at('/mirror'), packages.filter(({ isSecurity }) => isSecurity)];
      rmSync(folder, { recursive: true, force: true });
      if (manager === 'apt') {
        publishForApt(
          'main',
          packages.filter((each) => !fixes.includes(each)),
        );
        return publishForApt('security', fixes);
      }
      buildDnfRepository(folder, packages);
      writeFileSync(`${folder}/updateinfo.xml`, `<updates>${fixes.map(advisory).join('')}</updates>`);
      sh(
        folder,
        `rpmsign --define '_gpg_name site' --define '__gpg /usr/bin/gpg' --addsign RPMS/*/*.rpm
        createrepo_c .; modifyrepo_c updateinfo.xml repodata
        gpg --yes --detach-sign --armor repodata/repomd.xml; cp "$GNUPGHOME/key" repodata/repomd.xml.key`,
      );
    },
    key: () => ({ [KEY]: { content: readFileSync(`${home}/key`, 'utf8') } }),
    /** The file that replaces the repository of `managing`. dnf reads a key from outside the image. */
    source: () => {
      if (manager === 'apt') {
        const lines = ['main', 'security'].map(
          (suite) => `deb [signed-by=${KEY}] file:/mirror/${suite} ./\n`,
        );
        return { '/etc/apt/sources.list': { content: lines.join('') } };
      }
      const [folder, key] = manager === 'dnf' ? ['yum.repos.d', image().at(KEY)] : ['zypp/repos.d', KEY];
      const content = `[site]\nname=site\nbaseurl=file://${image().at('/mirror')}\ngpgcheck=1\nrepo_gpgcheck=1\ngpgkey=file://${key}\nskip_if_unavailable=1\n`;
      return { [`/etc/${folder}/site.repo`]: { content } };
    },
  };
}
