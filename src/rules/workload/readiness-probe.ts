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

/** A container is not ready before its startup probe has passed (kubernetes v1.34.3, pkg/kubelet/prober/prober_manager.go). */
const hasProbe = ({ readinessProbe, startupProbe }: Container): boolean =>
  isFields(readinessProbe) || isFields(startupProbe);

const declares = (container: Container, targetPort: unknown): boolean =>
  entriesOf(container.ports).some(({ name, containerPort }) => name === targetPort || containerPort === targetPort);

/** The containers behind the Service's ports. Ports need not be declared: then it may be any container. */
const servingContainers = (containers: readonly Container[], service: KubeObject): readonly Container[] => {
  const targetPorts = entriesOf(asKind('Service', service).spec?.ports).map(
    ({ targetPort, port }) => targetPort ?? port,
  );
  const serving = containers.filter((container) => targetPorts.some((port) => declares(container, port)));
  return serving.length > 0 ? serving : containers;
};

/** Reads the pod as it is sent, not as admitted: the probe of an injected mesh proxy says nothing about the app. */
const findings = (target: Target, cache: ObjectCache): readonly Finding[] => {
  const stable = deploymentIn(cache, target, 'stable');
  const service = target.service === null ? null : objectIn(cache, serviceRef(target, target.service));
  if (stable === null || service === null) return [];
  const { containers } = podSpecOf(createSamplePod(stable, target).body);
  const serving = servingContainers(entriesOf(containers), service);
  const [first] = serving;
  if (first === undefined || serving.some(hasProbe)) return [];
  const where = refText(deploymentRef(target, 'stable'));
  const message = `${where} has no readinessProbe on container ${plain(String(first.name))}. New pods get traffic before the app is listening, and those requests fail.`;
  const advice = 'Add a readinessProbe to the container.';
  return [finding('readiness-probe-missing', where, message, advice)];
};

export const readinessProbe: ClusterRule = {
  name: 'readiness-probe',
  reads: () => [],
  permissions: [],
  find: ({ target }, cache) => findings(target, cache),
};
