import { z } from 'zod';
import { listRef, type Permission } from '../../kube/objects/objects.ts';
import type { Cluster } from '../../ports/cluster.ts';
import { ok, problem, type Result } from '../../util/units.ts';

const BINDINGS = { apiVersion: 'elbv2.k8s.aws/v1beta1', kind: 'TargetGroupBinding', plural: 'targetgroupbindings' };

export const LIST_BINDINGS: Permission = {
  group: 'elbv2.k8s.aws',
  resource: BINDINGS.plural,
  verbs: ['list'],
  why: 'find the target group of each version',
};

/** `TargetGroupBindingSpec` of the AWS Load Balancer Controller. */
const binding = () => z.object({ targetGroupARN: z.string(), serviceRef: z.object({ name: z.string() }) });

/** CloudWatch names (`targetgroup/NAME/ID`), one for each port and Ingress that routes to the Service. */
export const targetGroupsOf = async (
  cluster: Pick<Cluster, 'list'>,
  { namespace, service }: { readonly namespace: string; readonly service: string },
  signal: AbortSignal,
): Promise<Result<readonly string[], string>> => {
  const listed = await cluster.list(listRef(BINDINGS, namespace), signal);
  if (listed.kind !== 'ok')
    return problem(`\`{{target-group}}\` could not list TargetGroupBindings in ${namespace}: ${listed.message}`);
  const groups = listed.value.flatMap(({ spec }) => {
    const { data } = binding().safeParse(spec);
    return data?.serviceRef.name === service ? (/targetgroup\/.+$/.exec(data.targetGroupARN)?.[0] ?? []) : [];
  });
  return groups.length > 0
    ? ok([...new Set(groups)])
    : problem(`\`{{target-group}}\` has no value, because no TargetGroupBinding references Service ${service}`);
};
