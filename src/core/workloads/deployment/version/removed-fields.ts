// Reports the ports and fields that stable's pods have and the new pod template lacks.

import type { ReportFinding } from '../../../../base/findings/finding.ts';
import type { Deployment } from '../../../../base/kube/deployment.ts';
import type { KubeObject } from '../../../../base/kube/objects.ts';
import { serviceSelectsLabels } from '../../../../base/kube/selecting.ts';
import { canPodReceiveServiceTraffic, listRemovedTargetPorts } from '../../../../base/kube/service-ports.ts';
import { toSanitizedLine } from '../../../../base/kube/untrusted-text.ts';
import { formatNameList } from '../../../../base/util/name-suggestions.ts';
import { asRecord, asRecordArray, type UnknownRecord } from '../../../../base/util/shape.ts';
import type { Discovery } from '../read/discovery.ts';

const getDeploymentPodSpec = ({ template }: Deployment): UnknownRecord => asRecord(template['spec']);

/**
 * Reports ports and fields that stable's pods have and the new pod template lacks. `routedService` is the Service whose
 * traffic is split.
 */
export const checkRemovedPortsAndFields = (
  discovery: Discovery,
  stable: Deployment,
  releasedStable: Deployment,
  routedService: KubeObject | null,
  report: ReportFinding,
): void => {
  const [currentPodSpec, newPodSpec] = [getDeploymentPodSpec(stable), getDeploymentPodSpec(releasedStable)];
  for (const service of discovery.services) {
    if (!serviceSelectsLabels(service, stable.labels)) continue;
    if (discovery.request.retargetedServices?.includes(service.metadata.name)) continue;
    checkServicePortsDeclared(service, currentPodSpec, newPodSpec, service === routedService, report);
  }
  checkManifestDropsFields(discovery, currentPodSpec, newPodSpec, report);
};

const checkServicePortsDeclared = (
  service: KubeObject,
  currentPodSpec: UnknownRecord,
  newPodSpec: UnknownRecord,
  isRouted: boolean,
  report: ReportFinding,
): void => {
  const removedPorts = listRemovedTargetPorts(service, currentPodSpec, newPodSpec);
  if (removedPorts.length === 0) return;
  const where = `Service ${service.metadata.namespace}/${service.metadata.name}`;
  const message = `${where} targets port ${toSanitizedLine(formatNameList(removedPorts))}, which the new version does not declare.`;
  const advice = 'Set `targetPort` to a port name that both versions have. The port number can then differ.';
  const severity = isRouted && !canPodReceiveServiceTraffic(service, newPodSpec) ? 'error' : 'warning';
  report('service-port-lost', { where, message, advice, severity });
};

const listRemovedKeys = (current: UnknownRecord, updated: UnknownRecord): readonly string[] =>
  Object.keys(current).filter((key) => !Object.hasOwn(updated, key));

const indexByName = (list: unknown): UnknownRecord =>
  Object.fromEntries(asRecordArray(list).map((entry) => [String(entry['name']), entry]));

/** An empty `env` value counts as missing, because `envsubst` leaves one where its variable is not set. */
const indexNonEmptyEnvVars = (env: unknown): UnknownRecord =>
  indexByName(asRecordArray(env).filter(({ value, valueFrom }) => value || valueFrom));

/**
 * `kubectl apply` keeps fields that other tools added to a pod template, but a released manifest replaces the template.
 * Only paths are reported, because values may be secrets.
 */
const checkManifestDropsFields = (
  { request: { newVersion } }: Discovery,
  currentPodSpec: UnknownRecord,
  newPodSpec: UnknownRecord,
  report: ReportFinding,
): void => {
  // The comparison needs the template from the API server's dry run. Without it, every defaulted field would look
  // missing.
  if (newVersion.kind !== 'manifest' || newVersion.template === null) return;
  const containers = indexByName(newPodSpec['containers']);
  const containerPaths = Object.entries(indexByName(currentPodSpec['containers'])).flatMap(([name, container]) => {
    if (!Object.hasOwn(containers, name)) return [`containers[${name}]`];
    const [before, after] = [asRecord(container), asRecord(containers[name])];
    const variables = listRemovedKeys(indexNonEmptyEnvVars(before['env']), indexNonEmptyEnvVars(after['env'])).map(
      (variable) => `env[${variable}]`,
    );
    return [...listRemovedKeys(before, { ...after, env: [] }), ...variables].map(
      (path) => `containers[${name}].${path}`,
    );
  });
  const paths = [...listRemovedKeys(currentPodSpec, newPodSpec), ...containerPaths];
  if (paths.length === 0) return;
  const message = `The manifest omits settings that the running pods have: ${toSanitizedLine(formatNameList(paths))}.`;
  const advice =
    'If another tool or `kubectl set` added them and the new version needs them, add them to the manifest.';
  report('manifest-drops-fields', { where: newVersion.manifest.file, message, advice });
};
