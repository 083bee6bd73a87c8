/** Package updates from a local mirror, with real libraries of Debian. dpkg, /proc and Slurm are the oracles. */
import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { createServer } from 'node:http';
import { join, normalize } from 'node:path';
import { quoted } from '../../scripts/lib/workspace.mjs';
import { cachedImage } from '../support/debian-root.ts';
import { addFile, assertInService, underJobs } from './busy.ts';
import {
  assertOn,
  awaitBoot,
  awaitOn,
  COMPUTE_NODES,
  reboot,
  WITHOUT_STEP,
  type Checks,
  type Cluster,
} from './cluster.ts';
import { baseImage } from './debian.ts';
import { guideSystem } from './guide.ts';
import { ADMIN_ADDRESS, NODE_NAMES, type NodeName } from './network.ts';
import { eventually } from './processes.ts';

/** Returns a folder with the packages that the nodes have at first, a newer OpenSSL, and needrestart. This needs Debian's mirror once. */
export function downloadPackages(): string {
  const { release } = guideSystem();
  return cachedImage(
    'two versions of OpenSSL',
    `cp -a ${quoted(baseImage())} system; cp -L --remove-destination /etc/resolv.conf system/etc/
    mirror=$(grep -om 1 'http[^ ]*[^/ ]' system/etc/apt/sources.list)
    printf 'deb %s main\\n' "$mirror ${release}" "$mirror ${release}-updates" "$mirror-security ${release}-security" >system/etc/apt/sources.list
    chroot system sh -ec 'apt-get -qq update; mkdir -p /debs/old /debs/new /debs/tool
      old=$(apt-cache madison libssl3t64 | cut -d "|" -f 2 | uniq | sed -n 2p | xargs)
      [ -n "$old" ] || { echo the mirror has only one version of OpenSSL; exit 1; }
      cd /debs/old; apt-get download libssl3t64=$old openssl=$old openssl-provider-legacy=$old libwrap0 libexpat1
      cd /debs/new; apt-get download libssl3t64 openssl openssl-provider-legacy
      apt-get -qq install --download-only --no-install-recommends needrestart; mv /var/cache/apt/archives/*.deb /debs/tool'
    mv system/debs image`,
  );
}

const INDEX = `for suite in main security; do (cd mirror/$suite
    for deb in *.deb; do
      dpkg-deb --field $deb; printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' $deb $(wc -c <$deb) $(sha256sum <$deb | cut -c-64)
    done >Packages
    printf 'Suite: stable-%s\\nDate: %s\\nSHA256:\\n %s %s Packages\\n' $suite "$(date -Ru)" $(sha256sum <Packages | cut -c-64) $(wc -c <Packages) >Release
  ); done`;
const versionOf = (name: string): string =>
  `dpkg-query --show --showformat='\${Version} \${db:Status-Status}' ${name}`;
/** Prints the processes that map a deleted library. A user's own processes are no services, and logind must not restart. */
const OUTDATED = `for each in $(grep -ls '\\.so.* (deleted)' /proc/[0-9]*/maps); do grep -qsE 'user.slice|systemd-logind' \${each%maps}cgroup || cat \${each%maps}comm; done`;
const BOOT = 'cat /proc/sys/kernel/random/boot_id';

/** Offers a new version of an installed package, which `edit` changes in its unpacked tree. */
async function offer(
  { admin }: Cluster,
  name: string,
  edit: string,
  nodes: readonly NodeName[],
): Promise<void> {
  await admin.run(`rm -rf tree; dpkg-deb --raw-extract mirror/main/${name}_*.deb tree
    (cd tree; sed -i "/^Version:/s/$/+$(date +%s)/" DEBIAN/control; ${edit}); dpkg-deb --build tree mirror/main/offer.deb; ${INDEX}`);
  for (const node of nodes)
    assert.match(await admin.on(node, 'pact-node updates || :'), new RegExp(`^${name} `, 'mu'));
}

