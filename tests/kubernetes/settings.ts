/** The configuration of a Kubernetes with one node, in a user namespace. */
export const IMAGE = 'registry.example/registers:test';
/** The recipe must not depend on the namespace `default`. */
export const NAMESPACE = 'shop';
export const NODE_IP = '10.92.0.1';
export const SERVICES = '10.93.0.0/24';
export const KUBECONFIG = '/test/.kube/config';
export const UPSTREAM_DNS_PORT = 5300;

const TOKEN = 'only-for-this-test';

/** Relative paths are in /test. Objects are written as JSON. */
export const FILES: Readonly<Record<string, string | object>> = {
  '/etc/resolv.conf': 'nameserver 127.0.0.1\n',
  '/etc/hosts': `127.0.0.1 localhost\n${NODE_IP} node\n`,
  '/etc/machine-id': `${'1'.repeat(32)}\n`,
  'tokens.csv': `${TOKEN},admin,admin,system:masters\n`,
  [KUBECONFIG]: {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name: 'test',
        cluster: { server: `https://${NODE_IP}:6443`, 'certificate-authority': '/test/apiserver.crt' },
      },
    ],
    users: [{ name: 'admin', user: { token: TOKEN } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin', namespace: NAMESPACE } }],
    'current-context': 'test',
  },
  '/etc/containerd/config.toml': `version = 2
    [plugins."io.containerd.grpc.v1.cri"]
    sandbox_image = "${IMAGE}"
    disable_cgroup = true
    disable_apparmor = true
    restrict_oom_score_adj = true
    [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"\n`,
  '/etc/cni/net.d/pods.conflist': {
    cniVersion: '1.0.0',
    name: 'pods',
    plugins: [
      { type: 'ptp', ipam: { type: 'host-local', subnet: '10.94.0.0/24', routes: [{ dst: '0.0.0.0/0' }] } },
    ],
  },
  'kubelet.json': {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    featureGates: { KubeletInUserNamespace: true },
    cgroupsPerQOS: false,
    enforceNodeAllocatable: [],
    localStorageCapacityIsolation: false,
    failSwapOn: false,
    // The host's memory and disks must not evict a pod, or delete the only copy of the image.
    evictionHard: { 'memory.available': '0%' },
    imageGCHighThresholdPercent: 100,
    clusterDNS: [NODE_IP],
    clusterDomain: 'cluster.local',
  },
  'proxy.json': {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    clientConnection: { kubeconfig: KUBECONFIG },
    conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: '0s', tcpCloseWaitTimeout: '0s' },
  },
  // With this cache, a record can be stale or missing for 30 seconds.
  Corefile: `.:53 {
    bind ${NODE_IP}
    errors
    kubernetes cluster.local {
      kubeconfig ${KUBECONFIG} test
      ttl 30
    }
    forward . 127.0.0.1:${UPSTREAM_DNS_PORT}
    cache 30
  }\n`,
};
