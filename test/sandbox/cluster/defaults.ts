import type { Json, JsonObject, KubeObject } from './objects.ts';
import { cloneJson, isObject } from './objects.ts';

const fillMissingFields = (target: JsonObject, defaults: JsonObject): void => {
  for (const [key, value] of Object.entries(defaults)) target[key] ??= value;
};

const asObjectArray = (value: Json | undefined): JsonObject[] => (Array.isArray(value) ? value.filter(isObject) : []);

const getDefaultPullPolicy = (image: Json | undefined): string => {
  const text = typeof image === 'string' ? image : '';
  const tag = /:([^/:@]+)(@.*)?$/.exec(text)?.[1];
  return !text.includes('@') && (tag === undefined || tag === 'latest') ? 'Always' : 'IfNotPresent';
};

const applyProbeDefaults = (probe: Json | undefined): void => {
  if (!isObject(probe)) return;
  fillMissingFields(probe, { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 });
  if (isObject(probe['httpGet'])) fillMissingFields(probe['httpGet'], { scheme: 'HTTP', path: '/' });
};

const applyContainerDefaults = (container: JsonObject): void => {
  fillMissingFields(container, {
    resources: {},
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
    imagePullPolicy: getDefaultPullPolicy(container['image']),
  });
  for (const port of asObjectArray(container['ports'])) fillMissingFields(port, { protocol: 'TCP' });
  for (const probe of ['readinessProbe', 'livenessProbe', 'startupProbe']) applyProbeDefaults(container[probe]);
};

const applyPodSpecDefaults = (spec: JsonObject): void => {
  fillMissingFields(spec, {
    restartPolicy: 'Always',
    terminationGracePeriodSeconds: 30,
    dnsPolicy: 'ClusterFirst',
    securityContext: {},
    schedulerName: 'default-scheduler',
  });
  for (const field of ['containers', 'initContainers']) asObjectArray(spec[field]).forEach(applyContainerDefaults);
};

const applyPodTemplateDefaults = (template: Json | undefined): void => {
  // Helm charts render an empty `annotations:` key. The API server reads it as an empty map, and omits it.
  const metadata = isObject(template) ? template['metadata'] : null;
  if (isObject(metadata) && metadata['annotations'] === null) delete metadata['annotations'];
  if (isObject(template) && isObject(template['spec'])) applyPodSpecDefaults(template['spec']);
};

const applyPodDefaults = (object: KubeObject): void => {
  if (!isObject(object.spec)) return;
  applyPodSpecDefaults(object.spec);
  fillMissingFields(object.spec, { priority: 0, enableServiceLinks: true, preemptionPolicy: 'PreemptLowerPriority' });
  object.status ??= { phase: 'Pending', qosClass: 'BestEffort' };
};

const applyDeploymentDefaults = (object: KubeObject): void => {
  if (!isObject(object.spec)) return;
  const { spec } = object;
  fillMissingFields(spec, { replicas: 1, strategy: {}, revisionHistoryLimit: 10, progressDeadlineSeconds: 600 });
  const { strategy } = spec;
  if (isObject(strategy)) {
    fillMissingFields(strategy, { type: 'RollingUpdate' });
    if (strategy['type'] === 'RollingUpdate') fillMissingFields(strategy, { rollingUpdate: {} });
    if (isObject(strategy['rollingUpdate']))
      fillMissingFields(strategy['rollingUpdate'], { maxUnavailable: '25%', maxSurge: '25%' });
  }
  applyPodTemplateDefaults(spec['template']);
  object.status ??= {};
};

const applyJobDefaults = (object: KubeObject): void => {
  if (!isObject(object.spec)) return;
  fillMissingFields(object.spec, {
    parallelism: 1,
    completions: 1,
    backoffLimit: 6,
    completionMode: 'NonIndexed',
    suspend: false,
    podReplacementPolicy: 'TerminatingOrFailed',
  });
  applyPodTemplateDefaults(object.spec['template']);
  object.status ??= {};
};

/** Derives a stable cluster IP from a Service's name. Nothing listens on that address. */
const deriveClusterIp = (text: string): string => {
  let hash = 7;
  for (const letter of text) hash = (hash * 31 + letter.charCodeAt(0)) % 65_000;
  return `10.96.${Math.floor(hash / 254)}.${(hash % 254) + 1}`;
};

