import { relative } from 'node:path';
import { DEFAULT_PORTS } from '../config/index.ts';
import type { ReadyLine } from '../server/lifecycle/ready-line.ts';
import type { DevPlan } from './plan.ts';

interface Colors {
  readonly bold: (text: string) => string;
  readonly dim: (text: string) => string;
  readonly green: (text: string) => string;
}

const EXAMPLES = ['init site', 'apply site -m "first site"', 'dev-node cpu001'];
const DEMO_EXAMPLES = [
  'status',
  'log --changes',
  'node status @rack7',
  'node show gpu001',
  'rollout status',
  'set kernel vm.swappiness 20 --group rack3 --wait',
  'updates adopt --security',
];

/** Returns the text that appears when the cluster is ready, with addresses and examples. */
export function greeting(
  nodes: readonly ReadyLine[],
  plan: DevPlan,
  colors: Colors,
  isDemo = false,
): readonly string[] {
  const cli = cliName();
  const endpoints = nodes.map(({ grpc }) => grpc).join(',');
  const isDefault = endpoints === `127.0.0.1:${String(DEFAULT_PORTS.grpc)}`;
  const title =
    nodes.length === 1
      ? 'The journal is running.'
      : `A journal with ${String(nodes.length)} members is running.`;
  const rows = nodes.map(
    (node) =>
      `  member ${String(node.id)}   ${node.role.padEnd(8)}  gRPC ${node.grpc}  metrics http://${node.metrics}/metrics  pid ${String(node.pid)}`,
  );
  return [
    '',
    colors.bold(colors.green(title)),
    '',
    ...rows,
    '',
    `  data  ${relative(process.cwd(), plan.dataDir) || '.'}`,
    '',
    ...(isDemo
      ? [
          colors.bold(
            `This is a demo: all compute nodes are simulated. Open http://${nodes[0]?.metrics ?? ''}`,
          ),
          '',
        ]
      : []),
    'In another terminal, try:',
    '',
    ...(isDefault ? [] : [`  export PACT_ENDPOINT=${endpoints}`]),
    ...(isDemo ? DEMO_EXAMPLES : EXAMPLES).map((example) => `  ${cli} ${example}`),
    '',
    colors.dim('Press Ctrl-C to stop it. The data stays.'),
    '',
  ];
}

/** Returns the command that starts this program here, so that users can copy the examples. */
function cliName(): string {
  const [, root] = /^(.*\/)apps\/journal-server\/src\/cli\/[^/]+$/u.exec(process.argv[1] ?? '') ?? [];
  if (root === undefined) return process.env['npm_command'] === 'exec' ? 'npx pact-journal' : 'pact-journal';
  const path = relative(process.cwd(), `${root}pact-journal`);
  return path.startsWith('..') ? `${root}pact-journal` : `./${path}`;
}
