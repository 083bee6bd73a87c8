/** Divides the test files between `npm test`, `npm run test:system`, `npm run test:images` and `npm run test:upgrade`. Every file is in exactly one tier. */

const testFiles = (pattern: string): string => `${pattern}.test.ts`;
const SERVER = 'apps/journal-server/test';

/** Most tests of the server start several processes, so they are system tests unless they are listed here. */
const QUICK_IN_SERVER = [
  'auth/{certificates,former-clusters,moved-nodes,programs,refusals,roles,without-provider}',
  'backup/{config-check,last-directory}',
  'cli/{bundles,documented-commands,launcher}',
  'config/*',
  'server/leader-loss',
  'server/alarms/{alarm-log,conditions,disk-usage,space-guard}',
  'server/boots/{boot-memory,early-rendering}',
  'server/effect/*',
  'server/enrollment/*',
  'server/fleet/*',
  'server/queries/query-service',
  'server/raft/removal',
  'server/rpc/documented-limits',
  'server/services/{first-release,services}',
  'telemetry/{event-loop-delay,span-queue}',
].map((pattern) => testFiles(`${SERVER}/${pattern}`));

/** The other tests are quick unless they are listed here. */
const SYSTEM_ELSEWHERE = [
  // These need other programs: tar, sh, git or a compiler.
  'apps/pact-node/test/{clock,connections}',
  'packages/boot-files/test/{archive,cloud-init,owners}',
  'packages/boot-files/test/{fstab-generator,network-programs}',
  'packages/host-capture/test/{booted,host,services,tree}',
  'packages/journal-auth/test/node-certificate',
  'packages/site-config/test/{ansible-inventory,nodeset}',
  'packages/zstd/test/implementations',
  'scripts/test/prose',
  // These start many processes or clusters.
  'apps/examples/test/{kv,postgres}',
  'packages/journal-cli/test/{cluster,emergency,endpoints,fields-at-boot,files,import-sequences,load-site,new-names}',
  'packages/journal-cli/test/{effect,forms,promote,queries,questions,quick,site,storm,terminal}',
  'packages/journal-cli/test/{several-nodes,site-words}',
  'packages/raft/test/{damaged-files,deployments,equal-members,lasting,readme,start-raft}',
  'packages/rpc-server/test/through-workers',
  'packages/wal-storage/test/kill',
  'scripts/test/contributing',
  'tests/test/readers',
  // These compute for a long time.
  'packages/raft-core/test/sim/{mutants,own-machine}',
  'packages/site-config/test/random-sites',
  'packages/wal-storage/test/log-crash',
].map(testFiles);

/** These run an earlier release, which is built from the git history. */
const UPGRADE = testFiles('{apps,packages}/*/test/upgrade/*');

/** These need root, because they change accounts and packages in images, or create networks. */
const IMAGES = testFiles(`${SERVER}/images/*`);

/** These quick tests change nothing global. They share processes, which saves a second per file. */
export const SHARING_PROCESSES = [
  'packages/{boot-files,journal-proto,overlay-builder,site-config}/test/**/*',
  'packages/journal-state/test/**/!(command-memory|key-changes|long-history)',
  'packages/raft-core/test/**/!(group-commit)',
].map(testFiles);

interface Tier {
  readonly name: string;
  readonly include: string[];
  readonly exclude: string[];
}

export const TIERS: readonly Tier[] = [
  {
    name: 'quick',
    include: [
      ...['packages/*/test/**/*', 'apps/!(journal-server)/test/**/*', '{scripts,tests}/test/**/*'].map(
        testFiles,
      ),
      ...QUICK_IN_SERVER,
    ],
    exclude: [...SYSTEM_ELSEWHERE, UPGRADE],
  },
  {
    name: 'system',
    include: [testFiles(`${SERVER}/**/*`), ...SYSTEM_ELSEWHERE],
    exclude: [...QUICK_IN_SERVER, UPGRADE, IMAGES],
  },
  { name: 'images', include: [IMAGES], exclude: [] },
  { name: 'upgrade', include: [UPGRADE], exclude: [] },
];
