/** Makes every alert fire with real servers and Prometheus. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { MIN_SEQUENCE_KEY } from '@pact-journal/boot-stream';
import { journal } from '@pact-journal/journal-proto';
import { aCommit, vcluster } from '@pact-journal/journal-state/testing';
import { JournalClient } from '@pact-journal/journal-client';
import { afterAll, beforeEach, expect, test, type TestContext } from 'vitest';
import { initCerts } from '@pact-journal/journal-auth';
import { localSocketPath } from '@pact-journal/utilities/internal/system';
import { DEFECT_MESSAGE } from '@pact-journal/journal/internal/member';
import { runHere, type CliResult } from '../../support/server/run-cli.ts';
import { ScriptedNode } from '../../system/rollouts/scripted-node.ts';
import { alertRules } from '../../support/server/alert-rules.ts';
import { AlertWatch } from '../../support/server/alert-watch.ts';
import { append, call, commitOf, endOf, stubs } from '../../support/server/calls.ts';
import { CollectorStandIn } from '../../support/server/collector.ts';
import { plantDivergence } from '../../support/server/divergence.ts';
import { operationChunks, recordSegments } from '../../support/server/history.ts';
import { anInventory, SSL_FIX } from '../../support/server/inventories.ts';
import { LokiReceiver } from '../../support/server/loki-receiver.ts';
import { OpenIdProvider, signingKey } from '../../support/server/openid-provider.ts';
import { faketimeLibrary, needs } from '../../support/programs.ts';
import { callPath, clientOf } from '../../support/server/raw-call.ts';
import { S3_ENVIRONMENT, S3Server } from '../../support/server/s3-server.ts';
import { bearer, protection } from '../../support/server/secured-cluster.ts';
import { TestCluster, TestNode, type TestClusterOptions } from '../../support/server/test-cluster.ts';

const FAULTS = new URL('../../support/server/faults.mjs', import.meta.url).href;
const SERVE_AS = fileURLToPath(new URL('../../support/server/serve-as.ts', import.meta.url));
/** These tests run at the same time, and together need about two CPU minutes on a host that other suites share. */
const TIMEOUT_MS = 600_000;
const LARGE = 'x'.repeat(100_000);

type OnFinished = TestContext['onTestFinished'];

const cleanups: (() => unknown)[] = [];
const directory = mkdtempSync(join(tmpdir(), 'pact-provoked-'));

beforeEach((context) => {
  needs(context, 'prometheus', 'faketime');
});

// Delete the clusters at the end, because `stop` of one cluster kills the nodes of all.
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
  rmSync(directory, { recursive: true, force: true });
});

async function prepare(options: TestClusterOptions): Promise<TestCluster> {
  const cluster = await TestCluster.prepare(options);
  cleanups.push(() => cluster.stop());
  return cluster;
}

/** Stops Prometheus and the members with their test, because they would keep the CPU busy during the other tests. */
async function watch(cluster: TestCluster, onTestFinished: OnFinished): Promise<AlertWatch> {
  const alerts = await AlertWatch.start(cluster.places.map(({ metrics }) => metrics));
  onTestFinished(async () => {
    await alerts.stop();
    await cluster.stopAll('SIGKILL');
  });
  return alerts;
}

/** Returns the environment for nodes in which a test can cause faults: see `faults.mjs`. */
function faultsIn(name: string) {
  const folder = join(directory, name);
  mkdirSync(folder);
  return {
    env: () => ({ FAULTS: folder, NODE_OPTIONS: `--import=${FAULTS}` }),
    breaks: (fault: string, amount = 0) => {
      writeFileSync(join(folder, fault), String(amount));
    },
    repairs: (fault: string) => {
      rmSync(join(folder, fault));
    },
  };
}

/** Starts a single node in which a test can cause faults. */
async function breakable(onTestFinished: OnFinished, name: string, flags: readonly string[]) {
  const { env, ...faults } = faultsIn(name);
  const cluster = await prepare({ flags, env });
  const node = cluster.startNode(1);
  await node.ready();
  const client = stubs(node.place.grpc);
  cleanups.push(() => {
    client.close();
  });
  return {
    cluster,
    node,
    client,
    alerts: await watch(cluster, onTestFinished),
    ...faults,
  };
}

/** Repeats the work until the returned function is called. */
function meanwhile(work: () => Promise<unknown>): () => Promise<void> {
  let goesOn = true;
  const done = (async () => {
    while (goesOn) await work();
  })();
  return async () => {
    goesOn = false;
    await done;
  };
}

