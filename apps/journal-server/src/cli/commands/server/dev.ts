/** `pact-journal dev`: runs a local cluster in the foreground. */
import { type Command, InvalidArgumentError } from 'commander';
import {
  type CliContext,
  CliError,
  exitCodeError,
  twoVotersWarnings,
} from '@pact-journal/journal-cli/internal/commands';
import { loadConfig } from '../../../config/index.ts';
import { ChildFailure, nodeFlags } from '../../../dev/child.ts';
import { DevCluster } from '../../../dev/cluster.ts';
import { DEV_LIMITS, DevPlanError, planCluster, type DevPlan, type DevRequest } from '../../../dev/plan.ts';
import { greeting } from '../../../dev/greeting.ts';
import { checkListeners } from '../../../server/lifecycle/listening.ts';
import { createLogger } from '../../../server/lifecycle/log.ts';
import type { ReadyLine } from '../../../server/lifecycle/ready-line.ts';
import { runServer, untilAskedToStop, type StopRequest } from '../../../server/run.ts';
import { asUsageError, serverFailure } from '../../server-errors.ts';
import { readVersion } from '../../version.ts';

interface DevOptions extends DevRequest {
  readonly logLevel?: string;
  readonly backupUrl?: string;
}

export function register(program: Command, context: CliContext): void {
  program
    .command('dev')
    .description(
      'Run a local cluster on 127.0.0.1 until Ctrl-C. Each member is a process with its own data directory and three ports. ' +
        'Member n has gRPC on base + 10(n-1), Raft on the next port and metrics on the one after. The defaults are 9443, 9444 and 9091 ' +
        'for a single member without --base-port. An existing data directory is used again.',
    )
    .option('--nodes <N>', 'voters (default 3)', wholeNumber(1, DEV_LIMITS.nodesMax))
    .option('--learners <N>', 'additional learners (default 0)', wholeNumber(0, DEV_LIMITS.learnersMax))
    .option('--base-port <PORT>', 'gRPC port of the first member (default 9443)', wholeNumber(1_024, 65_533))
    .option('--data-dir <DIR>', 'data directory (default .pact-journal/dev-NODES[-LEARNERS])')
    .option('--log-level <LEVEL>', 'lowest level that is logged (default info)')
    .option('--backup-url <URL>', 'export to this store, for example an existing directory')
    .option(
      '--demo',
      'load the example site, and simulate its nodes (default data directory .pact-journal/demo-NODES)',
    )
    .action(async (options: DevOptions) => {
      const stopRequest = untilAskedToStop(true);
      const plan = await planCluster(options).catch(planFailure);
      const listeners = plan.nodes.flatMap((node) =>
        (['grpc', 'raft', 'metrics'] as const).map((name) => ({
          address: node[name],
          purpose: `${name} of member ${String(node.id)}`,
          flag: '--base-port',
        })),
      );
      await checkListeners(listeners).catch(serverFailure);
      const voters = plan.nodes.filter(({ learner }) => !learner).length;
      for (const warning of twoVotersWarnings(voters)) context.out.warn(warning);
      const passedOn = [
        ...(options.logLevel === undefined ? [] : ['--log-level', options.logLevel]),
        ...(options.backupUrl === undefined ? [] : ['--backup-url', options.backupUrl]),
      ];
      if (plan.nodes.length === 1) await runSingle(plan, options, stopRequest, context);
      else await runCluster(plan, options, passedOn, stopRequest, context);
    });
}

/** Runs a single member in this process, which starts much faster. */
async function runSingle(
  plan: DevPlan,
  options: DevOptions,
  stopRequest: Promise<StopRequest>,
  context: CliContext,
): Promise<void> {
  const [node] = plan.nodes;
  if (node === undefined) throw new Error('assertion failed: a plan has at least one member');
  const level = options.logLevel ?? (context.out.isErrorTerminal ? 'warn' : 'info');
  const flags = {
    ...nodeFlags(node, plan),
    ...(options.backupUrl === undefined ? {} : { 'backup-url': options.backupUrl }),
    'log-level': level,
    'log-format': context.out.isErrorTerminal ? 'pretty' : 'json',
  };
  const { config } = await loadConfig({ environment: {}, flags }).catch(asUsageError(context));
  const log = await createLogger(config, 2);
  let announce: (line: ReadyLine) => void = () => undefined;
  const announced = new Promise<ReadyLine>((resolve) => (announce = resolve)).then((line) =>
    show([{ ...line, data_dir: node.dataDir }], plan, options, stopRequest, context),
  );
  // A demo that cannot start stops the member.
  let failure: unknown;
  const stop = announced.then(
    () => stopRequest,
    (error: unknown): StopRequest => {
      failure = error;
      return { reason: 'the demo has failed' };
    },
  );
  await runServer({
    config,
    log,
    version: readVersion(),
    stopRequest: Promise.race([stopRequest, stop]),
    onReady: announce,
  }).catch(serverFailure);
  if (failure instanceof Error) throw failure;
}

async function runCluster(
  plan: DevPlan,
  options: DevOptions,
  flags: readonly string[],
  stopRequest: Promise<StopRequest>,
  context: CliContext,
): Promise<void> {
  const cluster = await DevCluster.start(plan, {
    flags,
    onUnexpectedExit: (node, report) => {
      const how =
        report.signal === null
          ? `exited with status ${String(report.code)}`
          : `was stopped by ${report.signal}`;
      context.out.warn(
        `member ${String(node.id)} ${how}: the others continue; to start it again, restart this command`,
      );
    },
  }).catch(childFailure);
  try {
    const lines = await Promise.race([cluster.ready(), stopRequest.then(() => undefined)]);
    if (lines !== undefined)
      await Promise.race([show(lines, plan, options, stopRequest, context), stopRequest]);
    await Promise.race([stopRequest, cluster.allExited()]);
  } finally {
    await cluster.stop();
  }
}

/** Starts the demo if it is wanted, and prints the addresses. */
async function show(
  nodes: readonly ReadyLine[],
  plan: DevPlan,
  { demo = false }: DevOptions,
  stopRequest: Promise<StopRequest>,
  context: CliContext,
): Promise<void> {
  const greet = (): void => {
    const { globals, out } = context;
    if (globals.json) return out.json({ ready: true, nodes });
    const lines = greeting(nodes, plan, out.colors, demo).map((line) => `${out.printable(line)}\n`);
    // With one write, a script that has waited for the title also finds the addresses.
    out.raw(lines.join(''));
  };
  if (!demo) return greet();
  const { startDemo } = await import('../../../dev/demo/site.ts');
  const [endpoints, stopping] = [nodes.map(({ grpc }) => grpc), new AbortController()];
  void stopRequest.then(() => stopping.abort());
  await startDemo(endpoints, stopping.signal, greet);
}

function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (Number.isInteger(value) && /^\d+$/.test(text) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`expected a whole number from ${String(min)} to ${String(max)}`);
  };
}

function planFailure(error: unknown): never {
  if (error instanceof DevPlanError) throw new CliError('usage', error.message, { cause: error });
  throw error;
}

function childFailure(error: unknown): never {
  if (error instanceof ChildFailure) throw exitCodeError(error.exitCode, error.message, error);
  throw error;
}
