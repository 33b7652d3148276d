import { z } from 'zod';
import type { Permission } from '../../../base/kube/objects.ts';
import { createListRef } from '../../../base/kube/refs.ts';
import type { Cluster } from '../../../base/ports/cluster.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';

const TARGET_GROUP_BINDING_KIND = {
  apiVersion: 'elbv2.k8s.aws/v1beta1',
  kind: 'TargetGroupBinding',
  plural: 'targetgroupbindings',
};

export const LIST_TARGET_GROUP_BINDINGS_PERMISSION: Permission = {
  group: 'elbv2.k8s.aws',
  resource: TARGET_GROUP_BINDING_KIND.plural,
  verbs: ['list'],
  why: 'find the target group of each version',
};

/** The fields that are read from the AWS Load Balancer Controller's `TargetGroupBindingSpec`. */
const buildBindingSpecSchema = () =>
  z.object({ targetGroupARN: z.string(), serviceRef: z.object({ name: z.string() }) });

/**
 * Finds a Service's target groups, named as in CloudWatch (`targetgroup/NAME/ID`). There is one for each port and
 * Ingress that routes to the Service.
 */
export const findServiceTargetGroups = async (
  cluster: Pick<Cluster, 'list'>,
  { namespace, service }: { readonly namespace: string; readonly service: string },
  signal: AbortSignal,
): Promise<Result<readonly string[], string>> => {
  const listResult = await cluster.list(createListRef(TARGET_GROUP_BINDING_KIND, namespace), signal);
  if (listResult.kind !== 'ok')
    return problem(`\`{{target-group}}\` could not list TargetGroupBindings in ${namespace}: ${listResult.message}`);
  const groups = new Set<string>();
  for (const { spec } of listResult.value) {
    const { data } = buildBindingSpecSchema().safeParse(spec);
    if (data?.serviceRef.name !== service) continue;
    const group = /targetgroup\/.+$/.exec(data.targetGroupARN)?.[0];
    if (group !== undefined) groups.add(group);
  }
  return groups.size > 0
    ? ok([...groups])
    : problem(`\`{{target-group}}\` has no value, because no TargetGroupBinding references Service ${service}`);
};
