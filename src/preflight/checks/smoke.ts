// Plans the HTTP checks in `checks`, and tries them on stable.

import type { ReportFinding } from '../../base/findings/finding.ts';
import { asBuiltInKind, type PodTemplate, type ServicePort } from '../../base/kube/built-in.ts';
import { CHECK_JOB_PERMISSION } from '../../base/kube/check-job.ts';
import { DEPLOYMENT, type ObjectCache, type Permission, SERVICE } from '../../base/kube/objects.ts';
import { createObjectRef } from '../../base/kube/refs.ts';
import type { SmokeCheck } from '../../base/model/checks.ts';
import type { Plan, PlannedCheck } from '../../base/model/plan.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { Target } from '../../base/model/target.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import type { Workload } from '../../base/ports/workload.ts';
import { runSmokeTests } from '../../core/rollout/rehearsal.ts';

const POD_PROXY_PERMISSION: Permission = {
  group: '',
  resource: 'pods/proxy',
  verbs: ['get'],
  why: 'send the HTTP requests in `checks` to the canary',
};

export const listSmokeTestPermissions = ({
  smokeTests,
  jobChecks = [],
}: Pick<Spec, 'smokeTests' | 'jobChecks'>): readonly Permission[] => {
  const permissions: Permission[] = [];
  if (smokeTests.length > 0) permissions.push(POD_PROXY_PERMISSION);
  if (jobChecks.length > 0) permissions.push(CHECK_JOB_PERMISSION);
  return permissions;
};

interface PortAndScheme {
  readonly port: string;
  readonly scheme: PlannedCheck['scheme'];
}

/** Matches the names of ports that usually serve HTTP traffic to users. */
const WEB_PORT_NAME = /^(?:https?|web)(?:-|$)/;

/**
 * Finds the port that serves users: the Service's HTTP port, or else its first port. Without a Service, uses the first
 * container port.
 */
export const findDefaultHttpPort = (
  { namespace, service, deployment, template, revisions }: Target,
  cache: ObjectCache,
): PortAndScheme | null => {
  const stable = cache.get(createObjectRef(DEPLOYMENT, namespace, deployment));
  // A released pod template was already validated by the API server, so the cast is safe.
  const podTemplate =
    ((template ?? revisions?.newVersion) as PodTemplate | undefined) ??
    (stable && asBuiltInKind('Deployment', stable).spec?.template);
  const serviceObject = service === null ? null : cache.get(createObjectRef(SERVICE, namespace, service));
  const ports = (serviceObject && asBuiltInKind('Service', serviceObject).spec?.ports) ?? [];
  const servicePort = ports.find(({ name = '' }) => WEB_PORT_NAME.test(name)) ?? ports[0];
  if (servicePort !== undefined)
    return { port: String(servicePort.targetPort ?? servicePort.port), scheme: inferPortScheme(servicePort) };
  const [containerPort] =
    podTemplate?.spec?.containers.flatMap(({ ports: containerPorts = [] }) => containerPorts) ?? [];
  return containerPort === undefined
    ? null
    : { port: String(containerPort.containerPort), scheme: inferPortScheme(containerPort) };
};

/**
 * Infers HTTPS from the port's `appProtocol` or name:
 * https://kubernetes.io/docs/concepts/services-networking/service/#application-protocol
 */
const inferPortScheme = ({
  name = '',
  appProtocol,
}: Pick<ServicePort, 'name' | 'appProtocol'>): PlannedCheck['scheme'] =>
  appProtocol === 'https' || /^https(?:-|$)/.test(name) ? 'https' : 'http';

export const withDefaultPort = <Request extends Pick<SmokeCheck, 'port' | 'scheme'>>(
  check: Request,
  defaultPort: PortAndScheme | null,
): (Request & PortAndScheme) | null => {
  const port = check.port ?? defaultPort?.port ?? null;
  const scheme = check.scheme ?? (check.port === null ? defaultPort?.scheme : undefined) ?? 'http';
  return port === null ? null : { ...check, port, scheme };
};

/**
 * Returns the user's HTTP checks with their ports filled in. Checks without a known port are dropped, and
 * `runSmokeTestsOnStable` reports them.
 */
export const planSmokeTests = (
  { smokeTests }: Pick<Spec, 'smokeTests'>,
  target: Target,
  cache: ObjectCache,
): readonly PlannedCheck[] => {
  const defaultPort = findDefaultHttpPort(target, cache);
  return smokeTests.map((check) => withDefaultPort(check, defaultPort)).filter((check) => check !== null);
};

interface SmokeTestInput {
  readonly spec: Pick<Spec, 'smokeTests'>;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock: Clock;
}

/**
 * Runs the HTTP checks against stable, so that a wrong path is found before the first write. The path may be new, so a
 * failure only warns.
 */
export const runSmokeTestsOnStable = async (
  { spec, cluster, workload, signal, clock }: SmokeTestInput,
  { target, smokeTests = [] }: Pick<Plan, 'target' | 'smokeTests'>,
  cache: ObjectCache,
  report: ReportFinding,
): Promise<void> => {
  if (smokeTests.length < spec.smokeTests.length) {
    const message = 'The check has no port. There is no Service, and the containers do not declare a port.';
    return report('check-no-port', { where: 'checks', message, advice: 'Set `port` next to `path`.' });
  }
  if (smokeTests.length === 0) return;
  const outcome = await runSmokeTests({ cluster, workload, clock }, { target, smokeTests }, 'stable', cache, signal);
  if (outcome.kind === 'passed') return;
  report('check-fails-on-stable', {
    where: 'checks',
    message:
      outcome.kind === 'failed'
        ? `A check also fails on stable: ${outcome.why}`
        : `The checks could not be run against stable: ${outcome.why}`,
    advice:
      'Ignore this if only the new version is expected to pass. Otherwise fix the check, or the canary will be rolled back.',
    rollbackRisk: { cause: 'check', isCertain: false },
  });
};