async function checkReverted(cluster: Cluster, edit: string, failure: RegExp): Promise<void> {
  const { admin } = cluster;
  const traces = (): Promise<readonly string[]> =>
    Promise.all([
      admin.on('cpu001', versionOf('libwrap0')),
      ...COMPUTE_NODES.slice(1).map((node) => admin.on(node, 'cksum /var/log/dpkg.log')),
    ]);
  const before = await traces();
  await offer(cluster, 'libwrap0', edit, ['cpu001']);
  await underJobs(cluster, ['cpu003'], async () => {
    const { output, succeeded } = await admin.try('pact-journal updates adopt --wait');
    assert.ok(!succeeded, output);
    assert.match(output, /reverted by entry/u);
    assert.match(output, failure);
    await eventually(async () => assert.deepEqual(await traces(), before));
  });
  await assertInService(cluster);
  await admin.run(`rm mirror/main/offer.deb; ${INDEX}`);
  await assertOn(cluster, ['cpu001'], `${OUTDATED}; pact-node updates | grep libwrap; pact-node diff`, '');
}

/** Asserts that `count` rollouts follow the number `replaced`, that none of them is undone, and that `status` shows no other undo. */
async function assertNoUndoAfter({ admin }: Cluster, replaced: number, count: number): Promise<void> {
  const all = await admin.run('pact-journal rollout status --all');
  const later = [...all.matchAll(/^rollout-(\d+): .*/gmu)].filter(([, number]) => Number(number) > replaced);
  const status = await admin.run('pact-journal status');
  assert.equal(later.length, count, all);
  for (const [headline] of later) assert.doesNotMatch(headline, /reverted by entry/u);
  assert.doesNotMatch(
    status.replace(new RegExp(`rollout-${replaced}: reverted.*`, 'u'), ''),
    /undo|reverted (?:by|on) |the revert /u,
  );
}

export const OLD_IMAGE: Checks = {
  async 'the image gets an older OpenSSL, and a local mirror'({ admin }) {
    const debs = quoted(downloadPackages());
    await admin.run(`umount image; cp -a ../image/. image; cp -r ${debs} image/debs; chroot image sh -c 'dpkg --install /debs/old/* /debs/tool/* && apt-get check'
      rm -f image/etc/apt/sources.list.d/*
      printf 'deb [trusted=yes] http://${ADMIN_ADDRESS}/%s ./\\n' main security >image/etc/apt/sources.list
      mkdir mirror; cp -r ${debs}/old mirror/main; cp -r ${debs}/old mirror/security; ${INDEX}`);
    createServer(({ url = '' }, response) => {
      createReadStream(join(admin.directory, 'mirror', normalize(decodeURIComponent(url))))
        .on('error', () => response.writeHead(404).end())
        .pipe(response);
    }).listen(80, ADMIN_ADDRESS);
  },
};

