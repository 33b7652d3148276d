import { asBuiltInKind, type Container } from '../../../base/kube/built-in.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { getPodSpec, listObjectItems } from '../../../base/kube/pods.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import { toSanitizedLine } from '../../../base/kube/untrusted-text.ts';
import { isRecord } from '../../../base/util/shape.ts';
import {
  buildDryRunPod,
  findVersionDeployment,
  getDeploymentRef,
  getServiceRef,
} from '../../../core/workloads/pods.ts';
import { defineRule } from '../define-rule.ts';

/**
 * True if the container has a readiness or startup probe. A startup probe counts, because a container is not ready
 * until that probe succeeds (kubernetes v1.34.3, pkg/kubelet/prober/prober_manager.go).
 */
const hasReadinessOrStartupProbe = ({ readinessProbe, startupProbe }: Container): boolean =>
  isRecord(readinessProbe) || isRecord(startupProbe);

const containerDeclaresTargetPort = (container: Container, targetPort: unknown): boolean =>
  listObjectItems(container.ports).some(
    ({ name, containerPort }) => name === targetPort || containerPort === targetPort,
  );

/**
 * Selects the containers that declare the Service's target ports. Declaring ports is optional, so all containers are
 * returned if none matches.
 */
const selectServingContainers = (containers: readonly Container[], service: KubeObject): readonly Container[] => {
  const targetPorts = listObjectItems(asBuiltInKind('Service', service).spec?.ports).map(
    ({ targetPort, port }) => targetPort ?? port,
  );
  const servingContainers = containers.filter((container) =>
    targetPorts.some((port) => containerDeclaresTargetPort(container, port)),
  );
  return servingContainers.length > 0 ? servingContainers : containers;
};

/**
 * Warns if no container that serves the Service has a readiness probe. The pod is inspected before admission, because
 * the probe of an injected mesh proxy does not show whether the app is ready.
 */
export const readinessProbeCheck = defineRule({
  name: 'readiness-probe',
  check: ({ cache, target }, report) => {
    const stable = findVersionDeployment(cache, target, 'stable');
    const service = target.service === null ? null : cache.get(getServiceRef(target, target.service));
    if (stable === null || service === null) return;
    const { containers } = getPodSpec(buildDryRunPod(stable, target).body);
    const servingContainers = selectServingContainers(listObjectItems(containers), service);
    const [firstContainer] = servingContainers;
    if (firstContainer === undefined || servingContainers.some(hasReadinessOrStartupProbe)) return;
    const where = formatObjectRef(getDeploymentRef(target, 'stable'));
    const message = `${where} has no readinessProbe on container ${toSanitizedLine(String(firstContainer.name))}. New pods get traffic before the app is listening, and those requests fail.`;
    report('readiness-probe-missing', { where, message, advice: 'Add a readinessProbe to the container.' });
  },
});