test.concurrent(
  'members that are missing, slow or incompatible',
  async ({ expect, onTestFinished }) => {
    const { env, breaks } = faultsIn('members');
    const cluster = await prepare({ nodes: 3, flags: ['--digest-interval', '200ms'], env });
    const alerts = await watch(cluster, onTestFinished);
    const cli = (...args: readonly string[]): Promise<CliResult> =>
      runHere([...cluster.running.flatMap(({ place }) => ['--endpoint', place.grpc]), ...args]);

    await alerts.provokes(['PactClusterNotStarted'], async () => cluster.startNode(1).ready());
    for (const id of [2, 3]) cluster.startNode(id);
    await cluster.leader();

    await alerts.provokes(['PactLeaderChangesOften'], async () => {
      for (let change = 0; change < 5; change += 1) {
        const { code, stderr } = await cli('member', 'transfer');
        expect(code, stderr).toBe(0);
        await cluster.leader();
      }
    });

    const leader = await cluster.leader();
    const [one, two] = cluster.running.filter((node) => node !== leader).map(({ place }) => place);
    if (one === undefined || two === undefined) throw new Error('expected two followers');
    const auditor = new JournalClient({ endpoints: [leader.place.grpc] });
    await recordSegments(auditor, 1);
    await runHere(['--endpoint', leader.place.grpc, 'snapshot']);
    const [chunk = ''] = operationChunks(leader.place.dataDir);
    await alerts.provokes(['PactHistoryDamaged'], async () => {
      renameSync(chunk, `${chunk}.lost`);
      await expect(auditor.operations({}, { deadlineMs: 2_000 }).next()).rejects.toThrow();
    });
    auditor.close();
    renameSync(`${chunk}.lost`, chunk);

    const commit = async (): Promise<void> => {
      const client = stubs(leader.place.grpc);
      await append(client, commitOf('vm.swappiness', '1'));
      client.close();
    };
    await alerts.provokes(['PactFollowerLost', 'PactFollowerLags'], async () => {
      breaks('long-silence');
      process.kill(cluster.node(one.id).pid, 'SIGSTOP');
      await commit();
    });
    process.kill(cluster.node(one.id).pid, 'SIGCONT');
    await cluster.leader();
    expect(await runHere(['--endpoint', one.grpc, 'snapshot'])).toMatchObject({ code: 0 });

    await alerts.provokes(['PactJournalDown'], () => cluster.node(one.id).kill('SIGKILL'));
    await alerts.provokes(['PactMixedVersions', 'PactRaftCallersRefused'], async () =>
      cluster.startNode(one.id, {
        program: SERVE_AS,
        env: { TEST_VERSION: '0.0.1' },
        flags: ['--cluster-id', 'other', '--data-dir', `${one.dataDir}-other`],
      }),
    );
    await cluster.node(one.id).kill('SIGKILL');
    await plantDivergence(one.dataDir);
    await alerts.provokes(['PactReplicaDiffers'], async () => cluster.startNode(one.id));

    await alerts.provokes(['PactNoLeader'], () =>
      Promise.all([one, two].map(({ id }) => cluster.node(id).kill('SIGKILL'))),
    );
    await alerts.provokes(['PactDataLost'], async () => {
      rmSync(one.dataDir, { recursive: true });
      cluster.startNode(one.id);
    });

    // Without a list of members, and where no member of the cluster calls it, the server starts a new cluster.
    const elsewhere = { ...(await cluster.newPlace(two.id)), dataDir: `${two.dataDir}.other` };
    const founder = new TestNode(elsewhere, []);
    await founder.ready();
    await founder.kill('SIGTERM');
    const alone = new TestNode({ ...two, dataDir: elsewhere.dataDir }, []);
    await alerts.provokes(['PactWrongJournal'], () => alone.ready());
    await alone.kill('SIGKILL');
    cluster.startNode(two.id);
    await cluster.leader();
    await alerts.provokes(['PactNotAMember'], async () =>
      expect(await cli('member', 'remove', String(one.id))).toMatchObject({ code: 0 }),
    );
  },
  TIMEOUT_MS,
);

