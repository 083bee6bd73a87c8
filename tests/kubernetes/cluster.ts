/** Starts the programs of Kubernetes. They end with the PID namespace. */
import { exec, spawn } from 'node:child_process';
import { mkdirSync, openSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../replicas/eventually.ts';
import { assertIsolated } from './namespaces.ts';
import { FILES, KUBECONFIG, NAMESPACE, NODE_IP, SERVICES } from './settings.ts';

const COMMAND_MAX_MS = 600_000;
const VOLUMES = 8;

/** Runs a script, and returns its output. */
export const shell = async (script: string): Promise<string> =>
  (await promisify(exec)(`set -e; ${script}`, { timeout: COMMAND_MAX_MS })).stdout.trim();

function start(command: string): void {
  const [program = '', ...args] = command.split(/\s+/u);
  const log = openSync(`${program}.log`, 'w');
  spawn(program, args, { stdio: ['ignore', log, log] }).on('exit', (code, signal) => {
    throw new Error(`${program} has ended with ${code ?? signal}`);
  });
}

export async function startCluster(): Promise<void> {
  assertIsolated();
  process.chdir('/test');
  for (const [path, content] of Object.entries(FILES)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  }
  // A connection to a service needs a route before kube-proxy's rules redirect it.
  await shell(`hostname node; ip link set lo up
    ip link add node type bridge; ip address add ${NODE_IP}/24 dev node; ip link set node up
    ip route add ${SERVICES} dev node
    openssl genrsa -out accounts.key 2048`);
  start('containerd');
  start('etcd --data-dir=/var/lib/etcd');
  start(`kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=${NODE_IP} --cert-dir=/test
    --service-cluster-ip-range=${SERVICES} --token-auth-file=tokens.csv --service-account-issuer=test
    --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key`);
  await eventually(() => shell('ctr version'));
  await shell('ctr --namespace k8s.io images import image.tar');
  await eventually(() => shell('kubectl get --raw /readyz'));
  for (const program of ['kube-controller-manager', 'kube-scheduler'])
    start(`${program} --kubeconfig=${KUBECONFIG} --leader-elect=false --secure-port=0`);
  start(`kubelet --config=kubelet.json --kubeconfig=${KUBECONFIG} --node-ip=${NODE_IP}`);
  await eventually(() => shell('kubectl wait --for=condition=Ready node/node'));
  start('kube-proxy --config=proxy.json');
  start('coredns');
  const items = Array.from({ length: VOLUMES }, (_, at) => volume(`volume-${at}`));
  writeFileSync('volumes.json', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await shell(`kubectl create namespace ${NAMESPACE}; kubectl create -f volumes.json`);
}

/** Kubernetes never gives such a volume to a second claim. */
const volume = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    hostPath: { path: `/srv/${name}`, type: 'DirectoryOrCreate' },
  },
});
