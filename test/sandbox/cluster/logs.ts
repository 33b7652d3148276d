import { withPlantedSecret } from '../../audit/planted-secret.ts';
import type { KubeObject, PodTemplate } from './objects.ts';
import { viewSpec } from './objects.ts';
import { buildBadRequestError } from './status.ts';

const CRASH_LOG = [
  'starting checkout',
  withPlantedSecret('reading /etc/checkout/config.yaml'),
  'panic: DATABASE_URL is not set',
  'goroutine 1 [running]:',
  'main.main()',
].join('\n');

const ERROR_LOG_LINES = [4711, 4712].map((order) =>
  withPlantedSecret(`level=error msg="order ${order}: column discount does not exist"`),
);

type TimedLine = readonly [at: number, text: string];

/** The log that a pod's first container writes over time. */
export interface ContainerLog {
  lines: TimedLine[];
  bytes: number;
  /** The log from before the last restart. */
  previous?: readonly TimedLine[];
}

/** The kubelet's default `containerLogMaxSize`. A read never returns the lines of a rotated file. */
const MAX_LOG_FILE_BYTES = 10 * 1024 * 1024;

export const appendLogLine = (logs: Map<string, ContainerLog>, pod: string, at: number, text: string): void => {
  const log = logs.get(pod) ?? { lines: [], bytes: 0 };
  if (log.bytes > MAX_LOG_FILE_BYTES) Object.assign(log, { lines: [], bytes: 0 });
  log.lines.push([at, text]);
  log.bytes += text.length;
  logs.set(pod, log);
};

export const restartContainerLog = (logs: Map<string, ContainerLog>, pod: string): void => {
  const previous = logs.get(pod)?.lines;
  if (previous !== undefined) logs.set(pod, { lines: [], bytes: 0, previous });
};

/** Applies the limits in the kubelet's order (k8s.io/cri-client 0.36.1, `ReadLogs` in pkg/logs/logs.go). */
export const formatKubeletLog = (lines: readonly TimedLine[], query: URLSearchParams, now: number): string => {
  const getLimit = (name: string): number => Number(query.get(name) ?? Number.POSITIVE_INFINITY);
  const since = now - 1_000 * getLimit('sinceSeconds');
  const hasTimestamps = query.get('timestamps') === 'true';
  const text = lines
    .slice(Math.max(0, lines.length - getLimit('tailLines')))
    .filter(([at]) => at >= since)
    .map(([at, line]) => `${hasTimestamps ? `${new Date(at).toISOString().replace('Z', '000000Z')} ` : ''}${line}\n`)
    .join('');
  return Buffer.from(text).subarray(0, getLimit('limitBytes')).toString();
};

const JOB_MS = 50;

/**
 * Builds the log of a worker that does 20 jobs a second. It fails one job in 500, or one in 20 if its image tag has
 * `noisy`.
 */
const buildWorkerLog = (pod: KubeObject, image: string, query: URLSearchParams): readonly TimedLine[] => {
  const jobsPerFailure = /:[^:/]*noisy/.test(image) ? 20 : 500;
  const now = Date.now();
  const createdAt = Date.parse(pod.metadata.creationTimestamp ?? '');
  const since = Math.max(createdAt, now - 1_000 * Number(query.get('sinceSeconds') ?? Number.POSITIVE_INFINITY));
  const lines: TimedLine[] = [];
  for (let job = Math.ceil(since / JOB_MS); job * JOB_MS <= now; job += 1) {
    const texts =
      job % jobsPerFailure === 0
        ? [`Error: job ${job} failed on postgres://shop:hunter2@db/orders`, '    at run (/app/worker.js:9:11)']
        : [`job ${job} done`];
    for (const text of texts) lines.push([job * JOB_MS, text]);
  }
  return lines;
};

const buildContainerLog = (pod: KubeObject, container: string, image: string, previous: boolean): string => {
  const annotations = pod.metadata.annotations ?? {};
  const annotatedLog = annotations[`sandbox/logs-${container}`] ?? annotations['sandbox/logs'];
  if (annotatedLog !== undefined) return annotatedLog;
  if (/:[^:/]*crash/.test(image)) return CRASH_LOG;
  if (previous)
    throw buildBadRequestError(`previous terminated container "${container}" in pod "${pod.metadata.name}" not found`);
  return [
    `starting ${image}`,
    withPlantedSecret('listening on :8080'),
    ...(/:[^:/]*(bad|noisy)/.test(image) ? ERROR_LOG_LINES : []),
  ].join('\n');
};

/**
 * Returns a container's log. The annotation `sandbox/logs-CONTAINER` or `sandbox/logs` sets it, and otherwise it
 * depends on the image tag. With the annotation `sandbox/logs-jobs`, it is a worker's log that grows over time. A `written`
 * log replaces all of these.
 */
export const readSandboxPodLog = (pod: KubeObject, query: URLSearchParams, written?: ContainerLog): string => {
  const { containers } = viewSpec<PodTemplate['spec']>(pod);
  const requestedContainer = query.get('container');
  const names = containers.map(({ name }) => name);
  const { name } = pod.metadata;
  if (requestedContainer === null && containers.length > 1)
    throw buildBadRequestError(
      `a container name must be specified for pod ${name}, choose one of: [${names.join(' ')}]`,
    );
  const container = containers.find((entry) => entry.name === (requestedContainer ?? names[0]));
  if (container === undefined)
    throw buildBadRequestError(`container ${requestedContainer} is not valid for pod ${name}`);
  if (/:[^:/]*missing/.test(container.image))
    throw buildBadRequestError(
      `container "${container.name}" in pod "${name}" is waiting to start: trying and failing to pull image`,
    );
  const writtenLines = query.get('previous') === 'true' ? written?.previous : written?.lines;
  if (writtenLines !== undefined && container === containers[0])
    return formatKubeletLog(writtenLines, query, Date.now());
  const lines =
    pod.metadata.annotations?.['sandbox/logs-jobs'] === undefined
      ? buildContainerLog(pod, container.name, container.image, query.get('previous') === 'true')
          .split('\n')
          .map((text): TimedLine => [Date.now(), text])
      : buildWorkerLog(pod, container.image, query);
  return formatKubeletLog(lines, query, Date.now());
};
