import fs from 'node:fs';
import { join } from 'node:path';
import { buildMeshScrapeJobs, createTargetsFolder } from './meshes/scrape-jobs.ts';
import type { ProcessSupervisor } from './processes.ts';
import {
  API_URL,
  BIN,
  getAuditLogPath,
  getControlPlaneProgram,
  getFarmRequestLogPath,
  getManifestsFolder,
  getStackKubeconfigPath,
  POD_NETWORK,
  PORT,
  SERVICE_NETWORK,
  STACK_SOURCE_FOLDER,
  type StackFolders,
  type StackUser,
  TRAEFIK_NGINX_CLASS,
  TRAEFIK_NGINX_CONTROLLER,
} from './settings.ts';

export const startEtcd = (processes: ProcessSupervisor, { data }: StackFolders): void =>
  processes.start('etcd', join(BIN, 'etcd'), [
    `--data-dir=${join(data, 'etcd')}`,
    `--listen-client-urls=http://127.0.0.1:${PORT.etcd}`,
    `--advertise-client-urls=http://127.0.0.1:${PORT.etcd}`,
    `--listen-peer-urls=http://127.0.0.1:${PORT.etcdPeer}`,
    `--initial-advertise-peer-urls=http://127.0.0.1:${PORT.etcdPeer}`,
    `--initial-cluster=default=http://127.0.0.1:${PORT.etcdPeer}`,
  ]);

export const startApiserver = (processes: ProcessSupervisor, folders: StackFolders): void =>
  processes.start('kube-apiserver', getControlPlaneProgram('kube-apiserver'), [
    `--etcd-servers=http://127.0.0.1:${PORT.etcd}`,
    '--bind-address=127.0.0.1',
    '--advertise-address=127.0.0.1',
    `--secure-port=${PORT.api}`,
    `--cert-dir=${join(folders.run, 'certs')}`,
    `--token-auth-file=${join(folders.run, 'tokens.csv')}`,
    '--authorization-mode=RBAC',
    `--service-cluster-ip-range=${SERVICE_NETWORK}`,
    `--service-account-issuer=${API_URL}/`,
    `--service-account-key-file=${join(folders.run, 'sa.pub')}`,
    `--service-account-signing-key-file=${join(folders.run, 'sa.key')}`,
    '--endpoint-reconciler-type=none', // The reconciler would publish 127.0.0.1, which the API rejects.
    '--profiling=false',
    `--audit-policy-file=${join(STACK_SOURCE_FOLDER, 'audit-policy.yaml')}`,
    `--audit-log-path=${getAuditLogPath(folders)}`,
    '--audit-log-maxsize=4096', // In MB. With rotation at the default of 100, a case's earlier requests would be lost.
  ]);

const buildKubeconfigFlags = (folders: StackFolders, user: StackUser): readonly string[] =>
  ['kubeconfig', 'authentication-kubeconfig', 'authorization-kubeconfig'].map(
    (flag) => `--${flag}=${getStackKubeconfigPath(folders, user)}`,
  );

export const startControllerManagerAndScheduler = (processes: ProcessSupervisor, folders: StackFolders): void => {
  processes.start('kube-controller-manager', getControlPlaneProgram('kube-controller-manager'), [
    ...buildKubeconfigFlags(folders, 'controller-manager'),
    '--leader-elect=false',
    `--service-account-private-key-file=${join(folders.run, 'sa.key')}`,
    `--root-ca-file=${join(folders.run, 'certs/apiserver.crt')}`,
    '--use-service-account-credentials',
    // The default is 20 requests a second for each controller, so one case's endpoints would queue behind other cases.
    '--kube-api-qps=500',
    '--kube-api-burst=1000',
    `--cert-dir=${join(folders.run, 'controller-manager')}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${PORT.controllerManager}`,
  ]);
  processes.start('kube-scheduler', getControlPlaneProgram('kube-scheduler'), [
    ...buildKubeconfigFlags(folders, 'scheduler'),
    '--leader-elect=false',
    `--cert-dir=${join(folders.run, 'scheduler')}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${PORT.scheduler}`,
  ]);
};

export const startKwok = (processes: ProcessSupervisor, folders: StackFolders): void => {
  const nodeStages = fs.readdirSync(getManifestsFolder('kwok')).map((name) => join(getManifestsFolder('kwok'), name));
  processes.start('kwok', join(BIN, 'kwok'), [
    ...[...nodeStages, join(STACK_SOURCE_FOLDER, 'kwok-stages.yaml')].map((stages) => `--config=${stages}`),
    `--kubeconfig=${getStackKubeconfigPath(folders, 'kwok')}`,
    '--manage-all-nodes=true',
    `--cidr=${POD_NETWORK}`,
    '--node-ip=10.244.255.254',
    '--node-lease-duration-seconds=40',
  ]);
};

