// Reads the new version from a manifest, and reports the ports and fields that its pod template drops.
import { type Finding, finding } from '../../../findings/finding.ts';
import { addAt, jsonPatch, testOf } from '../../../kube/objects/json-patch.ts';
import { writtenTemplate } from '../../../kube/objects/manifest.ts';
import {
  DEPLOYMENT,
  type KubeObject,
  type ObjectCache,
  objectRef,
  type Request,
} from '../../../kube/objects/objects.ts';
import { HOMES } from '../../../kube/objects/pod-fields.ts';
import { withRestartMarkersOf } from '../../../kube/objects/restarts.ts';
import { writtenPaths } from '../../../kube/objects/written-paths.ts';
import type { RequestedVersion, Workload, WorkloadRequest } from '../../../ports/workload.ts';
import type { FilePlace, Manifest } from '../../../rollout/model/spec.ts';
import { someOf } from '../../../util/nearest.ts';
import { canonical, type Fields, fieldsOf } from '../../../util/shape.ts';
import type { Json } from '../../../util/units.ts';
import { type Discovery, discoveryOf } from '../read/discovery.ts';
import { getsTraffic, portsLost } from '../read/ports.ts';
import { selects } from '../read/selectors.ts';
import { type Deployment, items, plain, texts, toJson, without } from '../read/shape.ts';

const getDeploymentPodSpec = ({ template }: Deployment): Fields => fieldsOf(template['spec']);

/**
 * Reports ports and fields that stable's pods have and the new pod template lacks. `routedService` is the Service whose
 * traffic is split.
 */
export const lostFindings = (
  discovery: Discovery,
  stable: Deployment,
  releasedStable: Deployment,
  routedService: KubeObject | null,
): readonly Finding[] => [
  ...discovery.services
    .filter((service) => selects(service, stable.labels))
    .flatMap((service) =>
      checkServicePortsDeclared(
        service,
        getDeploymentPodSpec(stable),
        getDeploymentPodSpec(releasedStable),
        service === routedService,
      ),
    ),
  ...checkManifestDropsFields(discovery, getDeploymentPodSpec(stable), getDeploymentPodSpec(releasedStable)),
];

const checkServicePortsDeclared = (
  service: KubeObject,
  currentPodSpec: Fields,
  newPodSpec: Fields,
  isRouted: boolean,
): readonly Finding[] => {
  const removedPorts = portsLost(service, currentPodSpec, newPodSpec);
  if (removedPorts.length === 0) return [];
  const where = `Service ${service.metadata.namespace}/${service.metadata.name}`;
  const message = `${where} targets port ${plain(someOf(removedPorts))}, which the new version does not declare.`;
  const advice = 'Set `targetPort` to a port name that both versions have. The port number can then differ.';
  return [
    finding('service-port-lost', where, message, advice, {
      severity: isRouted && !getsTraffic(service, newPodSpec) ? 'error' : 'warning',
    }),
  ];
};

const listRemovedKeys = (current: Fields, updated: Fields): readonly string[] =>
  Object.keys(current).filter((key) => !Object.hasOwn(updated, key));

const indexByName = (list: unknown): Fields =>
  Object.fromEntries(items(list).map((entry) => [String(entry['name']), entry]));

/** An empty `env` value counts as missing, because `envsubst` leaves one where its variable is not set. */
const indexNonEmptyEnvVars = (env: unknown): Fields =>
  indexByName(items(env).filter(({ value, valueFrom }) => value || valueFrom));

/**
 * `kubectl apply` keeps fields that other tools added to a pod template, but a released manifest replaces the template.
 * Only paths are reported, because values may be secrets.
 */
const checkManifestDropsFields = (
  { request: { version } }: Discovery,
  currentPodSpec: Fields,
  newPodSpec: Fields,
): readonly Finding[] => {
  // The comparison needs the template from the API server's dry run. Without it, every defaulted field would look
  // missing.
  if (version.kind !== 'manifest' || version.template === null) return [];
  const containers = indexByName(newPodSpec['containers']);
  const containerPaths = Object.entries(indexByName(currentPodSpec['containers'])).flatMap(([name, container]) => {
    if (!Object.hasOwn(containers, name)) return [`containers[${name}]`];
    const [before, after] = [fieldsOf(container), fieldsOf(containers[name])];
    const variables = listRemovedKeys(indexNonEmptyEnvVars(before['env']), indexNonEmptyEnvVars(after['env'])).map(
      (variable) => `env[${variable}]`,
    );
    return [...listRemovedKeys(before, { ...after, env: [] }), ...variables].map(
      (path) => `containers[${name}].${path}`,
    );
  });
  const paths = [...listRemovedKeys(currentPodSpec, newPodSpec), ...containerPaths];
  if (paths.length === 0) return [];
  const message = `The manifest omits settings that the running pods have: ${plain(someOf(paths))}.`;
  const advice =
    'If another tool or `kubectl set` added them and the new version needs them, add them to the manifest.';
  return [finding('manifest-drops-fields', version.manifest.file, message, advice)];
};

