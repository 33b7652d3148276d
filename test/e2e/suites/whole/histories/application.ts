// Builds the objects of the application that the histories release, as a team would write them.
import { buildImageRef } from '../../../harness/objects.ts';

type TextMap = Readonly<Record<string, string>>;

/** The properties of the application that no release changes. */
export interface AppLayout {
  /** The Deployments that get a canary. */
  readonly services: readonly string[];
  /** If false, the routes of the services were created separately. */
  readonly hasRoutesInFiles: boolean;
  /** If true, the ServiceAccount, its Role, the worker's ConfigMap and `token` are Helm hooks, beside a migration Job. */
  readonly hasHooks: boolean;
  /** Further flags in the `helm` input. */
  readonly helmFlags?: readonly string[];
}

/** These mistakes in the files fail every request to `web`. */
export const PATH_FAULTS = [
  'selector',
  'port-name',
  'target-port',
  'service-port',
  'route-backend',
  'route-port',
] as const;

/** Each of these leaves `web` in a state in which no canary can be placed. A stuck version has a tag that crashes. */
export const FAULTS = [...PATH_FAULTS, 'recreate', 'zero-replicas', 'stuck'] as const;

export type Fault = (typeof FAULTS)[number];

/** The content of the files at one commit. An object whose field is null, false or 0 is not in the files. */
export interface AppVersion {
  /** The tag of `web`, the worker and the CronJob, which share an image. */
  readonly tag: string;
  readonly apiTag: string;
  /** A value in the ConfigMap `state`, which no pod reads. It makes every release change something. */
  readonly commit: string;
  readonly replicas: number | null;
  readonly env: TextMap;
  readonly labels: TextMap;
  /** The API server normalises these quantities. */
  readonly requests: TextMap;
  readonly tolerations: readonly string[];
  readonly hasDebugPort: boolean;
  /** The API server fills in a default for null. */
  readonly historyLimit: number | null;
  readonly settings: TextMap;
  readonly flags: TextMap | null;
  readonly keys: TextMap;
  readonly token: string | null;
  readonly workerQueue: string;
  readonly schedule: string;
  readonly readable: readonly string[];
  readonly openPorts: readonly number[];
  /** Adds a Role that reads Secrets, its binding, and a NetworkPolicy that allows everything. */
  readonly hasWideAccess: boolean;
  /** The name of the Deployment and Service behind the route `search`. */
  readonly search: string | null;
  /** The size of the claim `media`, which the Deployment `gallery` mounts. */
  readonly mediaGi: number;
  readonly databaseReplicas: number;
  /** The size of a custom resource. */
  readonly topicPartitions: number;
  readonly fault?: Fault;
}

export const PLAIN_VERSION: AppVersion = {
  ...{ tag: 'v0', apiTag: 'v0', commit: 'c0', replicas: 1, env: {}, labels: {}, requests: {}, tolerations: [] },
  ...{ hasDebugPort: false, historyLimit: null, settings: { SIZE: 's0' }, flags: null, keys: { MAIL: 'made-up-0' } },
  ...{ token: null, workerQueue: 'q0', schedule: '0 3 29 2 *', readable: ['pods'], openPorts: [8080] },
  ...{ hasWideAccess: false, search: null, mediaGi: 0, databaseReplicas: 0, topicPartitions: 0 },
};

export const PRUNE_SELECTOR = 'part-of=shop';
export const STORAGE_CLASS = 'histories';
export const TOPIC_GROUP = 'histories.example';
export const MAX_DATABASE_REPLICAS = 3;

const RBAC_GROUP = 'rbac.authorization.k8s.io';
const QUICK_POD_ANNOTATIONS = { 'farm/start-delay': '10ms', 'farm/stop-delay': '10ms', 'farm/metrics': 'false' };
const HTTP_PORT = { name: 'http', containerPort: 8080 };

export const buildShopImage = (tag: string): string => buildImageRef('shop', tag);

const buildObject = (apiVersion: string, kind: string, name: string, content: object, metadata = {}): object => ({
  apiVersion,
  kind,
  metadata: { name, labels: { 'part-of': 'shop' }, ...metadata },
  ...content,
});

const buildPodTemplate = (name: string, image: string, container: object = {}, pod: object = {}): object => ({
  metadata: { labels: { app: name }, annotations: QUICK_POD_ANNOTATIONS },
  spec: { ...pod, containers: [{ name: 'app', image, ...container }] },
});

const buildDeployment = (name: string, template: object, spec: object = {}, metadata = {}): object =>
  buildObject(
    'apps/v1',
    'Deployment',
    name,
    { spec: { ...spec, selector: { matchLabels: { app: name } }, template } },
    metadata,
  );

const WRONG_PORTS: Partial<Record<Fault, object>> = {
  'port-name': { targetPort: 'htp' },
  'target-port': { targetPort: 8081 },
  'service-port': { port: 81 },
};

