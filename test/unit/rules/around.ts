import type { Finding } from '../../../src/findings/finding.ts';
import {
  getApiGroup,
  type KubeObject,
  type ListRef,
  type ObjectCache,
  type ObjectRef,
  toCacheKey,
} from '../../../src/kube/objects/objects.ts';
import type { Plan } from '../../../src/model/plan.ts';
import type { Spec } from '../../../src/model/spec.ts';
import type { ClusterCheck } from '../../../src/ports/rule.ts';
import { selectServedPathKinds } from '../../../src/preflight/path-kinds.ts';
import { mergeCaches } from '../../../src/rollout/reconciler/observe.ts';
import { routers } from '../../../src/routers/index.ts';
import { deploymentWorkload } from '../../../src/workloads/index.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aPlan } from '../rollout/plan.ts';
import { type Changes, deployment, pod, replicaSet, seeFor, service, targetIn } from '../workloads/deployment/world.ts';

export interface Around {
  readonly stable?: KubeObject;
  /** Everything else in the cluster: quotas, claims, nodes, pods. */
  readonly others?: readonly KubeObject[];
  /** Kinds that the runner may not list. */
  readonly unread?: readonly string[];
  readonly spec?: Partial<Spec>;
  readonly plan?: Partial<Plan>;
  readonly changes?: Changes;
  /** Those that are written. */
  readonly routes?: readonly ObjectRef[];
  /** Theirs. */
  readonly router?: string;
  /** What the API server makes of the sample pod; null: it refuses it. */
  readonly admit?: ((sent: KubeObject) => KubeObject) | null;
  /** What it made of stable's pod. */
  readonly stablePod?: (pod: KubeObject) => KubeObject;
}

const podOf = (stable: KubeObject): readonly KubeObject[] => {
  const owner = replicaSet(stable, '1a2b');
  const { template } = stable['spec'] as { template: { spec: object } };
  const one = pod(owner, 'x1y2z', { labels: { app: 'checkout' } });
  return [owner, { ...one, spec: { ...template.spec, nodeName: 'node-1' } }];
};

const listed = (refs: readonly ListRef[], objects: readonly KubeObject[], unread: readonly string[]): ObjectCache => ({
  objects: new Map(),
  lists: new Map(
    refs
      .filter(({ kind }) => !unread.includes(kind))
      .map((ref) => [
        toCacheKey(ref),
        objects.filter((object) => object.kind === ref.kind && getApiGroup(object) === getApiGroup(ref)),
      ]),
  ),
});

/** What a check finds in a shop with these things around it: three healthy pods of stable, a Service and a route. */
export const findAround = (check: ClusterCheck, around: Around = {}): readonly Finding[] => {
  const { stable = deployment(), others = [], unread = [], changes = {}, admit = (sent) => sent } = around;
  const [owner, bare] = podOf(stable);
  if (owner === undefined || bare === undefined) throw new Error('stable has no pod');
  const objects = [
    stable,
    service('checkout', { app: 'checkout' }),
    owner,
    around.stablePod?.(bare) ?? bare,
    ...others,
  ];
  const target = { ...targetIn(objects, changes), router: around.router ?? 'gateway-api', routes: around.routes ?? [] };
  const { replicas } = stable['spec'] as { replicas: number };
  const plan = aPlan({ target, stableReplicas: replicas, ...around.plan });
  const cache = seeFor(target, objects);
  const { ref, body } = deploymentWorkload.samplePod(cache, target);
  const admitted = admit === null ? null : admit(JSON.parse(JSON.stringify(body)) as KubeObject);
  const known = mergeCaches(cache, { objects: new Map([[toCacheKey(ref), admitted]]), lists: new Map() });
  const situation = { spec: aSpec(around.spec), target, plan, fields: {}, paths: selectServedPathKinds(routers, null) };
  const refs = [...check.reads(situation, known), ...(check.optional?.(situation, known) ?? [])];
  return check.find(situation, mergeCaches(known, listed(refs, objects, unread)));
};

/** Severity and what would allow it, one a finding. */
export const marksOf = (findings: readonly Finding[]): readonly string[] =>
  findings.map(({ severity, code, allow }) => `${severity} ${code}${allow === undefined ? '' : ` ${allow}`}`);