type ManifestWrite = ReturnType<Workload['offer']>;

export type ManifestVersion = Extract<RequestedVersion, { readonly kind: 'manifest' }>;

const MAX_LISTED_PATHS = 10;

const formatManifestPosition = ({ file }: Manifest, { line, column }: FilePlace): string => `${file}:${line}:${column}`;

const checkManifestNamespace = (
  manifest: Manifest,
  { namespace, deployment }: Pick<WorkloadRequest, 'namespace' | 'deployment'>,
): readonly Finding[] => {
  if (manifest.namespace === null || manifest.namespace === namespace) return [];
  const message = `The manifest puts Deployment ${deployment} in namespace ${manifest.namespace}, but the release targets ${namespace}.`;
  const advice = `Set \`namespace: ${manifest.namespace}\`, or change the manifest.`;
  return [
    finding(
      'manifest-namespace-mismatch',
      formatManifestPosition(manifest, manifest.places.namespace),
      message,
      advice,
    ),
  ];
};

const formatMatchLabels = (selector: unknown): string =>
  Object.entries(texts(fieldsOf(selector)['matchLabels']))
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');

/** The API server omits an empty `matchLabels` or `matchExpressions`, so missing and empty are treated as equal. */
const toCanonicalSelector = (spec: unknown): string => {
  const { matchLabels, matchExpressions } = fieldsOf(fieldsOf(spec)['selector']);
  return canonical([matchLabels ?? {}, matchExpressions ?? []]);
};

const checkManifestSelectorUnchanged = (manifest: Manifest, stable: Deployment): readonly Finding[] => {
  const [liveSpec, manifestSpec] = [stable.object['spec'], manifest.deployment['spec']];
  if (toCanonicalSelector(liveSpec) === toCanonicalSelector(manifestSpec)) return [];
  const [liveSelector, manifestSelector] = [fieldsOf(liveSpec)['selector'], fieldsOf(manifestSpec)['selector']].map(
    formatMatchLabels,
  );
  const message = `The selector of Deployment ${stable.name} is ${liveSelector} in the cluster and ${manifestSelector} in the manifest, but selectors are immutable.`;
  const advice = 'Use the existing selector, or release under a different name.';
  return [
    finding('manifest-selector-changed', formatManifestPosition(manifest, manifest.places.selector), message, advice),
  ];
};

const UNCOMPARED_SPEC_FIELDS = new Set(['selector', 'template', ...HOMES.flatMap(([, keys]) => keys)]);

/**
 * A pod field placed directly under the Deployment's `spec` is not an error. The pod template is valid without it, and
 * may have been released that way for a long time.
 */
const checkMisplacedPodFields = ({ file, places, deployment }: Manifest): readonly Finding[] =>
  HOMES.flatMap(([parentPath, keys]) =>
    keys
      .filter((key) => fieldsOf(deployment['spec'])[key] != null)
      .map((key) =>
        finding(
          'manifest-misplaced-field',
          `${file}:${places.deployment.line}`,
          `\`spec.${key}\` is not a field of a ${String(deployment['kind'])}, so it does not reach the pods.`,
          `Move it under \`${parentPath}\`.`,
        ),
      ),
  );

/**
 * These labels change with every release of a Helm chart, and do not affect behaviour:
 * https://helm.sh/docs/chart_best_practices/labels/
 */
const CHART_VERSION_LABELS = new Set(['helm.sh/chart', 'chart', 'app.kubernetes.io/version']);

