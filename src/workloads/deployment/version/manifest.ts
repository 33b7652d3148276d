// The new version from a manifest, and the ports and fields that its pod template drops.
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

const podSpecOf = ({ template }: Deployment): Fields => fieldsOf(template['spec']);

/** What stable's pods have and a whole new template lacks. `routed`: the Service whose traffic is split. */
export const lostFindings = (
  discovery: Discovery,
  stable: Deployment,
  next: Deployment,
  routed: KubeObject | null,
): readonly Finding[] => [
  ...discovery.services
    .filter((service) => selects(service, stable.labels))
    .flatMap((service) => portFindings(service, podSpecOf(stable), podSpecOf(next), service === routed)),
  ...droppedFindings(discovery, podSpecOf(stable), podSpecOf(next)),
];

const portFindings = (service: KubeObject, now: Fields, next: Fields, isRouted: boolean): readonly Finding[] => {
  const lost = portsLost(service, now, next);
  if (lost.length === 0) return [];
  const where = `Service ${service.metadata.namespace}/${service.metadata.name}`;
  const message = `${where} targets port ${plain(someOf(lost))}, which the new version does not declare.`;
  const advice = 'Set `targetPort` to a port name that both versions have. The port number can then differ.';
  return [
    finding('service-port-lost', where, message, advice, {
      severity: isRouted && !getsTraffic(service, next) ? 'error' : 'warning',
    }),
  ];
};

const absent = (now: Fields, next: Fields): readonly string[] =>
  Object.keys(now).filter((key) => !Object.hasOwn(next, key));

const byName = (list: unknown): Fields => Object.fromEntries(items(list).map((one) => [String(one['name']), one]));

/** `envsubst` leaves an empty value where its variable is not set. */
const withValues = (env: unknown): Fields => byName(items(env).filter(({ value, valueFrom }) => value || valueFrom));

/**
 * `kubectl apply` keeps fields that others added to a template, but a released manifest replaces it. Only paths are
 * reported, because values may be secrets.
 */
const droppedFindings = ({ request: { version } }: Discovery, now: Fields, next: Fields): readonly Finding[] => {
  // Until the API server has completed the template, every default is missing.
  if (version.kind !== 'manifest' || version.template === null) return [];
  const containers = byName(next['containers']);
  const ofContainers = Object.entries(byName(now['containers'])).flatMap(([name, container]) => {
    if (!Object.hasOwn(containers, name)) return [`containers[${name}]`];
    const [before, after] = [fieldsOf(container), fieldsOf(containers[name])];
    const variables = absent(withValues(before['env']), withValues(after['env'])).map((variable) => `env[${variable}]`);
    return [...absent(before, { ...after, env: [] }), ...variables].map((path) => `containers[${name}].${path}`);
  });
  const paths = [...absent(now, next), ...ofContainers];
  if (paths.length === 0) return [];
  const message = `The manifest omits settings that the running pods have: ${plain(someOf(paths))}.`;
  const advice =
    'If another tool or `kubectl set` added them and the new version needs them, add them to the manifest.';
  return [finding('manifest-drops-fields', version.manifest.file, message, advice)];
};

type Offer = ReturnType<Workload['offer']>;

export type ManifestVersion = Extract<RequestedVersion, { readonly kind: 'manifest' }>;

const LISTED = 10;

const placeText = ({ file }: Manifest, { line, column }: FilePlace): string => `${file}:${line}:${column}`;

const namespaceFindings = (
  manifest: Manifest,
  { namespace, deployment }: Pick<WorkloadRequest, 'namespace' | 'deployment'>,
): readonly Finding[] => {
  if (manifest.namespace === null || manifest.namespace === namespace) return [];
  const message = `The manifest puts Deployment ${deployment} in namespace ${manifest.namespace}, but the release targets ${namespace}.`;
  const advice = `Set \`namespace: ${manifest.namespace}\`, or change the manifest.`;
  return [finding('manifest-namespace-mismatch', placeText(manifest, manifest.places.namespace), message, advice)];
};

const selectorText = (selector: unknown): string =>
  Object.entries(texts(fieldsOf(selector)['matchLabels']))
    .map(([key, value]) => `${key}=${value}`)
    .join(', ');

/** What the API server leaves out when it is empty. */
const selectorOf = (spec: unknown): string => {
  const { matchLabels, matchExpressions } = fieldsOf(fieldsOf(spec)['selector']);
  return canonical([matchLabels ?? {}, matchExpressions ?? []]);
};

const selectorFindings = (manifest: Manifest, stable: Deployment): readonly Finding[] => {
  const [live, written] = [stable.object['spec'], manifest.deployment['spec']];
  if (selectorOf(live) === selectorOf(written)) return [];
  const [now, next] = [fieldsOf(live)['selector'], fieldsOf(written)['selector']].map(selectorText);
  const message = `The selector of Deployment ${stable.name} is ${now} in the cluster and ${next} in the manifest, but selectors are immutable.`;
  const advice = 'Use the existing selector, or release under a different name.';
  return [finding('manifest-selector-changed', placeText(manifest, manifest.places.selector), message, advice)];
};

