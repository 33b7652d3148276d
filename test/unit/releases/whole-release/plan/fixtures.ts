import { type Finding, reportTo } from '../../../../../src/base/findings/finding.ts';
import { RELEASE_RECORD_ANNOTATION } from '../../../../../src/base/kube/last-release.ts';
import type { KubeObject } from '../../../../../src/base/kube/objects.ts';
import type { ObjectRef } from '../../../../../src/base/kube/refs.ts';
import { buildCreateRequest, buildMergePatchRequest } from '../../../../../src/releases/whole-release/objects/apply.ts';
import type { PlannedObject } from '../../../../../src/releases/whole-release/plan/compare.ts';
import type { PlanningContext } from '../../../../../src/releases/whole-release/plan/planning.ts';
import type { ResultOrFindings } from '../../../../../src/releases/whole-release/source/manifests.ts';
import { createFakeCluster } from '../../../../fakes/cluster.ts';

const API_VERSIONS: Readonly<Record<string, string>> = {
  Deployment: 'apps/v1',
  StatefulSet: 'apps/v1',
  Job: 'batch/v1',
  HorizontalPodAutoscaler: 'autoscaling/v2',
  ScaledObject: 'keda.sh/v1alpha1',
  Ingress: 'networking.k8s.io/v1',
  NetworkPolicy: 'networking.k8s.io/v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
  Database: 'example.com/v1',
};

/** An id is `KIND/NAME` in the namespace `shop`, or `KIND/NAME/NAMESPACE`. */
export const toRef = (id: string): ObjectRef => {
  const [kind = '', name = '', namespace = 'shop'] = id.split('/');
  const plural = kind === 'Ingress' ? 'ingresses' : `${kind.toLowerCase()}s`;
  return { apiVersion: API_VERSIONS[kind] ?? 'v1', kind, plural, namespace, name };
};

export const toId = ({ kind, name, namespace }: ObjectRef): string =>
  namespace === 'shop' ? `${kind}/${name}` : `${kind}/${name}/${namespace}`;

export const refOf = ({ kind, metadata }: KubeObject): ObjectRef =>
  toRef(`${kind}/${metadata.name}/${metadata.namespace}`);

export const object = (id: string, fields: object = {}, metadata: object = {}): KubeObject => {
  const { apiVersion, kind, name, namespace } = toRef(id);
  return { apiVersion, kind, metadata: { name, namespace, ...metadata }, ...fields };
};

export const withMetadata = (base: KubeObject, metadata: object): KubeObject => ({
  ...base,
  metadata: { ...base.metadata, ...metadata },
});

/** The pods have the label `app: NAME`. Their second container reads the ConfigMaps in `reads`. */
export const workload = (
  id: string,
  { image = 'shop:1', reads = [] as string[], replicas = 2 as number | null } = {},
): KubeObject => {
  const labels = { app: toRef(id).name };
  const containers = [
    { name: labels.app, image, ports: [{ containerPort: 8080 }] },
    { name: 'proxy', image: 'envoy:1', envFrom: reads.map((name) => ({ configMapRef: { name } })) },
  ];
  const template = { metadata: { labels }, spec: { containers } };
  return object(id, { spec: { ...(replicas !== null && { replicas }), selector: { matchLabels: labels }, template } });
};

export const service = (name: string, app = name, ports = [80]): KubeObject =>
  object(`Service/${name}`, { spec: { selector: { app }, ports: ports.map((port) => ({ port, targetPort: 8080 })) } });

export const withRecord = (base: KubeObject, fields: object): KubeObject => {
  const record = { via: 'apply', digest: 'old', changes: [], migrations: [], ...fields };
  return withMetadata(base, { annotations: { [RELEASE_RECORD_ANNOTATION]: JSON.stringify(record) } });
};

export const changed = (live: KubeObject | null, afterRelease: KubeObject): PlannedObject => {
  const ref = refOf(afterRelease);
  const request =
    live === null ? buildCreateRequest(ref, afterRelease) : buildMergePatchRequest(ref, live, afterRelease, false);
  return { ref, live, desired: afterRelease, afterRelease, request };
};
export const created = (next: KubeObject): PlannedObject => changed(null, next);
export const unchanged = (live: KubeObject): PlannedObject => changed(live, live);

/** Sets up the planning of a release of the Deployment `web`, in a cluster that has `objects`. */
export const setUp = (objects: readonly KubeObject[], spec: object = {}, wholeRelease: object = {}) => {
  const cluster = createFakeCluster({ objects });
  const deployments = objects.filter(({ kind }) => kind === 'Deployment');
  const defaults = { command: 'run', deployment: 'web', route: null, service: null, policy: {} };
  const planning = {
    wholeRelease: { cluster, ...wholeRelease },
    spec: { ...defaults, clusterOptions: { allow: [] }, ...spec },
    namespace: 'shop',
    rolloutId: 'R1',
    stable: deployments.find(({ metadata }) => metadata.name === 'web') ?? null,
    deployments,
    services: objects.filter(({ kind }) => kind === 'Service'),
    signal: new AbortController().signal,
  } as unknown as PlanningContext;
  const findings: Finding[] = [];
  return { cluster, planning, findings, report: reportTo(findings) };
};

export const unwrap = <T>(result: ResultOrFindings<T>): T => {
  if (!result.ok) throw new Error(JSON.stringify(result.problem));
  return result.value;
};