/** Only the manifest's pod template is released, so its other differences from the cluster are reported. */
const checkUnreleasedManifestFields = (manifest: Manifest, stable: Deployment): readonly Finding[] => {
  const { labels, annotations } = fieldsOf(manifest.deployment['metadata']);
  const spec = without(fieldsOf(manifest.deployment['spec']), UNCOMPARED_SPEC_FIELDS);
  const metadata = { labels: labels == null ? labels : without(fieldsOf(labels), CHART_VERSION_LABELS), annotations };
  const paths = [
    ...writtenPaths(stable.object.metadata, metadata, 'metadata'),
    ...writtenPaths(stable.object['spec'], spec, 'spec'),
  ];
  const switchesToRecreate = fieldsOf(spec['strategy'])['type'] === 'Recreate' && paths.includes('spec.strategy.type');
  if (paths.length === 0) return [];
  const overflowText = paths.length > MAX_LISTED_PATHS ? `, and ${paths.length - MAX_LISTED_PATHS} more` : '';
  const message = `Only the pod template of ${String(manifest.deployment['kind'])} ${stable.name} is released. These fields differ from the cluster and are not applied: ${paths.slice(0, MAX_LISTED_PATHS).join(', ')}${overflowText}.`;
  const advice = switchesToRecreate
    ? 'Remove the Recreate strategy from the file before you apply it, or the next release will be rejected.'
    : 'Apply them in your own deploy step, after promotion. The file also contains the new pod template.';
  return [
    finding('manifest-unreleased-fields', `${manifest.file}:${manifest.places.deployment.line}`, message, advice),
  ];
};

/** Reports manifest fields that conflict with the live Deployment, or that the release does not apply. */
export const manifestFindings = (manifest: Manifest, live: Deployment, namespace: string): readonly Finding[] => [
  ...checkManifestNamespace(manifest, { namespace, deployment: live.name }),
  ...checkManifestSelectorUnchanged(manifest, live),
  ...checkMisplacedPodFields(manifest),
  ...checkUnreleasedManifestFields(manifest, live),
];

/**
 * Manifests do not contain restart markers. Unless stable's are copied in, an unchanged manifest would be released
 * again after every restart.
 */
export const withRestart = (template: Fields, stable: Deployment): Fields =>
  withRestartMarkersOf(template, stable.template);

const buildDeploymentCreateRequest = (manifest: Manifest, { namespace, deployment }: WorkloadRequest): Request => {
  const { status: _status, ...rest } = manifest.deployment;
  const metadata = { ...fieldsOf(rest['metadata']), name: deployment, namespace };
  return {
    verb: 'create',
    ref: objectRef(DEPLOYMENT, namespace, deployment),
    contentType: 'application/json',
    body: toJson({ ...rest, metadata }),
  };
};

const checkManifestHasReplicas = (manifest: Manifest): readonly Finding[] => {
  if (fieldsOf(manifest.deployment['spec'])['replicas'] !== 0) return [];
  const where = formatManifestPosition(manifest, manifest.places.deployment);
  return [
    finding('manifest-zero-replicas', where, 'With `replicas: 0`, no pods would run.', 'Set `replicas` to 1 or more.'),
  ];
};

/**
 * Builds the patch that replaces stable's pod template with the manifest's, or the create request if the Deployment
 * does not exist. Also reports manifest fields that conflict with the cluster or are not released.
 */
export const offer = (cache: ObjectCache, request: WorkloadRequest): ManifestWrite => {
  const { version } = request;
  if (version.kind !== 'manifest') return { write: null, findings: [] };
  const { manifest } = version;
  const { stable } = discoveryOf(cache, request);
  const namespaceProblems = checkManifestNamespace(manifest, request);
  if (stable === null)
    return {
      write: buildDeploymentCreateRequest(manifest, request),
      findings: [...namespaceProblems, ...checkManifestHasReplicas(manifest)],
    };
  const findings = manifestFindings(manifest, stable, request.namespace);
  const template: Json = toJson(withRestart(writtenTemplate(manifest), stable));
  const write = jsonPatch(objectRef(DEPLOYMENT, request.namespace, request.deployment), [
    testOf('/metadata/uid', stable.uid),
    testOf('/spec/template', toJson(stable.template)),
    addAt('/spec/template', template),
  ]);
  return { write, findings };
};

/** Returns the manifest's pod template with the API server's defaults, or as written if no dry run has been made. */
export const templateOfManifest = ({ manifest, template }: ManifestVersion): Fields =>
  template === null ? writtenTemplate(manifest) : fieldsOf(template);