const NOT_COMPARED = new Set(['selector', 'template', ...HOMES.flatMap(([, keys]) => keys)]);

/** No error: the pod template is whole without them, and may have been released so for long. */
const misplacedFindings = ({ file, places, deployment }: Manifest): readonly Finding[] =>
  HOMES.flatMap(([home, keys]) =>
    keys
      .filter((key) => fieldsOf(deployment['spec'])[key] != null)
      .map((key) =>
        finding(
          'manifest-misplaced-field',
          `${file}:${places.deployment.line}`,
          `\`spec.${key}\` is not a field of a ${String(deployment['kind'])}, so it does not reach the pods.`,
          `Move it under \`${home}\`.`,
        ),
      ),
  );

/** They differ in every release of a chart, and change nothing: https://helm.sh/docs/chart_best_practices/labels/ */
const OF_EACH_RENDERING = new Set(['helm.sh/chart', 'chart', 'app.kubernetes.io/version']);

/** Only the pod template is released, so other changes are reported. */
const leftFindings = (manifest: Manifest, stable: Deployment): readonly Finding[] => {
  const { labels, annotations } = fieldsOf(manifest.deployment['metadata']);
  const spec = without(fieldsOf(manifest.deployment['spec']), NOT_COMPARED);
  const metadata = { labels: labels == null ? labels : without(fieldsOf(labels), OF_EACH_RENDERING), annotations };
  const paths = [
    ...writtenPaths(stable.object.metadata, metadata, 'metadata'),
    ...writtenPaths(stable.object['spec'], spec, 'spec'),
  ];
  const bringsRecreate = fieldsOf(spec['strategy'])['type'] === 'Recreate' && paths.includes('spec.strategy.type');
  if (paths.length === 0) return [];
  const more = paths.length > LISTED ? `, and ${paths.length - LISTED} more` : '';
  const message = `Only the pod template of ${String(manifest.deployment['kind'])} ${stable.name} is released. These fields differ from the cluster and are not applied: ${paths.slice(0, LISTED).join(', ')}${more}.`;
  const advice = bringsRecreate
    ? 'Remove the Recreate strategy from the file before you apply it, or the next release will be rejected.'
    : 'Apply them in your own deploy step, after promotion. The file also contains the new pod template.';
  return [
    finding('manifest-unreleased-fields', `${manifest.file}:${manifest.places.deployment.line}`, message, advice),
  ];
};

/** What the file says that the object in the cluster cannot take, or that is not released. */
export const manifestFindings = (manifest: Manifest, live: Deployment, namespace: string): readonly Finding[] => [
  ...namespaceFindings(manifest, { namespace, deployment: live.name }),
  ...selectorFindings(manifest, live),
  ...misplacedFindings(manifest),
  ...leftFindings(manifest, live),
];

/** No file has the restart markers. Without them, an unchanged manifest would be released again after every restart. */
export const withRestart = (template: Fields, stable: Deployment): Fields =>
  withRestartMarkersOf(template, stable.template);

const creation = (manifest: Manifest, { namespace, deployment }: WorkloadRequest): Request => {
  const { status: _status, ...rest } = manifest.deployment;
  const metadata = { ...fieldsOf(rest['metadata']), name: deployment, namespace };
  return {
    verb: 'create',
    ref: objectRef(DEPLOYMENT, namespace, deployment),
    contentType: 'application/json',
    body: toJson({ ...rest, metadata }),
  };
};

const noReplicas = (manifest: Manifest): readonly Finding[] => {
  if (fieldsOf(manifest.deployment['spec'])['replicas'] !== 0) return [];
  const where = placeText(manifest, manifest.places.deployment);
  return [
    finding('manifest-zero-replicas', where, 'With `replicas: 0`, no pods would run.', 'Set `replicas` to 1 or more.'),
  ];
};

/**
 * What gives stable the manifest's pod template, as a patch of this template alone; where there is no such Deployment, the
 * creation of it. With it, what the file says that the cluster cannot take, or that is not released.
 */
export const offer = (cache: ObjectCache, request: WorkloadRequest): Offer => {
  const { version } = request;
  if (version.kind !== 'manifest') return { write: null, findings: [] };
  const { manifest } = version;
  const { stable } = discoveryOf(cache, request);
  const place = namespaceFindings(manifest, request);
  if (stable === null) return { write: creation(manifest, request), findings: [...place, ...noReplicas(manifest)] };
  const findings = manifestFindings(manifest, stable, request.namespace);
  const template: Json = toJson(withRestart(writtenTemplate(manifest), stable));
  const write = jsonPatch(objectRef(DEPLOYMENT, request.namespace, request.deployment), [
    testOf('/metadata/uid', stable.uid),
    testOf('/spec/template', toJson(stable.template)),
    addAt('/spec/template', template),
  ]);
  return { write, findings };
};

/** The template as the API server completed it; as written where it was not asked. */
export const templateOfManifest = ({ manifest, template }: ManifestVersion): Fields =>
  template === null ? writtenTemplate(manifest) : fieldsOf(template);
