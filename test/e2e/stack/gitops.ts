// Starts Argo CD and Flux's kustomize-controller as processes, with cluster admin permissions.

import fs from 'node:fs';
import { join } from 'node:path';
import { applyStackObjects, installCrdFolder } from './meshes/mesh.ts';
import { BIN, getStackKubeconfigPath, PORT } from './settings.ts';
import type { Stack } from './stack.ts';

export const ARGO_CD_NAMESPACE = 'argocd';

/** Both tools compare the cluster with git this often. Their usual minutes would outlast a test's canary. */
export const SYNC_INTERVAL = '3s';

const isHealthy = async (port: number): Promise<boolean> => (await fetch(`http://127.0.0.1:${port}/healthz`)).ok;

/** Builds the objects that Argo CD's installation and its API server would create. */
const buildArgoCdObjects = (): readonly object[] => {
  const metadata = { namespace: ARGO_CD_NAMESPACE, labels: { 'app.kubernetes.io/part-of': 'argocd' } };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ARGO_CD_NAMESPACE } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { ...metadata, name: 'argocd-cm' } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { ...metadata, name: 'argocd-secret' },
      stringData: { 'server.secretkey': 'unused' },
    },
    {
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'AppProject',
      metadata: { ...metadata, name: 'default' },
      spec: { sourceRepos: ['*'], destinations: [{ server: '*', namespace: '*' }] },
    },
  ];
};

export const startArgoCd = async (stack: Stack): Promise<void> => {
  const { processes, folders } = stack;
  await installCrdFolder(stack, 'argocd');
  await applyStackObjects(stack, buildArgoCdObjects());
  const home = fs.mkdtempSync(join(folders.data, 'argocd-'));
  const env = {
    HOME: home,
    TMPDIR: home,
    PATH: `${BIN}/real-node/helm3:${BIN}:${process.env['PATH']}`,
    KUBECONFIG: getStackKubeconfigPath(folders, 'argocd'),
    REDIS_SERVER: `127.0.0.1:${PORT.argoCdRedis}`,
    ARGOCD_FAKE_IN_CLUSTER: 'true', // The in-cluster destination is then the cluster of KUBECONFIG.
    ARGOCD_GPG_ENABLED: 'false',
    ARGOCD_ASK_PASS_SOCK: join(home, 'ask-pass.sock'),
    ARGOCD_PLUGINSOCKFILEPATH: home,
    ARGOCD_RECONCILIATION_TIMEOUT: SYNC_INTERVAL,
    ARGOCD_RECONCILIATION_JITTER: '0s',
  };
  const start = (name: string, args: readonly string[]): void =>
    processes.start(name, join(BIN, 'argocd'), [name, ...args], env);
  processes.start('redis', join(BIN, 'redis/bin/redis-server'), ['--port', `${PORT.argoCdRedis}`, '--save', '']);
  start('argocd-repo-server', [
    `--port=${PORT.argoCdRepoServer}`,
    `--metrics-port=${PORT.argoCdRepoServerMetrics}`,
    '--disable-tls',
  ]);
  await processes.until("Argo CD's repo-server to be healthy", () => isHealthy(PORT.argoCdRepoServerMetrics));
  start('argocd-application-controller', [
    `--namespace=${ARGO_CD_NAMESPACE}`,
    `--repo-server=127.0.0.1:${PORT.argoCdRepoServer}`,
    '--repo-server-plaintext',
    `--metrics-port=${PORT.argoCdController}`,
  ]);
  await processes.until("Argo CD's controller to be healthy", () => isHealthy(PORT.argoCdController));
};

export const startKustomizeController = async (stack: Stack): Promise<void> => {
  const { processes, folders } = stack;
  await installCrdFolder(stack, 'flux');
  processes.start(
    'kustomize-controller',
    join(BIN, 'kustomize-controller'),
    ['--metrics-addr=0', `--health-addr=127.0.0.1:${PORT.fluxHealth}`],
    { KUBECONFIG: getStackKubeconfigPath(folders, 'flux'), TMPDIR: folders.data },
  );
  await processes.until('kustomize-controller to be healthy', () => isHealthy(PORT.fluxHealth));
};