const buildService = (name: string, fault?: Fault): object =>
  buildObject('v1', 'Service', name, {
    spec: {
      selector: { app: name, ...(fault === 'selector' && { tier: 'http' }) },
      ports: [{ name: 'http', port: 80, targetPort: 8080, ...(fault && WRONG_PORTS[fault]) }],
    },
  });

const buildConfigMap = (name: string, data: TextMap, metadata = {}): object =>
  buildObject('v1', 'ConfigMap', name, { data }, metadata);

const readConfigMap = (name: string): object => ({ configMapRef: { name } });
const readSecret = (name: string): object => ({ secretRef: { name } });

const buildServingContainer = (envFrom: readonly object[]): object => ({
  ports: [HTTP_PORT],
  readinessProbe: { httpGet: { path: '/', port: 'http' } },
  envFrom,
});

export const buildRouteHost = (name: string, namespace: string): string => `${name}.${namespace}.example`;

export const buildRoute = (name: string, namespace: string, service = name, port = 80): object =>
  buildObject('gateway.networking.k8s.io/v1', 'HTTPRoute', name, {
    spec: {
      parentRefs: [{ name: 'canary-gateway', namespace: 'default' }],
      hostnames: [buildRouteHost(name, namespace)],
      rules: [{ backendRefs: [{ name: service, port }] }],
    },
  });

/** Builds another team's Deployment, which reads a ConfigMap of this application. */
export const buildForeignReader = (configMap: string): object =>
  buildDeployment(
    'reports',
    buildPodTemplate('reports', buildImageRef('reports', '1'), { envFrom: [readConfigMap(configMap)] }),
    {},
    { labels: {} },
  );

const buildWebDeployment = (version: AppVersion): object => {
  const envFrom = [readConfigMap('settings'), readSecret('keys')];
  if (version.flags !== null) envFrom.push(readConfigMap('flags'));
  if (version.token !== null) envFrom.push(readSecret('token'));
  const container = {
    ...buildServingContainer(envFrom),
    ports: version.hasDebugPort ? [HTTP_PORT, { name: 'debug', containerPort: 6060 }] : [HTTP_PORT],
    env: Object.entries({ PORT: '8080', ...version.env }).map(([name, value]) => ({ name, value })),
    ...(Object.keys(version.requests).length > 0 && { resources: { requests: version.requests } }),
  };
  const tolerations = version.tolerations.map((key) => ({ key, operator: 'Exists' }));
  // Server-side apply cannot switch to `Recreate` unless the files own `rollingUpdate`.
  const strategy =
    version.fault === 'recreate'
      ? { type: 'Recreate' }
      : { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } };
  const pod = { serviceAccountName: 'web', ...(tolerations.length > 0 && { tolerations }) };
  return buildDeployment(
    'web',
    buildPodTemplate('web', buildShopImage(version.tag), container, pod),
    {
      strategy,
      replicas: version.fault === 'zero-replicas' ? 0 : (version.replicas ?? undefined),
      revisionHistoryLimit: version.historyLimit ?? undefined,
    },
    { labels: { 'part-of': 'shop', ...version.labels } },
  );
};

const buildBackgroundObjects = ({ tag, workerQueue, schedule }: AppVersion, hook: object): readonly object[] => {
  const image = buildShopImage(tag);
  const envFrom = [readConfigMap('settings'), readConfigMap('worker')];
  const jobTemplate = { spec: { template: buildPodTemplate('nightly', image, {}, { restartPolicy: 'Never' }) } };
  return [
    buildConfigMap('worker', { QUEUE: workerQueue }, hook),
    buildDeployment('worker', buildPodTemplate('worker', image, { envFrom }), { replicas: 1 }),
    buildObject('batch/v1', 'CronJob', 'nightly', { spec: { schedule, jobTemplate } }),
  ];
};

const buildConfigObjects = ({ commit, settings, flags, keys, token }: AppVersion, hook: object): readonly object[] => {
  const data = Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, btoa(value)]));
  const objects = [
    buildConfigMap('settings', settings),
    buildConfigMap('state', { commit }),
    buildObject('v1', 'Secret', 'keys', { data }),
  ];
  if (flags !== null) objects.push(buildConfigMap('flags', flags));
  if (token !== null) objects.push(buildObject('v1', 'Secret', 'token', { stringData: { TOKEN: token } }, hook));
  return objects;
};

