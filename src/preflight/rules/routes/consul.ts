import type { ReportFinding } from '../../../base/findings/finding.ts';
import { asBuiltInKind } from '../../../base/kube/built-in.ts';
import type { KubeObject, ObjectCache } from '../../../base/kube/objects.ts';
import { withReleasedTemplate } from '../../../base/kube/pod-template.ts';
import { formatObjectRef } from '../../../base/kube/refs.ts';
import { asStringMap } from '../../../base/kube/selecting.ts';
import type { Target } from '../../../base/model/target.ts';
import { getWorkloadKind } from '../../../base/model/workload-kind.ts';
import { asRecord, asString, type UnknownRecord } from '../../../base/util/shape.ts';
import { findVersionDeployment, getDeploymentRef, listVersionPods } from '../../../core/workloads/pods.ts';
import { type CheckContext, defineRule } from '../define-rule.ts';

// Checks how Consul would register the canary's pods. Cited files are under control-plane/ in
// github.com/hashicorp/consul-k8s at a507b1d.

/** These pod annotations are defined in consul-k8s, connect-inject/constants/annotations_and_labels.go. */
const CONNECT_SERVICE_ANNOTATION = 'consul.hashicorp.com/connect-service';
const KUBERNETES_SERVICE_ANNOTATION = 'consul.hashicorp.com/kubernetes-service';

/** The canary's pod template and Service, and the Deployment that the user must change if they are wrong. */
interface CanaryRegistration {
  readonly deploymentRefText: string;
  readonly template: UnknownRecord;
  readonly service: string;
  readonly usesExistingCanary: boolean;
}

const getRegistration = (cache: ObjectCache, target: Target, service: string): CanaryRegistration | null => {
  const usesExistingCanary = getWorkloadKind(target).canarySource === 'borrowed';
  const version = usesExistingCanary ? 'canary' : 'stable';
  const deployment = findVersionDeployment(cache, target, version);
  if (deployment === null) return null;
  const { template } = usesExistingCanary ? deployment : withReleasedTemplate(deployment, target);
  return {
    deploymentRefText: formatObjectRef(getDeploymentRef(target, version)),
    template,
    service,
    usesExistingCanary,
  };
};

/**
 * Consul registers a pod under the name of each Service that selects it, unless an annotation overrides that. See
 * consul-k8s, connect-inject/controllers/endpoints/endpoints_controller.go.
 */
const checkConsulServiceAnnotations = (report: ReportFinding, registration: CanaryRegistration): void => {
  const { deploymentRefText, service, template, usesExistingCanary } = registration;
  const annotations = asStringMap(asRecord(template['metadata'])['annotations']);
  const connectService = annotations[CONNECT_SERVICE_ANNOTATION] || null;
  if (connectService !== null && connectService !== service)
    report('consul-service-annotation', {
      where: deploymentRefText,
      message: `${deploymentRefText} has the annotation ${CONNECT_SERVICE_ANNOTATION}: ${connectService} in its pod template. Consul would register canary pods as service ${connectService}, so they would get traffic regardless of the weight.`,
      advice: usesExistingCanary
        ? `Set it to \`${service}\`, or remove the annotation.`
        : 'Remove the annotation so that pods are registered under their Service name, and use that name in the route. Or use your own canary Deployment (`canary-deployment`) with a different annotation value.',
    });
  const kubernetesService = annotations[KUBERNETES_SERVICE_ANNOTATION] || null;
  if (kubernetesService !== null && kubernetesService !== service)
    report('consul-service-annotation', {
      where: deploymentRefText,
      message: `${deploymentRefText} has the annotation ${KUBERNETES_SERVICE_ANNOTATION}: ${kubernetesService} in its pod template, so Consul would not register the pods of Service ${service}.`,
      advice:
        'Remove the annotation, and label the pods\' other Services with `consul.hashicorp.com/service-ignore: "true"`.',
    });
};

/**
 * With Consul ACLs enabled, the injected init container has a login auth method. See consul-k8s,
 * connect-inject/webhook/container_init.go.
 */
const usesConsulAcls = (pod: KubeObject): boolean =>
  (asBuiltInKind('Pod', pod).spec?.initContainers ?? []).some(({ env = [] }) =>
    env.some(({ name }) => name === 'CONSUL_LOGIN_AUTH_METHOD'),
  );

/**
 * With Consul ACLs, a pod's init container fails unless its ServiceAccount has the same name as its service. See
 * consul-k8s, subcommand/connect-init/command.go.
 */
const checkConsulServiceAccount = (
  { cache, target }: CheckContext,
  report: ReportFinding,
  registration: CanaryRegistration,
): void => {
  const { deploymentRefText, service, template, usesExistingCanary } = registration;
  const serviceAccount = asString(asRecord(template['spec'])['serviceAccountName']) || 'default';
  if (serviceAccount === service || !listVersionPods(cache, target, 'stable').some(usesConsulAcls)) return;
  report('consul-service-account', {
    where: deploymentRefText,
    message: `${deploymentRefText} runs as ServiceAccount ${serviceAccount}. With Consul ACLs enabled, pods of service ${service} can only start as ServiceAccount ${service}.`,
    advice: usesExistingCanary
      ? `Create that ServiceAccount, and set \`serviceAccountName: ${service}\` in the pod template.`
      : `Use your own canary Deployment (\`canary-deployment\`) with \`serviceAccountName: ${service}\` in its pod template.`,
  });
};

/** Detects canary pods that Consul would register under the wrong service, or not at all. */
export const consulRegistrationCheck = defineRule({
  name: 'consul',
  check: (context, report) => {
    const { cache, target } = context;
    if (target.router !== 'consul' || target.canaryService === null) return;
    const registration = getRegistration(cache, target, target.canaryService);
    if (registration === null) return;
    checkConsulServiceAnnotations(report, registration);
    checkConsulServiceAccount(context, report, registration);
  },
});
