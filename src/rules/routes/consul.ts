import type { RuleId } from '../../findings/catalog/index.ts';
import { type Finding, finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import { type KubeObject, type ObjectCache, refText } from '../../kube/objects/objects.ts';
import type { ClusterRule } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { kindOf } from '../../rollout/model/workload-kind.ts';
import { type Fields, fieldsOf, textOf } from '../../util/shape.ts';
import { deploymentIn, deploymentRef, podsIn } from '../../workloads/deployment/canary/arms.ts';
import { texts } from '../../workloads/deployment/read/shape.ts';
import { withNewTemplate } from '../../workloads/deployment/read/template.ts';

// How Consul registers pods. Files are of github.com/hashicorp/consul-k8s at a507b1d, below control-plane/.

/** connect-inject/constants/annotations_and_labels.go */
const CONNECT_SERVICE = 'consul.hashicorp.com/connect-service';
const KUBERNETES_SERVICE = 'consul.hashicorp.com/kubernetes-service';

/** The canary's pods as they will be, and the Deployment to change if they are wrong. */
interface Registered {
  readonly where: string;
  readonly template: Fields;
  readonly service: string;
  readonly isPair: boolean;
}

const registered = (cache: ObjectCache, target: Target, service: string): Registered | null => {
  const isPair = kindOf(target).canary === 'borrowed';
  const arm = isPair ? 'canary' : 'stable';
  const deployment = deploymentIn(cache, target, arm);
  if (deployment === null) return null;
  const { template } = isPair ? deployment : withNewTemplate(deployment, target);
  return { where: refText(deploymentRef(target, arm)), template, service, isPair };
};

const refuse = (rule: RuleId, { where }: Registered, text: string, advice: string): readonly Finding[] => [
  finding(rule, where, `${where} ${text}.`, advice),
];

/** Pods are registered under the name of each Service that selects them, unless they say another: connect-inject/controllers/endpoints/endpoints_controller.go */
const ofAnnotations = (pods: Registered): readonly Finding[] => {
  const annotations = texts(fieldsOf(pods.template['metadata'])['annotations']);
  const [name, source] = [annotations[CONNECT_SERVICE] || null, annotations[KUBERNETES_SERVICE] || null];
  return [
    ...(name === null || name === pods.service
      ? []
      : refuse(
          'consul-service-annotation',
          pods,
          `has the annotation ${CONNECT_SERVICE}: ${name} in its pod template. Consul would register canary pods as service ${name}, so they would get traffic regardless of the weight`,
          pods.isPair
            ? `Set it to \`${pods.service}\`, or remove the annotation.`
            : 'Remove the annotation so that pods are registered under their Service name, and use that name in the route. Or use your own canary Deployment (`canary-deployment`) with a different annotation value.',
        )),
    ...(source === null || source === pods.service
      ? []
      : refuse(
          'consul-service-annotation',
          pods,
          `has the annotation ${KUBERNETES_SERVICE}: ${source} in its pod template, so Consul would not register the pods of Service ${pods.service}`,
          'Remove the annotation, and label the pods\' other Services with `consul.hashicorp.com/service-ignore: "true"`.',
        )),
  ];
};

/** Of injected pods, where Consul has ACLs: connect-inject/webhook/container_init.go */
const usesAcls = (pod: KubeObject): boolean =>
  (asKind('Pod', pod).spec?.initContainers ?? []).some(({ env = [] }) =>
    env.some(({ name }) => name === 'CONSUL_LOGIN_AUTH_METHOD'),
  );

/** A pod whose account has another name than its service ends in its init container: subcommand/connect-init/command.go */
const ofAccount = (cache: ObjectCache, target: Target, pods: Registered): readonly Finding[] => {
  const account = textOf(fieldsOf(pods.template['spec'])['serviceAccountName']) || 'default';
  if (account === pods.service || !podsIn(cache, target, 'stable').some(usesAcls)) return [];
  return refuse(
    'consul-service-account',
    pods,
    `runs as ServiceAccount ${account}. With Consul ACLs enabled, pods of service ${pods.service} can only start as ServiceAccount ${pods.service}`,
    pods.isPair
      ? `Create that ServiceAccount, and set \`serviceAccountName: ${pods.service}\` in the pod template.`
      : `Use your own canary Deployment (\`canary-deployment\`) with \`serviceAccountName: ${pods.service}\` in its pod template.`,
  );
};

/** Pods of the canary that Consul would register as something else, or not at all. */
export const consul: ClusterRule = {
  name: 'consul',
  reads: () => [],
  permissions: [],
  find: ({ target }, cache) => {
    if (target.router !== 'consul' || target.canaryService === null) return [];
    const pods = registered(cache, target, target.canaryService);
    return pods === null ? [] : [...ofAnnotations(pods), ...ofAccount(cache, target, pods)];
  },
};