test.concurrent(
  'a slow machine with a slow and full disk',
  async ({ onTestFinished }) => {
    const flags = ['--max-pending-size', '1MiB', '--snapshot-interval-entries', '100'];
    const { node, client, alerts, breaks, repairs } = await breakable(onTestFinished, 'disk', [
      ...flags,
      ...['--retained-entries', '0'],
    ]);
    const commits = (count: number, value = ''): Promise<unknown> =>
      Promise.allSettled(Array.from({ length: count }, () => append(client, commitOf('vm.load', value))));

    let stopWriting = (): Promise<void> => Promise.resolve();
    const slow = ['PactAppendSlow', 'PactProposalsSlow', 'PactOverloaded', 'PactProposalQueueFull'];
    await alerts.provokes(slow, async () => {
      breaks('slow-disk', 3_000);
      stopWriting = meanwhile(() => commits(30, LARGE));
    });
    repairs('slow-disk');
    await stopWriting();

    await alerts.provokes(['PactDiskFillsUp'], async () => {
      breaks('free-mib', 1_000);
    });
    await alerts.provokes(['PactDiskFull'], async () => {
      breaks('free-mib', 100);
    });
    repairs('free-mib');

    await alerts.provokes(['PactSnapshotOverdue'], async () => {
      breaks('no-room-for-snapshots');
      for (let round = 0; round < 8; round += 1) await commits(50);
    });
    repairs('no-room-for-snapshots');

    // The log needs a new file when a snapshot has replaced its first entries.
    await alerts.provokes(['PactOutOfFileDescriptors'], async () => {
      breaks('no-descriptors');
      for (let round = 0; round < 4; round += 1) await commits(50);
    });
    repairs('no-descriptors');

    let stopPulses = (): Promise<void> => Promise.resolve();
    await alerts.provokes(['PactEventLoopBlocked'], async () => {
      stopPulses = meanwhile(async () => {
        process.kill(node.pid, 'SIGSTOP');
        await new Promise((resolve) => setTimeout(resolve, 400));
        process.kill(node.pid, 'SIGCONT');
        await new Promise((resolve) => setTimeout(resolve, 100));
      });
    });
    await stopPulses();
  },
  TIMEOUT_MS,
);

test.concurrent(
  'boots, subscribers, quotas and Loki',
  async ({ expect, onTestFinished }) => {
    const loki = await LokiReceiver.start();
    cleanups.push(() => loki.close());
    const { cluster, node, client, alerts, breaks, repairs } = await breakable(onTestFinished, 'boots', [
      ...['--max-concurrent-boot-streams', '1', '--loki-url', loki.url, '--loki-batch-wait', '10ms'],
    ]);
    const boot = (nodeId: string, headers = new Metadata()) =>
      client.boot.streamBootConfig({ nodeId, vclusterId: 'ml', lastKnownVersion: undefined }, headers);
    const commit = (value: string): Promise<number> =>
      append(client, aCommit(vcluster('ml'), { files: { '/motd': value } }));
    await commit('first');
    expect(await endOf(boot('n1'))).toBe(0);

    await alerts.provokes(['PactBootsRefused'], async () => {
      const later = new Metadata();
      later.set(MIN_SEQUENCE_KEY, '1000');
      const waiting = endOf(boot('n1', later));
      await expect.poll(() => endOf(boot('n2'))).toBe(8);
      await waiting;
    });

    await alerts.provokes(['PactOverlayFailures', 'PactOverlaysStale', 'PactBootsFail'], async () => {
      breaks('no-overlays');
      await commit('second');
      await expect.poll(() => endOf(boot('n1'))).toBe(13);
    });
    repairs('no-overlays');
    // The documentation of these alerts refers to these log lines.
    expect(node.log).toContain('cannot build a boot overlay');
    expect(node.log).toContain(DEFECT_MESSAGE);

    await alerts.provokes(['PactSubscribersCutOff'], async () => {
      const subscriber = client.boot.subscribeConfigUpdates({ nodeId: '', vclusterId: '', fromSequence: 0 });
      subscriber.on('error', () => undefined).on('data', () => undefined);
      await new Promise((resolve) => subscriber.once('metadata', resolve));
      subscriber.pause();
      // The client buffers 16 updates, even if the test does not read them.
      for (let count = 0; count < 32; count += 1) await commit(`${String(count)}${LARGE}`);
    });

    await alerts.provokes(['PactLokiRefuses'], async () => {
      loki.fault = () => ({ kind: 'status', status: 400, text: 'timestamp too old' });
      await commit('refused');
    });
    await alerts.provokes(['PactLokiLags'], async () => {
      loki.fault = () => ({ kind: 'status', status: 503 });
      await commit('late');
    });

    await alerts.provokes(['PactQuotaNearlyUsed'], async () => {
      for (const half of ['a', 'b']) {
        const items = Array.from({ length: 40_000 }, (_, item) => [`${half}${String(item)}`, '1'] as const);
        await append(client, aCommit(vcluster('large'), { kernel: Object.fromEntries(items) }));
      }
    });

    await alerts.provokes(['PactMemoryLow', 'PactMemoryFull'], async () => {
      breaks('no-memory');
      await expect(commit('too much')).rejects.toThrow('refuses commits that add data');
    });
    repairs('no-memory');

    await alerts.provokes(['PactOverlayTooLarge'], async () => {
      const fill = (part: string): Promise<number> => {
        const items = Array.from({ length: 50 }, (_, item) => [
          `${part}.${String(item)}`,
          randomBytes(48_000).toString('base64'),
        ]);
        return append(client, aCommit(vcluster('random'), { kernel: Object.fromEntries(items) }));
      };
      for (const part of ['a', 'b', 'c', 'd']) await fill(part);
      // With this fault, the size of the overlay cannot be checked.
      breaks('no-overlays');
      await fill('e');
      repairs('no-overlays');
      await endOf(
        client.boot.streamBootConfig({ nodeId: 'n1', vclusterId: 'random', lastKnownVersion: undefined }),
      );
    });

    await alerts.provokes(['PactCallsFail'], async () => {
      breaks('defect');
      const failed = call(client.nodes, client.nodes.getNode.bind(client.nodes), { nodeId: 'n1' });
      await expect(failed).rejects.toMatchObject({ code: 13 } satisfies Partial<ServiceError>);
    });
    repairs('defect');

    await alerts.provokes(['PactSecretKeyMissing'], async () => {
      const { dataDir, grpc } = node.place;
      const key = join(directory, 'secrets.key');
      expect(await runHere(['secret', 'encrypt', key, '--endpoint', grpc])).toMatchObject({ code: 0 });
      await node.kill('SIGKILL');
      rmSync(join(dataDir, 'secret-keys'), { recursive: true });
      await cluster.startNode(1).ready();
    });
  },
  TIMEOUT_MS,
);

