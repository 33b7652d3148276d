import { type Finding, finding } from '../../findings/finding.ts';
import { asKind, type Container } from '../../kube/objects/built-in.ts';
import { type KubeObject, type ObjectCache, objectIn, refText } from '../../kube/objects/objects.ts';
import { entriesOf, podSpecOf } from '../../kube/objects/pods.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { isFields } from '../../util/shape.ts';
import { deploymentIn, deploymentRef, serviceRef } from '../../workloads/deployment/canary/arms.ts';
import { createSamplePod } from '../../workloads/deployment/canary/copy.ts';
import { plain } from '../../workloads/deployment/read/shape.ts';

/**
 * A startup probe counts too, because a container is not ready until it has passed (kubernetes v1.34.3,
 * pkg/kubelet/prober/prober_manager.go).
 */
const hasReadinessOrStartupProbe = ({ readinessProbe, startupProbe }: Container): boolean =>
  isFields(readinessProbe) || isFields(startupProbe);

const declaresPort = (container: Container, targetPort: unknown): boolean =>
  entriesOf(container.ports).some(({ name, containerPort }) => name === targetPort || containerPort === targetPort);

/**
 * Selects the containers that declare the Service's target ports. Declaring ports is optional, so all containers are
 * returned if none matches.
 */
const selectServingContainers = (containers: readonly Container[], service: KubeObject): readonly Container[] => {
  const targetPorts = entriesOf(asKind('Service', service).spec?.ports).map(
    ({ targetPort, port }) => targetPort ?? port,
  );
  const servingContainers = containers.filter((container) => targetPorts.some((port) => declaresPort(container, port)));
  return servingContainers.length > 0 ? servingContainers : containers;
};

/**
 * Checks the pod before admission, because the probe of an injected mesh proxy does not show whether the app is ready.
 */
const checkReadinessProbe = (target: Target, cache: ObjectCache): readonly Finding[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const service = target.service === null ? null : objectIn(cache, serviceRef(target, target.service));
  if (stable === null || service === null) return [];
  const { containers } = podSpecOf(createSamplePod(stable, target).body);
  const servingContainers = selectServingContainers(entriesOf(containers), service);
  const [firstContainer] = servingContainers;
  if (firstContainer === undefined || servingContainers.some(hasReadinessOrStartupProbe)) return [];
  const where = refText(deploymentRef(target, 'stable'));
  const message = `${where} has no readinessProbe on container ${plain(String(firstContainer.name))}. New pods get traffic before the app is listening, and those requests fail.`;
  const advice = 'Add a readinessProbe to the container.';
  return [finding('readiness-probe-missing', where, message, advice)];
};

export const readinessProbe: ClusterRule = {
  name: 'readiness-probe',
  reads: () => [],
  permissions: [],
  find: ({ target }, cache) => checkReadinessProbe(target, cache),
};
