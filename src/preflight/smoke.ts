// Plans the HTTP checks in `checks`, and tries them on stable.

import { type Finding, finding } from '../findings/finding.ts';
import { predictingRollback } from '../findings/rollback-risk.ts';
import { asKind, type PodTemplate, type ServicePort } from '../kube/objects/built-in.ts';
import { CHECK_JOB_PERMISSION } from '../kube/objects/check-job.ts';
import {
  DEPLOYMENT,
  type ObjectCache,
  objectIn,
  objectRef,
  type Permission,
  SERVICE,
} from '../kube/objects/objects.ts';
import type { Clock } from '../ports/clock.ts';
import type { Cluster } from '../ports/cluster.ts';
import type { Workload } from '../ports/workload.ts';
import type { SmokeCheck } from '../rollout/model/checks.ts';
import type { Plan, PlannedCheck, Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { askPods } from '../rollout/reconciler/smoke.ts';

const PERMISSION: Permission = {
  group: '',
  resource: 'pods/proxy',
  verbs: ['get'],
  why: 'send the HTTP requests in `checks` to the canary',
};

export const smokePermissions = ({ smoke, jobs = [] }: Pick<Spec, 'smoke' | 'jobs'>): readonly Permission[] => [
  ...(smoke.length === 0 ? [] : [PERMISSION]),
  ...(jobs.length === 0 ? [] : [CHECK_JOB_PERMISSION]),
];

interface Place {
  readonly port: string;
  readonly scheme: PlannedCheck['scheme'];
}

/** Ports of these names have what browsers and curl ask for. */
const OF_USERS = /^(?:https?|web)(?:-|$)/;

/** Where users are served: by the Service's port for them, or its first; without a Service by the first of the containers'. */
export const placeOf = (
  { namespace, service, deployment, template, succeeds }: Target,
  cache: ObjectCache,
): Place | null => {
  const stable = objectIn(cache, objectRef(DEPLOYMENT, namespace, deployment));
  // A released template has been through the API server.
  const pods =
    ((template ?? succeeds?.released) as PodTemplate | undefined) ??
    (stable && asKind('Deployment', stable).spec?.template);
  const object = service === null ? null : objectIn(cache, objectRef(SERVICE, namespace, service));
  const ports = (object && asKind('Service', object).spec?.ports) ?? [];
  const served = ports.find(({ name = '' }) => OF_USERS.test(name)) ?? ports[0];
  if (served !== undefined) return { port: String(served.targetPort ?? served.port), scheme: schemeOf(served) };
  const [declared] = pods?.spec?.containers.flatMap(({ ports: own = [] }) => own) ?? [];
  return declared === undefined ? null : { port: String(declared.containerPort), scheme: schemeOf(declared) };
};

/** https://kubernetes.io/docs/concepts/services-networking/service/#application-protocol */
const schemeOf = ({ name = '', appProtocol }: Pick<ServicePort, 'name' | 'appProtocol'>): PlannedCheck['scheme'] =>
  appProtocol === 'https' || /^https(?:-|$)/.test(name) ? 'https' : 'http';

export const withPort = <Request extends Pick<SmokeCheck, 'port' | 'scheme'>>(
  check: Request,
  place: Place | null,
): (Request & Place) | null => {
  const port = check.port ?? place?.port ?? null;
  const scheme = check.scheme ?? (check.port === null ? place?.scheme : undefined) ?? 'http';
  return port === null ? null : { ...check, port, scheme };
};

/** The user's checks with the ports that they ask. Those that no port is known for are reported by `tryChecks`. */
export const plannedChecks = (
  { smoke }: Pick<Spec, 'smoke'>,
  target: Target,
  cache: ObjectCache,
): readonly PlannedCheck[] => {
  const place = placeOf(target, cache);
  return smoke.map((check) => withPort(check, place)).filter((check) => check !== null);
};

interface Input {
  readonly spec: Pick<Spec, 'smoke'>;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly signal: AbortSignal;
  readonly clock: Clock;
}

/**
 * Runs the HTTP checks against stable, so that a wrong path is found before the first write. The path may be new, so a
 * failure only warns.
 */
export const tryChecks = async (
  { spec, cluster, workload, signal, clock }: Input,
  { target, smoke = [] }: Pick<Plan, 'target' | 'smoke'>,
  cache: ObjectCache,
): Promise<readonly Finding[]> => {
  if (smoke.length < spec.smoke.length)
    return [
      finding(
        'check-no-port',
        'checks',
        'The check has no port. There is no Service, and the containers do not declare a port.',
        'Set `port` next to `path`.',
      ),
    ];
  if (smoke.length === 0) return [];
  const outcome = await askPods({ cluster, workload, clock }, { target, smoke }, 'stable', cache, signal);
  if (outcome.kind === 'passed') return [];
  const found = finding(
    'check-fails-on-stable',
    'checks',
    outcome.kind === 'failed'
      ? `A check also fails on stable: ${outcome.why}`
      : `The checks could not be run against stable: ${outcome.why}`,
    'Ignore this if only the new version is expected to pass. Otherwise fix the check, or the canary will be rolled back.',
  );
  return [predictingRollback(found, 'check')];
};