test.concurrent(
  'time, certificates, credentials and backups',
  async ({ expect, onTestFinished }) => {
    const s3 = await S3Server.start();
    cleanups.push(() => s3.close());
    const collector = await CollectorStandIn.start();
    cleanups.push(() => collector.close());
    const provider = await OpenIdProvider.start();
    cleanups.push(() => provider.stop());
    const folder = join(directory, 'certs');
    await initCerts({ folder, clusterId: 'pact', members: [1], hosts: [], nodes: [], days: 365 });
    const clock = join(directory, 'clock');
    const shift = (by: string): void => {
      writeFileSync(`${clock}.new`, by);
      renameSync(`${clock}.new`, clock);
    };
    shift('+0');
    const cluster = await prepare({
      flags: [
        ...Object.entries(protection(folder, 1)).flatMap(([flag, path]) => [`--${flag}`, path]),
        ...['--auth-issuer', provider.issuer],
        ...['--backup-url', s3.url('alerts'), '--backup-interval', '50ms'],
        ...['--backup-keep-count', '1', '--backup-keep-age', '1s'],
        ...['--tracing-otlp-url', collector.url, '--tracing-timeout', '500ms'],
      ],
      env: () => ({
        ...S3_ENVIRONMENT,
        LD_PRELOAD: faketimeLibrary,
        FAKETIME_TIMESTAMP_FILE: clock,
        FAKETIME_NO_CACHE: '1',
        FAKETIME_DONT_FAKE_MONOTONIC: '1',
      }),
    });
    const [place] = cluster.places;
    if (place === undefined) throw new Error('expected a node');
    const cli = async (...args: readonly string[]): Promise<CliResult> => {
      const result = await runHere(['--endpoint', `unix:${localSocketPath(place.dataDir)}`, ...args], {
        stdin: JSON.stringify({ kernel: [{ action: 'Add', key: 'vm.swappiness', value: '1' }] }),
      });
      expect(result, result.stderr).toMatchObject({ code: 0 });
      return result;
    };
    const commit = (): Promise<CliResult> => cli('commit', '--vcluster', 'ml', '--file', '-');
    const restartAt = async (time: string): Promise<void> => {
      await cluster.node(1).kill('SIGKILL');
      shift(time);
      await cluster.startNode(1).ready();
    };
    await cluster.startNode(1).ready();
    const alerts = await watch(cluster, onTestFinished);

    await alerts.provokes(['PactAuthFailures', 'PactTracesFail', 'PactProviderUnavailable'], async () => {
      collector.status = 401;
      await cli('status');
      provider.fault = (response) => response.writeHead(503).end();
      const unknown = bearer(await provider.token({}, { key: await signingKey('unknown') }));
      const client = clientOf(
        place.grpc,
        credentials.createSsl(readFileSync(join(folder, 'server-ca.pem'))),
        'localhost',
      );
      const { path } = journal.ClusterServiceDefinition.getStatus;
      await Promise.all(Array.from({ length: 60 }, () => callPath(client, path, undefined, bearer('wrong'))));
      await callPath(client, path, undefined, unknown);
      client.close();
    });

    await alerts.provokes(['PactClockWrong', 'PactCertificateEnds'], async () => {
      shift('+350d');
    });
    await alerts.provokes(['PactCertificateExpired'], async () => {
      shift('+366d');
    });
    shift('+0');

    await commit();
    await cli('backup', 'create');
    await cli('emergency', 'start', '--vcluster', 'ml', '--message', 'repair');
    await expect
      .poll(async () => (await cli('backup', 'status', '--json')).stdout)
      .toMatch(/"lag_entries":0/u);
    await alerts.provokes(['PactBackupDamaged'], async () => {
      s3.fault = ({ method, url = '' }) => {
        if (method !== 'GET' || !url.includes('/chunks/')) return undefined;
        s3.fault = () => undefined;
        return { kind: 'corrupt' };
      };
      await cli('backup', 'create');
    });
    const isLog = (url = ''): boolean => url.includes('/log/');
    await alerts.provokes(['PactBackupFails'], async () => {
      s3.fault = ({ method, url }) =>
        method === 'PUT' && isLog(url)
          ? { kind: 'refuse', status: 503, code: 'ServiceUnavailable' }
          : undefined;
      await commit();
    });
    // A snapshot is due after two days, and it would end the lag too.
    s3.fault = ({ method, url = '' }) =>
      method === 'PUT' && /\/(?:log|chunks|snapshots)\//u.test(url) ? { kind: 'hang' } : undefined;
    await alerts.provokes(['PactBackupLags', 'PactEmergencyStale'], () => restartAt('+2d'));
    await commit();
    await alerts.provokes(['PactJournalAhead'], () => restartAt('+0'));
    await alerts.provokes(['PactBackupNotPruned'], () => {
      s3.fault = ({ method }) =>
        method === 'POST' ? { kind: 'refuse', status: 403, code: 'AccessDenied' } : undefined;
      return restartAt('+4d');
    });
  },
  TIMEOUT_MS,
);

