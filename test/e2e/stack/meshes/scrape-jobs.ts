import fs from 'node:fs';
import { join } from 'node:path';
import type { Folders } from '../settings.ts';

export type MeshJob = 'istio-gateway' | 'contour-gateway';

const folderOf = ({ run }: Folders): string => join(run, 'targets');
const fileOf = (folders: Folders, job: MeshJob): string => join(folderOf(folders), `${job}.json`);

/** Before Prometheus starts: it watches only folders that are there. */
export const makeTargetsFolder = (folders: Folders): void => fs.mkdirSync(folderOf(folders));

/** Makes Prometheus scrape the Envoy that has its statistics on the port. */
export const scrape = (folders: Folders, job: MeshJob, port: number): void =>
  fs.writeFileSync(fileOf(folders, job), JSON.stringify([{ targets: [`127.0.0.1:${port}`] }]));

interface Relabel {
  readonly source: string;
  readonly regex: string;
  readonly target: string;
}

const fromUpstream = (regex: string, target: string): Relabel => ({ source: 'upstream', regex, target });
const fromWorkload = (regex: string, target: string): Relabel => ({ source: 'workload', regex, target });

/** Out of `outbound|PORT|SUBSET|NAME.NAMESPACE.svc.cluster.local` and `WORKLOAD;NAMESPACE;APP;REVISION;CLUSTER`. */
const ISTIO_LABELS: readonly Relabel[] = [
  fromUpstream('[^|]*\\|[^|]*\\|([^|]*)\\|.*', 'destination_subset'), // Istio has no such label.
  fromUpstream('[^|]*\\|[^|]*\\|[^|]*\\|(.+)', 'destination_service'),
  fromUpstream('[^|]*\\|[^|]*\\|[^|]*\\|([^.]+)\\..*', 'destination_service_name'),
  fromUpstream('[^|]*\\|[^|]*\\|[^|]*\\|[^.]+\\.([^.]+)\\..*', 'destination_service_namespace'),
  fromWorkload('([^;]*);.*', 'destination_workload'),
  fromWorkload('[^;]*;([^;]*);.*', 'destination_workload_namespace'),
  fromWorkload('[^;]*;[^;]*;([^;]*);.*', 'destination_canonical_service'),
];

/** The statistics of `statsLogger` under Istio's own names. */
const istioRelabels: readonly object[] = [
  { source_labels: ['__name__'], regex: 'envoy_(istio_.+)', target_label: '__name__' },
  { source_labels: ['reporter', 'workload'], regex: 'destination;-?', action: 'drop' }, // It reached no pod.
  ...ISTIO_LABELS.map(({ source, regex, target }) => ({ source_labels: [source], regex, target_label: target })),
  { regex: 'upstream|workload', action: 'labeldrop' },
];

const jobOf = (folders: Folders, job: MeshJob, relabels: readonly object[]): object => ({
  job_name: job,
  metrics_path: '/stats/prometheus',
  file_sd_configs: [{ files: [fileOf(folders, job)], refresh_interval: '1s' }],
  metric_relabel_configs: relabels,
});

/** Scrape jobs without a target until the mesh runs. */
export const meshJobs = (folders: Folders): readonly object[] => [
  jobOf(folders, 'istio-gateway', istioRelabels),
  jobOf(folders, 'contour-gateway', []),
];
