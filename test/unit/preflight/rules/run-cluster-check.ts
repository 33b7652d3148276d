import { routers } from '../../../../src/adapters/routers/index.ts';
import type { Finding } from '../../../../src/base/findings/finding.ts';
import { collectFindings, type ReportFinding } from '../../../../src/base/findings/finding.ts';
import { getApiGroup, type KubeObject, ObjectCache } from '../../../../src/base/kube/objects.ts';
import { type ListRef, type ObjectRef, toCacheKey } from '../../../../src/base/kube/refs.ts';
import type { Plan } from '../../../../src/base/model/plan.ts';
import type { Spec } from '../../../../src/base/model/spec.ts';
import type { Target } from '../../../../src/base/model/target.ts';
import type { ClusterCheck } from '../../../../src/base/ports/rule.ts';
import { deploymentWorkload } from '../../../../src/core/workloads/index.ts';
import { selectServedRouteKinds } from '../../../../src/preflight/routes/path-kinds.ts';
import type { CheckContext } from '../../../../src/preflight/rules/define-rule.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { buildThreeStepPlan } from '../../core/rollout/plan.ts';
import {
  buildCacheForTarget,
  buildClusterIpService,
  buildHealthyDeployment,
  buildOwnedPod,
  buildOwnedReplicaSet,
  resolveTargetOrThrow,
  type WorkloadRequestOverrides,
} from '../../core/workloads/deployment/world.ts';

export interface ClusterCheckSetup {
  readonly stable?: KubeObject;
  /** The other objects in the cluster, such as ResourceQuotas, PersistentVolumeClaims, nodes and pods. */
  readonly others?: readonly KubeObject[];
  /** The kinds that the runner has no RBAC permission to list. */
  readonly unread?: readonly string[];
  readonly spec?: Partial<Spec>;
  readonly plan?: Partial<Plan>;
  readonly changes?: WorkloadRequestOverrides;
  /** The routes that the rollout writes. */
  readonly routes?: readonly ObjectRef[];
  /** The name of the router that manages `routes`. */
  readonly router?: string;
  /** Simulates admission of the sample canary pod. Null means that the API server rejects the pod. */
  readonly admit?: ((sent: KubeObject) => KubeObject) | null;
  /** Simulates the changes that admission made to stable's running pod. */
  readonly stablePod?: (pod: KubeObject) => KubeObject;
}

const buildReplicaSetAndPod = (stable: KubeObject): readonly KubeObject[] => {
  const owner = buildOwnedReplicaSet(stable, '1a2b');
  const { template } = stable['spec'] as { template: { spec: object } };
  const stablePod = buildOwnedPod(owner, 'x1y2z', { labels: { app: 'checkout' } });
  return [owner, { ...stablePod, spec: { ...template.spec, nodeName: 'node-1' } }];
};

const buildListCache = (
  refs: readonly ListRef[],
  objects: readonly KubeObject[],
  forbiddenKinds: readonly string[],
): ObjectCache =>
  new ObjectCache({
    objects: new Map(),
    lists: new Map(
      refs
        .filter(({ kind }) => !forbiddenKinds.includes(kind))
        .map((ref) => [
          toCacheKey(ref),
          objects.filter((object) => object.kind === ref.kind && getApiGroup(object) === getApiGroup(ref)),
        ]),
    ),
  });

/**
 * Runs a pre-flight check against a cluster with a healthy stable Deployment, one of its pods, its Service and the
 * setup's other objects.
 */
export const runClusterCheck = (check: ClusterCheck, setup: ClusterCheckSetup = {}): readonly Finding[] => {
  const { stable = buildHealthyDeployment(), others = [], unread = [], changes = {}, admit = (sent) => sent } = setup;
  const [owner, basePod] = buildReplicaSetAndPod(stable);
  if (owner === undefined || basePod === undefined) throw new Error('stable has no pod');
  const objects = [
    stable,
    buildClusterIpService('checkout', { app: 'checkout' }),
    owner,
    setup.stablePod?.(basePod) ?? basePod,
    ...others,
  ];
  const target = {
    ...resolveTargetOrThrow(objects, changes),
    router: setup.router ?? 'gateway-api',
    routes: setup.routes ?? [],
  };
  const { replicas } = stable['spec'] as { replicas: number };
  const plan = buildThreeStepPlan({ target, stableReplicas: replicas, ...setup.plan });
  const cache = buildCacheForTarget(target, objects);
  const { ref, body } = deploymentWorkload.samplePod(cache, target);
  const admitted = admit === null ? null : admit(JSON.parse(JSON.stringify(body)) as KubeObject);
  const cacheWithSamplePod = cache.merge(
    new ObjectCache({ objects: new Map([[toCacheKey(ref), admitted]]), lists: new Map() }),
  );
  const context = {
    spec: buildTestSpec(setup.spec),
    target,
    plan,
    writtenFields: {},
    routeKinds: selectServedRouteKinds(routers, null),
  };
  const refs = [
    ...check.listReads(context, cacheWithSamplePod),
    ...(check.listOptionalReads?.(context, cacheWithSamplePod) ?? []),
  ];
  return check.findProblems(context, cacheWithSamplePod.merge(buildListCache(refs, objects, unread)));
};

/** Runs one part of a cluster check against these cached objects, without a plan. */
export const runCheckPart = (
  check: (context: CheckContext, report: ReportFinding) => void,
  cache: ObjectCache,
  target: Target,
): readonly Finding[] =>
  collectFindings((report) =>
    check({ spec: buildTestSpec(), target, plan: null, writtenFields: {}, routeKinds: [], cache }, report),
  );

/** Formats each finding as its severity, its reason code and the `allow` value that overrides it, if any. */
export const summarizeFindings = (findings: readonly Finding[]): readonly string[] =>
  findings.map(({ severity, code, allow }) => `${severity} ${code}${allow === undefined ? '' : ` ${allow}`}`);