test.concurrent(
  'nodes of other journals',
  async ({ onTestFinished }) => {
    const folder = join(directory, 'node-certs');
    await initCerts({ folder, clusterId: 'pact', members: [1], hosts: [], nodes: ['n1'], days: 365 });
    const flags = Object.entries(protection(folder, 1)).flatMap(([flag, path]) => [`--${flag}`, path]);
    const cluster = await prepare({ flags });
    const member = cluster.startNode(1);
    await member.ready();
    const { dataDir, grpc } = member.place;
    await runHere([
      '--endpoint',
      `unix:${localSocketPath(dataDir)}`,
      'node',
      'assign',
      'n1',
      'ml',
      '--create',
    ]);
    const [ca, cert, key] = ['server-ca.pem', 'node-n1/client.pem', 'node-n1/client.key'].map((name) =>
      readFileSync(join(folder, name)),
    );
    const askWithJournalOf = async (beganMs: number): Promise<void> => {
      const session = connect(`https://${grpc}`, { ca, cert, key });
      const stamp = `"a..observe.j-${beganMs}-0123456789abcdef.h-1f"`;
      await once(session.request({ ':path': '/boot/self/changes', 'if-match': stamp }).resume(), 'close');
      session.close();
    };
    const alerts = await watch(cluster, onTestFinished);
    await alerts.provokes(['PactForeignNodes'], () => askWithJournalOf(Date.now()));
    await alerts.provokes(['PactEarlierJournal'], () => askWithJournalOf(0));
  },
  TIMEOUT_MS,
);

