import fs from 'node:fs';
import { join } from 'node:path';
import type { StackFolders } from '../settings.ts';

export type MeshJob =
  'istio-gateway' | 'contour-gateway' | 'ingress-nginx' | 'envoy-gateway' | 'envoy-gateway-merged' | 'skipper';

const getTargetsFolder = ({ run }: StackFolders): string => join(run, 'targets');
const getTargetsFile = (folders: StackFolders, job: MeshJob): string => join(getTargetsFolder(folders), `${job}.json`);

/** The targets folder must be created before Prometheus starts, because Prometheus watches only folders that exist. */
export const createTargetsFolder = (folders: StackFolders): void => {
  fs.mkdirSync(getTargetsFolder(folders), { recursive: true });
};

/** Makes Prometheus scrape the proxy that serves its metrics on this port, with these target labels. */
export const setScrapeTarget = (
  folders: StackFolders,
  job: MeshJob,
  port: number,
  labels: Readonly<Record<string, string>> = {},
): void => fs.writeFileSync(getTargetsFile(folders, job), JSON.stringify([{ targets: [`127.0.0.1:${port}`], labels }]));

interface Relabel {
  readonly source: string;
  readonly regex: string;
  readonly target: string;
}

const relabelFromUpstream = (regex: string, target: string): Relabel => ({ source: 'upstream', regex, target });
const relabelFromWorkload = (regex: string, target: string): Relabel => ({ source: 'workload', regex, target });

/**
 * Extracts Istio's labels from `outbound|PORT|SUBSET|NAME.NAMESPACE.svc.cluster.local` and
 * `WORKLOAD;NAMESPACE;APP;REVISION;CLUSTER`.
 */
const ISTIO_LABELS: readonly Relabel[] = [
  relabelFromUpstream('[^|]*\\|[^|]*\\|([^|]*)\\|.*', 'destination_subset'), // Real Istio has no such label.
  relabelFromUpstream('[^|]*\\|[^|]*\\|[^|]*\\|(.+)', 'destination_service'),
  relabelFromUpstream('[^|]*\\|[^|]*\\|[^|]*\\|([^.]+)\\..*', 'destination_service_name'),
  relabelFromUpstream('[^|]*\\|[^|]*\\|[^|]*\\|[^.]+\\.([^.]+)\\..*', 'destination_service_namespace'),
  relabelFromWorkload('([^;]*);.*', 'destination_workload'),
  relabelFromWorkload('[^;]*;([^;]*);.*', 'destination_workload_namespace'),
  relabelFromWorkload('[^;]*;[^;]*;([^;]*);.*', 'destination_canonical_service'),
];

/** Gives the metrics from `buildStatsLogger` Istio's own names and labels. */
const istioRelabels: readonly object[] = [
  { source_labels: ['__name__'], regex: 'envoy_(istio_.+)', target_label: '__name__' },
  { source_labels: ['reporter', 'workload'], regex: 'destination;-?', action: 'drop' }, // These requests reached no pod.
  ...ISTIO_LABELS.map(({ source, regex, target }) => ({ source_labels: [source], regex, target_label: target })),
  { regex: 'upstream|workload', action: 'labeldrop' },
];

const buildScrapeJob = (
  folders: StackFolders,
  job: MeshJob,
  path: string,
  relabels: readonly object[] = [],
): object => ({
  job_name: job,
  metrics_path: path,
  file_sd_configs: [{ files: [getTargetsFile(folders, job)], refresh_interval: '1s' }],
  metric_relabel_configs: relabels,
});

/** Builds the scrape jobs of the optional routers. A job has no target until its router is started. */
export const buildMeshScrapeJobs = (folders: StackFolders): readonly object[] => [
  buildScrapeJob(folders, 'istio-gateway', '/stats/prometheus', istioRelabels),
  buildScrapeJob(folders, 'contour-gateway', '/stats/prometheus'),
  buildScrapeJob(folders, 'envoy-gateway', '/stats/prometheus'),
  buildScrapeJob(folders, 'envoy-gateway-merged', '/stats/prometheus'),
  buildScrapeJob(folders, 'ingress-nginx', '/metrics'),
  buildScrapeJob(folders, 'skipper', '/metrics'),
];