const buildAccessObjects = (version: AppVersion, namespace: string, hook: object): readonly object[] => {
  const buildGrant = (name: string, resources: readonly string[], metadata = {}): readonly object[] => {
    const rules = [{ apiGroups: [''], resources, verbs: ['get'] }];
    const roleRef = { apiGroup: RBAC_GROUP, kind: 'Role', name };
    const subjects = [{ kind: 'ServiceAccount', name: 'web', namespace }];
    return [
      buildObject(`${RBAC_GROUP}/v1`, 'Role', name, { rules }, metadata),
      buildObject(`${RBAC_GROUP}/v1`, 'RoleBinding', name, { roleRef, subjects }, metadata),
    ];
  };
  const buildPolicy = (name: string, rule: object): object =>
    buildObject('networking.k8s.io/v1', 'NetworkPolicy', name, { spec: { podSelector: {}, ingress: [rule] } });
  const objects = [
    buildObject('v1', 'ServiceAccount', 'web', {}, hook),
    ...buildGrant('reader', version.readable, hook),
    buildPolicy('isolation', { ports: version.openPorts.map((port) => ({ port })) }),
  ];
  if (version.hasWideAccess) objects.push(...buildGrant('read-secrets', ['secrets']), buildPolicy('allow-all', {}));
  return objects;
};

const buildClaimSpec = (gibibytes: number): object => ({
  storageClassName: STORAGE_CLASS,
  accessModes: ['ReadWriteMany'],
  resources: { requests: { storage: `${gibibytes}Gi` } },
});

const buildGalleryObjects = (mediaGi: number): readonly object[] => {
  const container = { envFrom: [readConfigMap('gallery')], volumeMounts: [{ name: 'media', mountPath: '/media' }] };
  const pod = { volumes: [{ name: 'media', persistentVolumeClaim: { claimName: 'media' } }] };
  return [
    buildObject('v1', 'PersistentVolumeClaim', 'media', { spec: buildClaimSpec(mediaGi) }),
    buildConfigMap('gallery', { FORMAT: 'webp' }),
    buildDeployment('gallery', buildPodTemplate('gallery', buildImageRef('gallery', '1'), container, pod)),
  ];
};

const buildDatabaseObjects = (replicas: number): readonly object[] => [
  buildObject('v1', 'Secret', 'db', { stringData: { PASSWORD: 'made-up-4711x' } }),
  buildService('db'),
  buildObject('apps/v1', 'StatefulSet', 'db', {
    spec: {
      ...{ replicas, serviceName: 'db', podManagementPolicy: 'Parallel', selector: { matchLabels: { app: 'db' } } },
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
      template: buildPodTemplate('db', buildImageRef('postgres', '17'), { envFrom: [readSecret('db')] }),
      volumeClaimTemplates: [
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec: buildClaimSpec(1) },
      ],
    },
  }),
];

const buildMigrationHook = (tag: string): object => {
  const template = buildPodTemplate(
    'migrate',
    buildImageRef('migrate', '1'),
    { args: [tag] },
    { restartPolicy: 'Never' },
  );
  const metadata = { annotations: { 'helm.sh/hook': 'pre-upgrade' } };
  return buildObject('batch/v1', 'Job', 'migrate', { spec: { template } }, metadata);
};

export const buildApplicationObjects = (
  layout: AppLayout,
  version: AppVersion,
  namespace: string,
): readonly object[] => {
  const { search, mediaGi, databaseReplicas, topicPartitions, fault } = version;
  const hookAnnotations = { 'helm.sh/hook': 'pre-install,pre-upgrade', 'helm.sh/hook-weight': '-5' };
  const hook = layout.hasHooks ? { annotations: hookAnnotations } : {};
  const buildServer = (name: string, tag: string, envFrom: readonly object[]): readonly object[] => [
    buildDeployment(name, buildPodTemplate(name, buildImageRef(name, tag), buildServingContainer(envFrom))),
    buildService(name),
  ];
  const objects = [
    ...buildConfigObjects(version, hook),
    ...buildAccessObjects(version, namespace, hook),
    buildWebDeployment(version),
    buildService('web', fault),
    ...buildBackgroundObjects(version, hook),
  ];
  if (layout.services.includes('api')) objects.push(...buildServer('api', version.apiTag, [readSecret('keys')]));
  if (layout.hasRoutesInFiles)
    objects.push(
      buildRoute('web', namespace, fault === 'route-backend' ? 'wbe' : 'web', fault === 'route-port' ? 81 : 80),
      ...layout.services.slice(1).map((name) => buildRoute(name, namespace)),
    );
  if (layout.hasHooks) objects.push(buildMigrationHook(version.tag));
  if (search !== null)
    objects.push(
      buildConfigMap(search, { INDEX: search }),
      ...buildServer(search, '1', [readConfigMap(search)]),
      buildRoute('search', namespace, search),
    );
  if (mediaGi > 0) objects.push(...buildGalleryObjects(mediaGi));
  if (databaseReplicas > 0) objects.push(...buildDatabaseObjects(databaseReplicas));
  if (topicPartitions > 0)
    objects.push(buildObject(`${TOPIC_GROUP}/v1`, 'Topic', 'orders', { spec: { partitions: topicPartitions } }));
  return objects;
};