const applyServiceDefaults = (object: KubeObject): void => {
  if (!isObject(object.spec)) return;
  const { spec } = object;
  const ip = deriveClusterIp(`${object.metadata.namespace}/${object.metadata.name}`);
  fillMissingFields(spec, {
    clusterIP: ip,
    clusterIPs: [spec['clusterIP'] ?? ip],
    type: 'ClusterIP',
    sessionAffinity: 'None',
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    internalTrafficPolicy: 'Cluster',
  });
  for (const port of asObjectArray(spec['ports']))
    fillMissingFields(port, { protocol: 'TCP', targetPort: port['port'] ?? null });
  object.status ??= { loadBalancer: {} };
};

const applyBackendRefDefaults = (backend: JsonObject): void =>
  fillMissingFields(backend, { group: '', kind: 'Service', weight: 1 });

const applyGatewayRouteDefaults = (object: KubeObject): void => {
  if (!isObject(object.spec)) return;
  for (const parent of asObjectArray(object.spec['parentRefs']))
    fillMissingFields(parent, { group: 'gateway.networking.k8s.io', kind: 'Gateway' });
  if (object.kind === 'HTTPRoute')
    fillMissingFields(object.spec, { rules: [{ matches: [{ path: { type: 'PathPrefix', value: '/' } }] }] });
  for (const rule of asObjectArray(object.spec['rules'])) {
    if (object.kind === 'HTTPRoute')
      fillMissingFields(rule, { matches: [{ path: { type: 'PathPrefix', value: '/' } }] });
    for (const match of asObjectArray(rule['matches'])) {
      if (object.kind === 'HTTPRoute') fillMissingFields(match, { path: { type: 'PathPrefix', value: '/' } });
    }
    asObjectArray(rule['backendRefs']).forEach(applyBackendRefDefaults);
  }
};

const applyNamespaceDefaults = (object: KubeObject): void => {
  object.metadata.labels = { ...object.metadata.labels, 'kubernetes.io/metadata.name': object.metadata.name };
  object.spec ??= { finalizers: ['kubernetes'] };
  object.status ??= { phase: 'Active' };
};

const applyAutoscalerDefaults = (object: KubeObject): void => {
  if (isObject(object.spec)) fillMissingFields(object.spec, { minReplicas: 1 });
};

/** Applies Knative's defaults, as in pkg/apis/serving/v1/route_defaults.go of knative/serving. */
const applyKnativeServiceDefaults = (object: KubeObject): void => {
  if (!isObject(object.spec)) return;
  fillMissingFields(object.spec, { traffic: [{ latestRevision: true, percent: 100 }] });
  for (const entry of asObjectArray(object.spec['traffic']))
    fillMissingFields(entry, { latestRevision: entry['revisionName'] === undefined, percent: 0 });
};

const DEFAULTERS_BY_KIND: Readonly<Record<string, (object: KubeObject) => void>> = {
  'Service serving.knative.dev/v1': applyKnativeServiceDefaults,
  Namespace: applyNamespaceDefaults,
  Deployment: applyDeploymentDefaults,
  HorizontalPodAutoscaler: applyAutoscalerDefaults,
  Job: applyJobDefaults,
  ReplicaSet: (object) => {
    if (isObject(object.spec)) applyPodTemplateDefaults(object.spec['template']);
  },
  Pod: applyPodDefaults,
  Service: applyServiceDefaults,
  HTTPRoute: applyGatewayRouteDefaults,
  GRPCRoute: applyGatewayRouteDefaults,
};

/**
 * Returns a copy of the object with the API server's defaults filled in. Only the defaults that a client reads are
 * simulated.
 */
export const withServerDefaults = (object: KubeObject): KubeObject => {
  const defaulted = cloneJson(object);
  const versionedKind = `${defaulted.kind} ${defaulted.apiVersion}`;
  DEFAULTERS_BY_KIND[versionedKind in DEFAULTERS_BY_KIND ? versionedKind : defaulted.kind]?.(defaulted);
  return defaulted;
};