export const startPodFarm = (processes: ProcessSupervisor, folders: StackFolders, seed: string): void =>
  processes.start('farm', process.execPath, [
    join(STACK_SOURCE_FOLDER, 'farm.ts'),
    `--kubeconfig=${getStackKubeconfigPath(folders, 'farm')}`,
    `--seed=${seed}`,
    `--request-log=${getFarmRequestLogPath(folders)}`,
    `--port=${PORT.farm}`,
    `--grpc-port=${PORT.farmGrpc}`,
    `--tls-port=${PORT.farmTls}`,
    `--certificates=${join(folders.run, 'certs')}`,
    `--metrics-port=${PORT.farmMetrics}`,
  ]);

/**
 * Makes each pod a separate scrape target, as in a cluster. The pod farm lists the targets, because Debian builds
 * Prometheus without Kubernetes discovery.
 */
const buildPrometheusConfig = (folders: StackFolders, scrapeInterval: string): object => ({
  global: { scrape_interval: scrapeInterval, scrape_timeout: scrapeInterval },
  scrape_configs: [
    {
      job_name: 'pods',
      honor_labels: true,
      http_sd_configs: [{ url: `http://127.0.0.1:${PORT.farmMetrics}/targets`, refresh_interval: '1s' }],
    },
    { job_name: 'traefik', static_configs: [{ targets: [`127.0.0.1:${PORT.traefik}`] }] },
    ...buildMeshScrapeJobs(folders),
  ],
});

export const startPrometheus = (
  processes: ProcessSupervisor,
  folders: StackFolders,
  scrapeInterval: string,
  remoteWriteUrl?: string,
): void => {
  const { run, data } = folders;
  createTargetsFolder(folders);
  const remoteWrite = remoteWriteUrl === undefined ? [] : [{ url: remoteWriteUrl }];
  const config = { ...buildPrometheusConfig(folders, scrapeInterval), remote_write: remoteWrite };
  fs.writeFileSync(join(run, 'prometheus.yml'), JSON.stringify(config));
  processes.start('prometheus', 'prometheus', [
    `--config.file=${join(run, 'prometheus.yml')}`,
    `--storage.tsdb.path=${join(data, 'prometheus')}`,
    `--web.listen-address=0.0.0.0:${PORT.prometheus}`, // Also listens on its fake pod's IP, for the Service proxy.
    '--log.level=warn',
  ]);
};

export const startTraefik = (processes: ProcessSupervisor, folders: StackFolders): void =>
  processes.start(
    'traefik',
    join(BIN, 'traefik'),
    [
      `--entrypoints.web.address=127.0.0.1:${PORT.gateway}`,
      `--entrypoints.tcp.address=127.0.0.1:${PORT.gatewayTcp}`,
      `--entrypoints.tcproutes.address=127.0.0.1:${PORT.gatewayTcpRoutes}`,
      `--entrypoints.tls.address=127.0.0.1:${PORT.gatewayTls}`,
      // Listens on every address, including that of Traefik's fake pod, so that its metrics are discovered as in a real
      // cluster.
      `--entrypoints.metrics.address=:${PORT.traefik}`,
      '--ping=true',
      '--ping.entrypoint=metrics',
      '--metrics.prometheus=true',
      '--metrics.prometheus.entrypoint=metrics',
      '--metrics.prometheus.addserviceslabels=true',
      '--providers.kubernetescrd=true',
      '--providers.kubernetescrd.allowcrossnamespace=true',
      '--providers.kubernetesgateway=true',
      '--providers.kubernetesgateway.experimentalchannel=true', // For TCPRoute. Without that CRD, Traefik would serve nothing.
      '--providers.kubernetesgateway.statusaddress.ip=127.0.0.1',
      '--providers.kubernetesingressnginx=true',
      `--providers.kubernetesingressnginx.ingressclass=${TRAEFIK_NGINX_CLASS}`,
      `--providers.kubernetesingressnginx.controllerclass=${TRAEFIK_NGINX_CONTROLLER}`,
      '--providers.providersthrottleduration=200ms',
      '--global.sendanonymoususage=false',
      '--global.checknewversion=false',
    ],
    { KUBECONFIG: getStackKubeconfigPath(folders, 'traefik') },
  );
