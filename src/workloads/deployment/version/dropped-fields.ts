// Finds ports and fields that a new pod template drops.
import { type Finding, finding } from '../../../findings/finding.ts';
import type { KubeObject } from '../../../kube/objects/objects.ts';
import { someOf } from '../../../util/nearest.ts';
import { type Fields, fieldsOf } from '../../../util/shape.ts';
import type { Discovery } from '../read/discovery.ts';
import { getsTraffic, portsLost } from '../read/ports.ts';
import { selects } from '../read/selectors.ts';
import { type Deployment, items, plain } from '../read/shape.ts';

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
  const message = `${where} leads to the port ${plain(someOf(lost))} of the pods, which the new version does not declare.`;
  const advice = 'Let `targetPort` be a name that the port has in both versions; its number may then differ.';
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
 * `kubectl apply` keeps what others have put into a template, and a manifest that is released replaces it. Only names are told:
 * values may be secrets.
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
  const message = `the manifest leaves out what the pods have now: ${plain(someOf(paths))}`;
  const advice =
    'If another tool or `kubectl set` has put it there and the new version needs it, write it into the manifest.';
  return [finding('manifest-drops-fields', version.manifest.file, message, advice)];
};