test.concurrent(
  'more subscribers than one member can hold',
  async ({ onTestFinished }) => {
    const cluster = await prepare({ nodes: 2, flags: ['--max-subscribers', '1'] });
    const members = [1, 2].map((id) => cluster.startNode(id));
    await cluster.leader();
    const alerts = await watch(cluster, onTestFinished);
    await alerts.provokes(['PactNoRoomForNodes'], async () => {
      for (const { place } of members) {
        const client = stubs(place.grpc);
        cleanups.push(() => client.close());
        const subscriber = client.boot.subscribeConfigUpdates({
          nodeId: '',
          vclusterId: '',
          fromSequence: 0,
        });
        await once(subscriber.on('error', () => undefined).resume(), 'metadata');
      }
    });
  },
  TIMEOUT_MS,
);

test(
  'a node that goes silent with a change',
  async ({ onTestFinished }) => {
    const { node, alerts } = await breakable(onTestFinished, 'undo', []);
    const cli = (line: string): Promise<CliResult> =>
      runHere(['--endpoint', node.place.grpc, ...line.split(' ')]);
    await cli('node assign n1 ml --create');
    const silent = new ScriptedNode('n1', node.place.grpc);
    await silent.fetch();
    silent.poll();
    await alerts.provokes(['PactUndoUnconfirmed', 'PactChangeReverted', 'PactNodesSilent'], () =>
      cli('set kernel vm.swappiness 1 --node n1 --rollout 1 --silent-after 5s'),
    );
    for (const line of [
      'node assign n[2-3] ml --create',
      'policy set ml --set observers=["n1"]',
      'set files /etc/pact/slurm --content account=test --vcluster ml --now',
    ]) {
      const { code, stderr } = await cli(line);
      expect(code, stderr).toBe(0);
    }
    await alerts.provokes(['PactDrainedAfterChange'], async () =>
      expect(await silent.reportDrained(['n2', 'n3'])).toBe(200),
    );
  },
  TIMEOUT_MS,
);

test(
  'a node that lacks an update, cannot drain, and then fails',
  async ({ onTestFinished }) => {
    const { node, alerts, breaks } = await breakable(onTestFinished, 'changes', []);
    const cli = async (line: string): Promise<void> =>
      expect(await runHere(['--endpoint', node.place.grpc, ...line.split(' ')])).toMatchObject({ code: 0 });
    await cli('node assign n1 ml --create');
    const compute = new ScriptedNode('n1', node.place.grpc);
    let problems = {};
    await compute.follow(({ turn }) => ({
      ...problems,
      ...(turn && { 'pact-turn': `${parseInt(turn)} failed` }),
    }));
    await alerts.provokes(['PactSecurityUpdatesOverdue'], () =>
      compute.request('updates', { ':method': 'POST' }, JSON.stringify(anInventory({ pending: [SSL_FIX] }))),
    );
    const change = 'set kernel vm.swappiness 1 --vcluster ml --rollout 1,100% --drain --healthy-for 0s';
    await cli(change);
    await alerts.provokes(['PactChangePaused'], () => cli('rollout pause'));
    await cli('rollout abort');
    // Without a canary that can drain, the timeout would revert the change.
    await cli('node assign n2 ml --create');
    await new ScriptedNode('n2', node.place.grpc).follow(({ live, rollout = live, turn }) => ({
      ...(turn && { 'pact-turn': `${parseInt(turn)} ${turn.includes('drain') ? 'drained' : 'idle'}` }),
      ...(rollout && { 'pact-rollout': `${parseInt(rollout)} passed` }),
    }));
    await alerts.provokes(['PactChangeStuck'], () => cli(`${change} --wave-timeout 20s`));
    expect((await runHere(['--endpoint', node.place.grpc, 'status'])).stdout).toContain('is stuck since');
    await alerts.provokes(['PactNodesFailed'], () => {
      problems = { 'pact-problems': '1 services db: failed' };
      return cli('set kernel vm.other 1 --node n1 --now');
    });
    await alerts.provokes(['PactOverviewUnknown'], () => Promise.resolve(breaks('no-fleet')));
  },
  TIMEOUT_MS,
);

test('every alert was tested', () => {
  expect([...AlertWatch.provoked].sort()).toEqual(
    alertRules()
      .map(({ name }) => name)
      .sort(),
  );
});