export const UPDATES: Checks = {
  async 'updates: OpenSSL is patched under jobs, only logind keeps the old library, and a reboot keeps the fix'(
    cluster,
  ) {
    const { admin } = cluster;
    const old = await admin.on('cpu001', versionOf('libssl3t64'));
    await admin.run(`rm mirror/security/*; cp image/debs/new/* mirror/security; ${INDEX}`);
    const fixed = `${await admin.run('dpkg-deb --field mirror/security/libssl3t64_*.deb Version')} installed`;
    // One node has only /proc to find its outdated services.
    await admin.on('cpu002', 'dpkg --purge needrestart');
    for (const node of NODE_NAMES)
      assert.match(await admin.on(node, 'pact-node updates || :'), /^libssl3t64 .*\(security\)/mu);
    await underJobs(cluster, ['cpu001'], async () => {
      await admin.run('pact-journal updates adopt --security');
      await admin.run('pact-journal rollout status --wait');
      await assertOn(cluster, ['ctl1', 'cpu002', 'cpu003'], `${OUTDATED}; ${versionOf('libssl3t64')}`, fixed);
      await assertOn(cluster, ['cpu001'], versionOf('libssl3t64'), old);
      assert.match(
        await admin.run('pact-journal updates show libssl3t64 || :'),
        /outdated.*cpu001|cpu001.*outdated/u,
      );
    });
    await eventually(() => assertOn(cluster, ['cpu001'], `${OUTDATED}; ${versionOf('libssl3t64')}`, fixed));
    await assertInService(cluster);
    await assertOn(cluster, ['cpu003'], 'needrestart -b -l | grep SVC | grep -vE "user@|logind" || :', '');
    await reboot(cluster, 'cpu002');
    await eventually(() =>
      assertOn(cluster, ['cpu002'], `${OUTDATED}; ${versionOf('libssl3t64')}; pact-node diff`, fixed),
    );
    await eventually(async () =>
      assert.match(
        await admin.run('pact-journal updates || :'),
        /until a reboot: systemd-logind.service\n.*image should be rebuilt[^]*4 nodes:(?: \d (?:needs-reboot|patched),?)+$/u,
      ),
    );
  },

  'updates: a library that breaks sshd reaches only the canary': (cluster) =>
    checkReverted(
      cluster,
      "find . -type f -name 'libwrap.so*' -exec truncate --size 0 {} +",
      /cpu001: failed: (?:login:.*\n)?.*ssh/u,
    ),

  'updates: a failed install script reaches only the canary': (cluster) =>
    checkReverted(
      cluster,
      "printf '#!/bin/sh\\nexit 1\\n' >DEBIAN/postinst; chmod +x DEBIAN/postinst",
      /cpu001: failed: .*cannot install libwrap0/u,
    ),

  async 'updates: services that needrestart excludes keep running, and the plan names the others'(cluster) {
    const { admin } = cluster;
    const units = 'runner datafs plain';
    await admin.on(
      'cpu001',
      `for unit in ${units}; do
        printf '[Service]\\nEnvironment=LD_PRELOAD=libwrap.so.0\\nExecStart=/bin/sleep infinity\\n' >/run/systemd/system/$unit.service
      done
      echo '$nrconf{override_rc}{qr(^runner)} = 0; $nrconf{blacklist_rc} = [qr(^datafs)];' >/etc/needrestart/conf.d/site.conf
      systemctl daemon-reload; systemctl start ${units}`,
    );
    const pids = async (): Promise<readonly string[]> =>
      (await admin.on('cpu001', `systemctl show --value -p MainPID ${units}`)).split(/\s+/u);
    const before = await pids();
    await offer(cluster, 'libwrap0', ':', ['cpu001']);
    const plan = await admin.run(
      'pact-journal updates adopt libwrap0=$(dpkg-deb --field mirror/main/offer.deb Version) --wait',
    );
    assert.deepEqual(
      (await pids()).map((pid) => before.includes(pid)),
      [true, true, false],
    );
    // The listener of sshd does not load libwrap, but a session in its unit does.
    assert.match(plan, /cpu001: will restart plain.service(?:, ssh.service)?\n/u);
    assert.match(
      await admin.on('cpu001', 'pact-node updates || :'),
      /new image: datafs[^]*new image: runner/u,
    );
    await admin.on('cpu001', `systemctl stop ${units}`);
    await admin.run(`mv mirror/main/offer.deb mirror/main/adopted.deb; ${INDEX}`);
  },

  async 'an update, a reboot, a lock and a git revert overlap, and each busy node drains once'(cluster) {
    const { admin } = cluster;
    const git = 'git -C site -c user.name=admin -c user.email=admin@example.org';
    const passedOnCanary = (count: number): Promise<void> =>
      eventually(async () =>
        assert.equal(
          (await admin.run('pact-journal rollout status')).match(/cpu003\S*: passed/gu)?.length,
          count,
        ),
      );
    // With three compute nodes, --max-down is 1.
    const placeIsFree = (): Promise<void> =>
      eventually(async () =>
        assert.doesNotMatch(await admin.run('pact-journal rollout status'), /: (?:checking|pending)/u),
      );
    const resumes = async (node: NodeName): Promise<number> =>
      Number(
        await admin.on('ctl1', `grep -c 'node ${node} state set to IDLE' /var/log/slurm/slurmctld.log || :`),
      );
    await admin.run(`sed -i '/^\\[global.users\\]/a dave = { uid = 4100, shell = "/bin/bash" }' site/site.toml
${git} init -q; ${git} add -A; ${git} commit -qm first; pact-journal apply site --now --wait`);
    await offer(cluster, 'libwrap0', ':', NODE_NAMES);
    const version = await admin.run('dpkg-deb --field mirror/main/offer.deb Version');
    const catchesUp = async (node: NodeName, work: () => Promise<void>): Promise<void> => {
      const [boot, before] = [await admin.on(node, BOOT), await resumes(node)];
      await underJobs(cluster, [node], work);
      await eventually(async () => assert.notEqual(await resumes(node), before));
      // The node has all of this at its first return to service.
      await assertOn(
        cluster,
        [node],
        `grep -sh . /etc/image-name /etc/driver.conf; ${versionOf('libwrap0')}`,
        `new\n${version} installed`,
      );
      assert.notEqual(await admin.on(node, BOOT), boot);
      await placeIsFree();
      assert.equal(await resumes(node), before + 1);
    };
    await catchesUp('cpu002', () =>
      catchesUp('cpu001', async () => {
        const started =
          await admin.run(`${addFile('"/etc/driver.conf" = { content = "2", drain = true }').replace('global', 'vclusters.compute')}
${git} commit -qam driver; pact-journal apply site`);
        const driver = Number(/rollout-(\d+)/u.exec(started)?.[1] ?? assert.fail(started));
        await passedOnCanary(1);
        await admin.run(`pact-journal updates adopt libwrap0=${version} ${WITHOUT_STEP}
sed -i '/^\\[groups.cpu\\]/a files."/etc/image-name" = { content = "new" }' site/site.toml
${git} commit -qam image; pact-journal apply site --reboot ${WITHOUT_STEP}
sed -i '/^dave =/s/bash/sh/' site/site.toml; ${git} commit -qam shell; pact-journal apply site --drain`);
        assert.match(
          await admin.run(`${git} revert --no-edit HEAD~2; pact-journal apply site 2>&1`),
          /replace/u,
        );
        await admin.run('pact-journal set users dave --locked --global --now');
        await awaitOn(cluster, ['cpu001', 'cpu002', 'ctl1'], 'getent shadow dave | cut -d : -f 8', '1');

        // The canary takes the four changes one after the other, and the revert last.
        await eventually(() => admin.on('cpu003', '! test -e /etc/driver.conf'), 600_000);
        await placeIsFree();
        await passedOnCanary(3);
        // The revert has replaced the whole rollout of the driver, so only that one ends as undone.
        await assertNoUndoAfter(cluster, driver, 4);
      }),
    );
    await awaitOn(
      cluster,
      NODE_NAMES,
      'getent shadow dave | cut -d : -f 8; getent passwd dave | cut -d : -f 7',
      '1\n/bin/sh',
    );
    await assertInService(cluster);
    await admin.run(`rm -rf site/.git; mv mirror/main/offer.deb mirror/main/overlap.deb; ${INDEX}`);
  },

  async 'updates: a library of dbus reboots only the node with a disk, and needs a new image on the others'(
    cluster,
  ) {
    const { admin } = cluster;
    await admin.run('cp -a image disk');
    await reboot(cluster, 'cpu003', { keepDisk: true });
    const boots = (): Promise<readonly string[]> =>
      Promise.all(NODE_NAMES.map((node) => admin.on(node, BOOT)));
    const before = await boots();
    await offer(cluster, 'libexpat1', ':', COMPUTE_NODES);
    await admin.run('pact-journal updates adopt --max-down 2');
    await admin.run('pact-journal rollout status --wait');
    await awaitBoot(cluster, COMPUTE_NODES);
    const after = await boots();
    assert.deepEqual(
      NODE_NAMES.filter((_, at) => after[at] !== before[at]),
      ['cpu003'],
    );
    await assertOn(cluster, ['cpu003'], `${OUTDATED}; pact-node updates`, 'up to date');
    assert.match(await admin.on('cpu001', 'pact-node updates || :'), /new image: dbus/u);
    await assertInService(cluster);
  },
};
